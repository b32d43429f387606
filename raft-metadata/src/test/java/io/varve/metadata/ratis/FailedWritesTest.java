// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@link FailedWrites} in a process whose system calls can fail. */
@Tag("release")
class FailedWritesTest {
    @TempDir
    Path directory;

    private Path library;

    @BeforeEach
    void compile() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/gcc")), "skipped: gcc is missing");
        library = directory.resolve("failing_writes.so");
        run(new ProcessBuilder(
                "gcc", "-shared", "-fPIC", "-o", library.toString(), "src/test/resources/failing_writes.c"));
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepEveryPromiseAndReturnWhicheverWriteFails(FailedWrites.Work work) throws Exception {
        Path root = directory.toRealPath();
        Path control = Files.write(root.resolve("control"), new byte[FailedWrites.CONTROL_BYTES]);
        var process = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                FailedWrites.class.getName(),
                work.name(),
                root.toString());
        process.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        process.environment().put("LD_PRELOAD", library.toString());
        process.environment().put("LC_ALL", "C");
        process.environment().put("FAILING_CONTROL", control.toString());
        process.environment().put("FAILING_DIRECTORY", root.resolve("node1").toString());

        run(process);
    }

    private void run(ProcessBuilder builder) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        Process process = builder.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            // The number of rounds depends on the work, so the limit is on the time without one.
            long rounds = 0;
            while (!process.waitFor(5, TimeUnit.MINUTES) && rounds(output) > rounds) {
                rounds = rounds(output);
            }
            boolean succeeded = !process.isAlive() && process.exitValue() == 0;
            assertThat(succeeded).as("%s", Files.readString(output)).isTrue();
        } finally {
            process.destroyForcibly();
        }
    }

    private static long rounds(Path output) throws IOException {
        return Files.readString(output)
                .lines()
                .filter(line -> line.contains(", change "))
                .count();
    }
}
