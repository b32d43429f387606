// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * A text table with two spaces between columns and no trailing spaces. Numbers are right-aligned, and text is left-aligned. Confined to one thread.
 */
public final class Table {
    private final List<List<String>> rows = new ArrayList<>();
    private final boolean[] rightAligned;
    private final int[] widths;

    /** Creates a table. A header that begins with {@code >} marks a right-aligned column. */
    public Table(String... headers) {
        rightAligned = new boolean[headers.length];
        widths = new int[headers.length];
        List<String> titles = new ArrayList<>();
        for (int i = 0; i < headers.length; i++) {
            rightAligned[i] = headers[i].startsWith(">");
            titles.add(rightAligned[i] ? headers[i].substring(1) : headers[i]);
        }
        add(titles);
    }

    /** Adds a row of as many cells as there are headers. */
    public void row(Object... cells) {
        add(Stream.of(cells).map(String::valueOf).toList());
    }

    /** Returns a constant of the protocol as a word, such as {@code shutting-down} for {@code NODE_STATUS_SHUTTING_DOWN}. */
    public static String word(Enum<?> constant, String prefix) {
        return constant.name().replace(prefix, "").toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public static String orDash(String text) {
        return text.isEmpty() ? "-" : text;
    }

    /** Returns a dash for a negative number, which stands for an unknown value. */
    public static String orDash(long number) {
        return number < 0 ? "-" : String.valueOf(number);
    }

    /** Escapes the characters of an untrusted text that a terminal would interpret. */
    public static String printable(String text) {
        StringBuilder plain = new StringBuilder();
        text.codePoints().forEach(c -> {
            if (isControl(c)) {
                plain.append(c == '\n' ? "\\n" : c == '\t' ? "\\t" : "\\" + "u%04x".formatted(c));
            } else {
                plain.appendCodePoint(c);
            }
        });
        return plain.toString();
    }

    /** As {@link #printable}, but keeps line feeds and tabs, and uses JSON's escapes, so that JSON keeps its meaning. */
    public static String printableDocument(String text) {
        int checked = 0;
        while (checked < text.length() && !isControl(text.codePointAt(checked))) {
            checked++;
        }
        if (checked == text.length()) {
            return text;
        }
        StringBuilder plain = new StringBuilder(text.length());
        text.replace("\r\n", "\n").codePoints().forEach(c -> {
            if (isControl(c) && c != '\n' && c != '\t') {
                for (char unit : Character.toChars(c)) {
                    plain.append('\\').append('u').append(HexFormat.of().toHexDigits(unit));
                }
            } else {
                plain.appendCodePoint(c);
            }
        });
        return plain.toString();
    }

    private static boolean isControl(int c) {
        return (c < ' ' || c > '~') && (Character.isISOControl(c) || Character.getType(c) == Character.FORMAT);
    }

    private void add(List<String> cells) {
        if (cells.size() != widths.length) {
            throw new IllegalArgumentException(cells.size() + " cells for " + widths.length + " columns");
        }
        for (int i = 0; i < widths.length; i++) {
            widths[i] = Math.max(widths[i], cells.get(i).length());
        }
        rows.add(List.copyOf(cells));
    }

    /** Returns the whole table, each line with its line feed. */
    public String render() {
        StringBuilder text = new StringBuilder();
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < widths.length; i++) {
                String padding = " ".repeat(widths[i] - row.get(i).length());
                line.append(i == 0 ? "" : "  ");
                line.append(rightAligned[i] ? padding + row.get(i) : row.get(i) + padding);
            }
            text.append(line.toString().stripTrailing()).append('\n');
        }
        return text.toString();
    }
}
