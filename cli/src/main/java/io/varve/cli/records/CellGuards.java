// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import java.util.regex.Pattern;

/** Keeps a spreadsheet from running or changing the text of a CSV cell, and undoes that. Stateless. */
final class CellGuards {
    /** It includes text that looks guarded, so that the guard can be removed. The last four signs are the full-width ones. */
    private static final Pattern FORMULA = Pattern.compile("'*(?:[\\t\\r]|\\s*[-=+@\\uff0d\\uff1d\\uff0b\\uff20])");

    private static final Pattern NEGATIVE_NUMBER = Pattern.compile("-\\d+(?:[.,]\\d+)?");

    /** A spreadsheet would drop the leading zeros, show the digits as a power of ten, take the letter for an exponent, or see a date. */
    private static final Pattern ALTERED_DIGITS = Pattern.compile("(?=.{1,250}$)(?:0\\d+|-?\\d{12,}|\\d+[-/eE]\\d+)");

    private static final Pattern GUARDED_DIGITS = Pattern.compile("=\"([-/\\deE]+)\"");

    /** A spreadsheet keeps 15 digits of a number. */
    private static final int EXACT_DIGITS = 15;

    private CellGuards() {}

    static String ofText(String text) {
        if (ALTERED_DIGITS.matcher(text).matches()) {
            return asDigits(text);
        }
        return FORMULA.matcher(text).lookingAt()
                        && !NEGATIVE_NUMBER.matcher(text).matches()
                ? "'" + text
                : text;
    }

    /** Guards a long integer, which is usually an id. A fraction stays a number, although its last digits may be rounded. */
    static String ofNumber(String number) {
        return number.length() > EXACT_DIGITS && number.matches("-?\\d{16,250}") ? asDigits(number) : number;
    }

    private static String asDigits(String digits) {
        return "=\"" + digits + "\"";
    }

    static String remove(String cell) {
        if (cell.startsWith("'")) {
            return FORMULA.matcher(cell).lookingAt() ? cell.substring(1) : cell;
        }
        return cell.startsWith("=") && GUARDED_DIGITS.matcher(cell).matches()
                ? cell.substring(2, cell.length() - 1)
                : cell;
    }
}
