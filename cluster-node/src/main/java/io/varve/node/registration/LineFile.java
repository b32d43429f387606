// SPDX-License-Identifier: Apache-2.0
package io.varve.node.registration;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A file of one line that is either wholly there or not: {@code TEXT CRC}, replaced by rename, durable when the call
 * returns (P35). A damaged one counts as absent.
 */
final class LineFile {

    private final FileStore files;
    private final Path file;

    LineFile(FileStore files, Path file) {
        this.files = files;
        this.file = file;
    }

    Optional<String> read() throws IOException {
        if (!files.exists(file)) {
            return Optional.empty();
        }
        String line = StandardCharsets.ISO_8859_1
                .decode(SmallFile.readRaw(files, file))
                .toString()
                .strip();
        int space = line.lastIndexOf(' ');
        if (space < 0 || !line.equals(withCrc(line.substring(0, space)))) {
            return Optional.empty();
        }
        return Optional.of(line.substring(0, space));
    }

    void write(String text) throws IOException {
        SmallFile.replaceRaw(
                files, file, ByteBuffer.wrap((withCrc(text) + "\n").getBytes(StandardCharsets.ISO_8859_1)));
    }

    void delete() throws IOException {
        if (files.exists(file)) {
            files.delete(file);
            files.forceDirectory(Objects.requireNonNull(file.getParent()));
        }
    }

    private static String withCrc(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.ISO_8859_1));
        return text + " " + String.format(Locale.ROOT, "%08x", crc.getValue());
    }
}
