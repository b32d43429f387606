// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the encoding and line endings at the beginning of text input, which could otherwise silently yield the wrong records. Input that cannot
 * be split is refused, and lesser problems cause a notice. Stateless.
 */
final class TextCheck {
    private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};
    /** This many bytes suffice to detect an encoding, and fit into one read from a pipe. */
    private static final int SAMPLE_BYTES = 1024;

    private TextCheck() {}

    /** @param end the record terminator */
    static void of(ByteScanner input, byte[] end, Consumer<String> notices) throws IOException {
        boolean ends = input.reaches(end);
        ByteBuffer ahead = input.ahead();
        String closing = new String(end, StandardCharsets.ISO_8859_1);
        // One-letter records with NUL terminators look like UTF-16.
        String wide = closing.contains("\0") ? null : wideEncoding(ahead);
        if (wide != null) {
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
        if (ahead.remaining() >= BYTE_ORDER_MARK.length
                && ahead.slice(0, BYTE_ORDER_MARK.length).equals(ByteBuffer.wrap(BYTE_ORDER_MARK))) {
            input.exactly(BYTE_ORDER_MARK.length);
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

    /** Detects UTF-16 or UTF-32 by a byte-order mark, or UTF-16 by alternating zero bytes. Returns null for other input. */
    private static @Nullable String wideEncoding(ByteBuffer bytes) {
        byte[] begin = new byte[Math.min(bytes.remaining(), SAMPLE_BYTES) & ~1];
        bytes.get(0, begin);
        if (startsWith(begin, 0xff, 0xfe, 0, 0) || startsWith(begin, 0, 0, 0xfe, 0xff)) {
            return "UTF-32";
        }
        if (startsWith(begin, 0xff, 0xfe) || startsWith(begin, 0xfe, 0xff)) {
            return "UTF-16";
        }
        int[] zeros = new int[2];
        for (int i = 0; i < begin.length; i++) {
            zeros[i & 1] += begin[i] == 0 ? 1 : 0;
        }
        int eighths = 8 * Math.max(zeros[0], zeros[1]);
        if (begin.length < 4 || Math.min(zeros[0], zeros[1]) > 0 || eighths < 3 * begin.length) {
            return null;
        }
        return zeros[0] == 0 ? "UTF-16LE" : "UTF-16BE";
    }

    private static boolean startsWith(byte[] bytes, int... begin) {
        return bytes.length >= begin.length
                && IntStream.range(0, begin.length).allMatch(i -> (bytes[i] & 0xff) == begin[i]);
    }
}
