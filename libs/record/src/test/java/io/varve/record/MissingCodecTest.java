// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MissingCodecTest {

    @Test
    void shouldHaveAllCodecsHere() {
        for (BatchCodec codec : BatchCodec.values()) {
            assertThat(codec.whyMissing()).isEmpty();
        }
    }

    /** A file in its place stands for a directory that is mounted noexec, which only root can make. */
    @Test
    void shouldSayWhatIsMissingAndTheWayOutWhenNativeCodeCannotBeLoaded(@TempDir Path directory) throws Exception {
        Path none = Files.createFile(directory.resolve("none"));
        List<String> said = said(none);
        assertThat(said).as("snappy and lz4 fall back to Java code").hasSize(2);
        assertThat(said.get(0)).startsWith("zstd cannot be used").contains(none + " (", "-Djava.io.tmpdir=");
        // Also the second time, and for reading: a batch that nobody can read here is not taken for a damaged one.
        assertThat(said.get(1)).isEqualTo("CodecMissingException " + said.get(0));
    }

    private static List<String> said(Path temporary) throws Exception {
        Process process = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElse("java"),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        TryAll.class.getName())
                .redirectErrorStream(true)
                .start();
        try {
            process.getOutputStream().close();
            String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            return said.lines().filter(line -> line.contains("cannot be used")).toList();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Says which codecs are missing, and what becomes of whoever reads such a batch. */
    static final class TryAll {
        private TryAll() {}

        public static void main(String[] args) {
            for (BatchCodec codec : BatchCodec.values()) {
                codec.whyMissing().ifPresent(why -> System.out.println(why.getMessage()));
            }
            for (BatchCodec codec : BatchCodec.values()) {
                try {
                    Compression.decompress(codec, ByteBuffer.wrap(new byte[] {1, 0, 'x'}), 0, 3, 1024);
                } catch (RuntimeException e) {
                    System.out.println(e.getClass().getSimpleName() + " " + e.getMessage());
                }
            }
        }
    }
}
