// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.ErrorCode;
import io.varve.client.Serde;
import io.varve.client.errors.SerializationException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;

/** UTF-8 that replaces nothing. It converts with the fast methods of {@code String}, which are lenient. <i>Immutable.</i> */
public final class StringSerde implements Serde<String> {
    private static final char REPLACEMENT = '\uFFFD';

    @Override
    public byte[] serialize(String topic, String value) {
        for (int i = 0; i < value.length(); i++) {
            if (Character.isSurrogate(value.charAt(i)) && !isHalfOfAPair(value, i)) {
                throw invalid(
                        "a string for topic " + topic + " has an unpaired surrogate at index " + i + " of "
                                + value.length() + ", which UTF-8 cannot encode",
                        "do not cut a string between the two chars of a code point");
            }
        }
        return value.getBytes(UTF_8);
    }

    private static boolean isHalfOfAPair(String text, int index) {
        return Character.isSupplementaryCodePoint(text.codePointAt(index))
                || Character.isSupplementaryCodePoint(text.codePointBefore(index + 1));
    }

    @Override
    public String deserialize(String topic, byte[] bytes) {
        String text = new String(bytes, UTF_8);
        if (text.indexOf(REPLACEMENT) >= 0) { // Valid text may contain this character too.
            ByteBuffer rest = ByteBuffer.wrap(bytes);
            if (UTF_8.newDecoder()
                    .decode(rest, CharBuffer.allocate(text.length()), true)
                    .isError()) {
                throw invalid(
                        "a key or value of topic " + topic + " is not valid UTF-8 at byte " + rest.position() + " of "
                                + bytes.length,
                        "read it with Serde.bytes(), or with a serde for its encoding");
            }
        }
        return text;
    }

    private static SerializationException invalid(String message, String hint) {
        return new SerializationException(Errors.local(ErrorCode.INVALID_ARGUMENT, "SERIALIZATION", message, hint));
    }
}
