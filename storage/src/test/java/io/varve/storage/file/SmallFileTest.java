// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The sample files were written by a released version, and must never change. */
class SmallFileTest {
    private static final long MAGIC = 0x5641525645543031L;
    private static final byte[] BINARY = HexFormat.of().parseHex("5641525645543031000000043a5cc05d010203ff");
    private static final String TEXT = "v1 00000000-0000-0001-0000-000000000002 10";
    private static final byte[] LINE = (TEXT + " 0005618d\n").getBytes(UTF_8);
    private static final byte[] PROPERTIES =
            "version=1\nnode.id=3\naddress=z\u00fcrich:9=1\nempty=\ncrc32c=da76ef6d\n".getBytes(UTF_8);

    private final FileStore files = new RealFiles();
    private Path file = Path.of("");

    @BeforeEach
    void chooseFile(@TempDir Path directory) {
        file = directory.resolve("file");
    }

    @Test
    void shouldReadAndWriteTheReleasedBinaryFormat() throws IOException {
        ByteBuffer content = ByteBuffer.wrap(new byte[] {1, 2, 3, -1});
        SmallFile.replace(files, file, MAGIC, content);

        assertThat(file).hasBinaryContent(BINARY);
        assertThat(SmallFile.read(files, file, MAGIC)).contains(content);
        assertThat(SmallFile.read(files, file, MAGIC + 1)).isEmpty();
    }

    @Test
    void shouldReadAndWriteTheReleasedLineFormat() throws IOException {
        SmallFile.replaceLine(files, file, TEXT);

        assertThat(file).hasBinaryContent(LINE);
        assertThat(SmallFile.readLine(files, file)).contains(TEXT);
    }

    @Test
    void shouldReadAndWriteTheReleasedPropertiesFormat() throws IOException {
        Map<String, String> values = new LinkedHashMap<>();
        values.put("node.id", "3");
        values.put("address", "z\u00fcrich:9=1");
        values.put("empty", "");
        SmallFile.replaceProperties(files, file, values);

        assertThat(file).hasBinaryContent(PROPERTIES);
        assertThat(SmallFile.readProperties(files, file)).contains(values);
    }

    @Test
    void shouldReadAMissingFileAsEmpty() throws IOException {
        assertThat(SmallFile.read(files, file, MAGIC)).isEmpty();
        assertThat(SmallFile.readLine(files, file)).isEmpty();
        assertThat(SmallFile.readProperties(files, file)).isEmpty();
    }

    @Test
    void shouldDetectTruncatedAndCorruptedFiles() throws IOException {
        for (byte[] bytes : damaged(BINARY, BINARY.length)) {
            assertThat(SmallFile.read(files, Files.write(file, bytes), MAGIC)).isEmpty();
        }
        for (byte[] bytes : damaged(LINE, LINE.length - 1)) { // The newline is optional.
            assertThat(SmallFile.readLine(files, Files.write(file, bytes))).isEmpty();
        }
        for (byte[] bytes : damaged(PROPERTIES, PROPERTIES.length)) {
            assertThatThrownBy(() -> SmallFile.readProperties(files, Files.write(file, bytes)))
                    .isInstanceOf(SmallFile.DamagedException.class);
        }
    }

    /** For each of the first bytes: the file cut off there, and the file with a bit flipped there. */
    private static List<byte[]> damaged(byte[] whole, int bytes) {
        return IntStream.range(0, bytes)
                .boxed()
                .flatMap(at -> {
                    byte[] flipped = whole.clone();
                    flipped[at] ^= (byte) 0x80;
                    return List.of(Arrays.copyOf(whole, at), flipped).stream();
                })
                .toList();
    }
}
