// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;

/** Decodes the files that people write. It never guesses an encoding, because a wrong guess silently changes the text. Stateless. */
public final class Text {
    private Text() {}

    /**
     * Returns the text without its byte-order mark. A NUL is refused, because UTF-16 without a mark would otherwise pass as UTF-8.
     *
     * @throws IllegalArgumentException with the end of a sentence about the file, which names a line and never quotes it
     */
    public static String decode(byte[] bytes, Charset charset) {
        ByteBuffer input = ByteBuffer.wrap(bytes);
        String text;
        try {
            text = charset.newDecoder().decode(input).toString();
        } catch (CharacterCodingException e) {
            throw notText(charset, new String(bytes, 0, input.position(), charset), "an invalid byte");
        }
        if (text.indexOf(0) >= 0) {
            throw notText(charset, text.substring(0, text.indexOf(0)), "a NUL character");
        }
        // Concatenated files have a mark each.
        return text.replaceAll("(?m)^\ufeff", "");
    }

    private static IllegalArgumentException notText(Charset charset, String before, String what) {
        long line = (before + ".").lines().count();
        return new IllegalArgumentException("is not %s text (line %d has %s)".formatted(charset, line, what));
    }
}
