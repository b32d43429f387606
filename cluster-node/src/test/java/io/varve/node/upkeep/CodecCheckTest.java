// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.health.NodeHealth;
import io.varve.record.BatchCodec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class CodecCheckTest {

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldDeleteOnlyItsOwnUnpackedLibrariesAndKeepEveryCodecUsable(@TempDir Path root) throws Exception {
        Path temporary = Files.createDirectory(root.resolve("with space"));
        Path foreign = Files.createFile(temporary.resolve("snappy-1.1.10-" + new UUID(1, 2) + "-libsnappyjava.so"));
        Path output = root.resolve("output");
        Process process = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElse("java"),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        CheckAndHalt.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(process.exitValue()).as(Files.readString(output)).isZero();
        try (Stream<Path> files = Files.list(temporary)) {
            assertThat(files).containsExactly(foreign);
        }
    }

    /** Halts as a node does. The exit status is the number of codecs that do not work after the check. */
    static final class CheckAndHalt {
        private CheckAndHalt() {}

        public static void main(String[] args) {
            new CodecCheck(new NodeHealth()).run();
            long missing = Stream.of(BatchCodec.values())
                    .filter(codec -> codec.whyMissing().isPresent())
                    .count();
            Runtime.getRuntime().halt((int) missing);
        }
    }
}
