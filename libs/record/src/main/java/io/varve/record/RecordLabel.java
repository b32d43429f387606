// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** What a record of a batch is called in a message: by its place and its key. <i>Thread-safe.</i> */
public final class RecordLabel {
    private static final int LONGEST = 40;

    private RecordLabel() {}

    /**
     * For example {@code record 3 of 10, key 'order-1'}.
     *
     * @param index from 0; the label counts from 1
     */
    public static String of(int index, int count, byte @Nullable [] key) {
        return "record " + (index + 1) + " of " + count + ", " + key(key);
    }

    /** The key alone: as text if it is some, else its bytes; only the beginning of a long one. */
    public static String key(byte @Nullable [] key) {
        if (key == null) {
            return "without a key";
        }
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(key))
                    .toString();
            if (text.chars().noneMatch(Character::isISOControl)) {
                return "key '" + beginning(text) + "'";
            }
        } catch (CharacterCodingException e) {
            // bytes, then
        }
        return "key 0x" + beginning(HexFormat.of().formatHex(key, 0, Math.min(key.length, LONGEST)));
    }

    private static String beginning(String text) {
        return text.codePointCount(0, text.length()) <= LONGEST
                ? text
                : text.substring(0, text.offsetByCodePoints(0, LONGEST)) + "...";
    }
}
