// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the byte-order mark and the line endings at the beginning of raw input, which could otherwise silently yield the wrong records. The input is
 * never decoded. Input that cannot be split is refused, and lesser problems cause a notice. Stateless.
 */
final class TextCheck {
    private static final Pattern UTF_8_MARK = Pattern.compile("\\xEF\\xBB\\xBF");
    private static final Pattern WIDE_MARK =
            Pattern.compile("(?<utf32>\\xFF\\xFE\\x00\\x00|\\x00\\x00\\xFE\\xFF)|\\xFF\\xFE|\\xFE\\xFF");

    private TextCheck() {}

    /** @param end the record terminator */
    static void of(ByteScanner input, byte[] end, Consumer<String> notices) throws IOException {
        boolean ends = input.reaches(end);
        ByteBuffer ahead = input.ahead();
        String closing = new String(end, StandardCharsets.ISO_8859_1);
        CharSequence start = StandardCharsets.ISO_8859_1.decode(ahead.slice(0, Math.min(ahead.remaining(), 4)));
        Matcher mark = WIDE_MARK.matcher(start);
        // A terminator with a NUL is meant for binary records, which may begin with any bytes.
        if (mark.lookingAt() && !closing.contains("\0")) {
            String wide = mark.group("utf32") == null ? "UTF-16" : "UTF-32";
            throw new RecordSource.InvalidInputException(
                    "the input is " + wide + ", which cannot be split into records because a line feed is not one byte",
                    "convert it first: iconv -f " + wide + " -t UTF-8 FILE | varve produce TOPIC");
        }
        if (!ends && closing.matches("\\r|\\r?\\n")) {
            checkLineEnds(ahead, closing);
        }
        if (closing.equals("\n") && isBefore(ahead, '\r', '\n')) {
            notices.accept(
                    "the lines end in \\r\\n, and the \\r is part of each record; to drop it, use a format that ends in \\r\\n,"
                            + " such as -f '%v\\r\\n'");
        }
        if (mark.usePattern(UTF_8_MARK).lookingAt()) {
            input.exactly(mark.end());
            notices.accept("the byte-order mark at the beginning is not part of the first record");
        }
    }

    /** Refuses input whose line endings differ from the format's, because it would become a single record. */
    private static void checkLineEnds(ByteBuffer all, String closing) throws IOException {
        int last = all.remaining() - 1;
        for (int i = 0; i < last; i++) {
            byte other = all.get(i);
            if (other == '\r' || other == '\n') {
                String name = other == '\r' ? "\\r" : "\\n";
                throw new RecordSource.InvalidInputException(
                        "the lines end in " + name + " and not in "
                                + closing.replace("\r", "\\r").replace("\n", "\\n")
                                + ", so the whole input would become one record",
                        "use -f '%v" + name
                                + "' to split at these line ends, or -f %v to send the whole input as one record");
            }
        }
    }

    private static boolean isBefore(ByteBuffer bytes, char first, char second) {
        for (int i = 0; i < bytes.remaining(); i++) {
            if (bytes.get(i) == second) {
                return i > 0 && bytes.get(i - 1) == first;
            }
        }
        return false;
    }
}
