// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** A password or a token in a file of its own, as any editor saves it. Stateless. */
public final class SecretFile {

    private static final int MOST_BYTES = 64 << 10;

    private SecretFile() {}

    /**
     * Without its line end, and without a byte-order mark.
     *
     * @throws IllegalArgumentException with a sentence that shows nothing of what is in the file
     */
    public static String firstLine(Path file) {
        String text;
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MOST_BYTES);
            boolean isWide = bytes.length > 1 && (bytes[0] & 0xff) + (bytes[1] & 0xff) == 0xff + 0xfe;
            text = (isWide ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException("there is no file " + file, e);
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException(file + " is neither UTF-8 nor UTF-16", e);
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    file + " cannot be read: "
                            + (e instanceof AccessDeniedException ? "permission denied" : e.getMessage()),
                    e);
        }
        String line = text.replaceFirst("^\ufeff", "").lines().findFirst().orElse("");
        if (line.isEmpty()) {
            throw new IllegalArgumentException("the first line of " + file + " is empty");
        }
        return line;
    }
}
