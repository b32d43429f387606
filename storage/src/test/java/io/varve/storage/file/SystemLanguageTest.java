// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.FileStore.Mode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SystemLanguageTest {
    private static final Path GERMAN = Path.of("/usr/share/locale/de/LC_MESSAGES/libc.mo");

    @Test
    void shouldKnowFullDiskWhateverLanguageTheSystemSpeaks() throws Exception {
        assumeTrue(Files.exists(GERMAN), "the C library has no German here (Debian's package locales)");
        assertThat(saidInGerman()).startsWith(Kind.DISK_FULL.name()).contains("kein Speicherplatz");
    }

    @Test
    void shouldKnowFullDiskInEnglishAndNoOtherTrouble() {
        assertThat(kindOf("No space left on device")).isEqualTo(Kind.DISK_FULL);
        assertThat(kindOf("Disk quota exceeded")).isEqualTo(Kind.DISK_FULL);
        assertThat(kindOf("Quota exceeded")).isEqualTo(Kind.DISK_FULL); // as musl has it
        assertThat(kindOf("Input/output error")).isEqualTo(Kind.IO);
        assertThat(kindOf("Read-only file system")).isEqualTo(Kind.IO);
    }

    private static Kind kindOf(String said) {
        return LogException.of("log a-0: write at 17", new IOException(said)).kind();
    }

    /** The language is chosen when a process starts. */
    private static String saidInGerman() throws Exception {
        ProcessBuilder java = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElse("java"),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        WriteToFullDisk.class.getName())
                .redirectErrorStream(true);
        java.environment().put("LC_ALL", "C.UTF-8");
        java.environment().put("LANGUAGE", "de");
        Process process = java.start();
        try {
            process.getOutputStream().close();
            String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            return said;
        } finally {
            process.destroyForcibly();
        }
    }

    /** Says what the log makes of a write that finds no space. */
    static final class WriteToFullDisk {
        private WriteToFullDisk() {}

        public static void main(String[] args) throws IOException {
            try (StoreFile full = new RealFiles().open(Path.of("/dev/full"), Mode.WRITE)) {
                full.writeFully(ByteBuffer.allocate(1), 0);
            } catch (IOException e) {
                LogException known = LogException.of("log a-0: write at 17", e);
                System.out.println(known.kind() + " " + known.getMessage());
            }
        }
    }
}
