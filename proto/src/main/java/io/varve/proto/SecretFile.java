// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** A password or a token in a UTF-8 file of its own. Stateless. */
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
            text = Text.decode(in.readNBytes(MOST_BYTES), StandardCharsets.UTF_8);
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException("there is no file " + file, e);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(file + " " + e.getMessage() + "; save it as UTF-8", e);
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    file + " cannot be read: "
                            + (e instanceof AccessDeniedException ? "permission denied" : e.getMessage()),
                    e);
        }
        String line = text.lines().findFirst().orElse("");
        if (line.isEmpty()) {
            throw new IllegalArgumentException("the first line of " + file + " is empty");
        }
        return line;
    }
}
