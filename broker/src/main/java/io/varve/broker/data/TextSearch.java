// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.stream.IntStream;

/**
 * Finds a text in bytes that are wholly or partly UTF-8. A client chooses both, so the search copies nothing and takes linear
 * time for every input (Knuth, Morris and Pratt). <i>Immutable.</i>
 */
final class TextSearch {
    private static final int INVALID = -1;

    /** Its upper case is SS, so it is compared as two letters. */
    private static final int SHARP_S = 'ß';

    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";
    private static final int UNICODE_ESCAPE_BYTES = 6;

    private final boolean matchCase;
    private final int[] wanted;

    /** For each length of a partial match, the length that remains after a mismatch. */
    private final int[] fallback;

    TextSearch(String text, boolean matchCase) {
        this.matchCase = matchCase;
        this.wanted = matchCase
                ? text.codePoints().toArray()
                : text.codePoints()
                        .map(TextSearch::fold)
                        .flatMap(c -> c == SHARP_S ? IntStream.of('s', 's') : IntStream.of(c))
                        .toArray();
        this.fallback = new int[wanted.length];
        for (int length = 2; length < wanted.length; length++) {
            fallback[length] = advance(fallback[length - 1], wanted[length - 1]);
        }
    }

    /** Many JSON encoders escape all that is not ASCII, so bytes with a backslash are searched a second time, decoded. */
    boolean isIn(ByteBuffer bytes) {
        return scan(bytes.duplicate(), false) || (hasBackslash(bytes) && scan(bytes.duplicate(), true));
    }

    private boolean scan(ByteBuffer bytes, boolean unescape) {
        int matched = 0;
        while (matched < wanted.length && (matched > 0 ? bytes.hasRemaining() : skipToCandidate(bytes))) {
            int next = readUtf8(bytes);
            if (unescape && next == '\\' && bytes.hasRemaining()) {
                next = readEscape(bytes);
            }
            if (matchCase) {
                matched = advance(matched, next);
            } else {
                int folded = fold(next);
                matched = folded == SHARP_S ? advance(advance(matched, 's'), 's') : advance(matched, folded);
            }
        }
        return matched == wanted.length;
    }

    /** Skips the ASCII characters that can begin neither a match nor an escape, and returns whether bytes remain. */
    private boolean skipToCandidate(ByteBuffer bytes) {
        int first = wanted[0];
        int upper = matchCase ? first : Character.toUpperCase(first);
        int end = bytes.limit();
        for (int at = bytes.position(); at < end; at++) {
            byte next = bytes.get(at);
            if (next < 0 || next == first || next == upper || next == '\\') {
                bytes.position(at);
                return true;
            }
        }
        return false;
    }

    private int advance(int matched, int next) {
        if (matched == wanted.length) {
            return matched;
        }
        int length = matched;
        while (length > 0 && wanted[length] != next) {
            length = fallback[length];
        }
        return wanted[length] == next ? length + 1 : 0;
    }

    private static int fold(int codePoint) {
        if (codePoint < 0x80) {
            return codePoint >= 'A' && codePoint <= 'Z' ? codePoint + ('a' - 'A') : codePoint;
        }
        return Character.toLowerCase(Character.toUpperCase(codePoint));
    }

    private static boolean hasBackslash(ByteBuffer bytes) {
        for (int at = bytes.position(); at < bytes.limit(); at++) {
            if (bytes.get(at) == '\\') {
                return true;
            }
        }
        return false;
    }

    /** A malformed sequence does not consume the character that follows it. */
    private static int readUtf8(ByteBuffer bytes) {
        int first = bytes.get() & 0xff;
        if (first < 0x80) {
            return first;
        }
        if (first < 0xc2 || first > 0xf4) {
            return INVALID;
        }
        int following = first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3;
        int codePoint = first & (0x3f >> following);
        for (int i = 0; i < following; i++) {
            if (!bytes.hasRemaining() || (bytes.get(bytes.position()) & 0xc0) != 0x80) {
                return INVALID;
            }
            codePoint = (codePoint << 6) | (bytes.get() & 0x3f);
        }
        boolean isOverlong = following > 1 && codePoint < (following == 2 ? 0x800 : 0x10000);
        return isOverlong || codePoint > Character.MAX_CODE_POINT ? INVALID : codePoint;
    }

    /** Reads what follows a backslash. If that is no escape, the backslash stands for itself. */
    private static int readEscape(ByteBuffer bytes) {
        int start = bytes.position() - 1;
        int simple = ESCAPES.indexOf(bytes.get(start + 1));
        if (simple >= 0) {
            bytes.position(start + 2);
            return ESCAPED.charAt(simple);
        }
        int first = unicodeEscape(bytes, start);
        if (first == INVALID) {
            return '\\';
        }
        int second = unicodeEscape(bytes, start + UNICODE_ESCAPE_BYTES);
        boolean isPair = Character.isSurrogatePair((char) first, (char) second);
        bytes.position(start + (isPair ? 2 : 1) * UNICODE_ESCAPE_BYTES);
        return isPair ? Character.toCodePoint((char) first, (char) second) : first;
    }

    private static int unicodeEscape(ByteBuffer bytes, int start) {
        int end = start + UNICODE_ESCAPE_BYTES;
        if (end > bytes.limit() || bytes.get(start) != '\\' || bytes.get(start + 1) != 'u') {
            return INVALID;
        }
        int unit = 0;
        for (int at = start + 2; at < end; at++) {
            if (!HexFormat.isHexDigit(bytes.get(at))) {
                return INVALID;
            }
            unit = (unit << 4) | HexFormat.fromHexDigit(bytes.get(at));
        }
        return unit;
    }
}
