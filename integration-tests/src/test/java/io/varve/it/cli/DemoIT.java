// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class DemoIT {
    private static final long LIMIT_SECONDS = 240;

    @TempDir
    private Path work = Path.of("");

    // Where the demo puts its cluster: everything that it starts has this path in its command line.
    @TempDir
    private Path temporary = Path.of("");

    private Process demo;

    @AfterEach
    void endWhatIsLeft() throws InterruptedException {
        if (demo != null) {
            demo.destroyForcibly().waitFor();
        }
        leftBehind().forEach(ProcessHandle::destroyForcibly);
    }

    @Test
    void shouldLoseNothingWhenALeaderAndAReaderAreKilledAndLeaveNothingBehind() throws Exception {
        Path input = Files.writeString(work.resolve("in.log"), "one\r\n\nthree\n");

        begin("--input", input.toString(), "--records", "600");

        assertThat(demo.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)).as(output()).isTrue();
        assertThat(demo.exitValue()).as(output()).isZero();
        assertThat(output())
                .containsPattern("acknowledged +600 of 600\n")
                .containsPattern("read +600\n")
                .containsPattern("read again +[0-9]+")
                .containsPattern("lost +0\n")
                .containsPattern("duplicated +0\n")
                .containsPattern("longest pause +[0-9,]+ms")
                .contains("kill -9 of one of two consumers, and of node ")
                .contains("the other consumer takes over partitions ");
        assertThat(directories()).as(output()).isEmpty();
        assertThat(leftBehind()).isEmpty();
    }

    @Test
    void shouldLeaveNothingBehindWhenItIsInterrupted() throws Exception {
        begin("--records", "600");
        String sending = "acknowledged";
        Pauses.until(
                Duration.ofSeconds(LIMIT_SECONDS),
                Duration.ofMillis(50),
                () -> output().contains(sending) || !demo.isAlive());
        assertThat(output()).contains(sending);
        assertThat(demo.isAlive()).as(output()).isTrue();

        demo.destroy(); // as Ctrl-C does it: by a signal that can be heard

        assertThat(demo.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)).as(output()).isTrue();
        assertThat(demo.exitValue()).as(output()).isNotZero();
        assertThat(output()).doesNotContain("exiting with an open Varve producer");
        assertThat(directories()).as(output()).isEmpty();
        assertThat(leftBehind()).isEmpty();
    }

    private void begin(String... arguments) throws IOException {
        // The command inherits a child from the shell, which Java never reaps. That must not hold up the clean-up.
        String wrapper = "tail --pid=$$ -f /dev/null & exec \"$0\" demo \"$@\"";
        List<String> command = Stream.concat(
                        Stream.of("bash", "-c", wrapper, Varve.launcher().toString()), Stream.of(arguments))
                .toList();
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(work.toFile())
                .redirectErrorStream(true)
                .redirectOutput(work.resolve("output").toFile());
        // The build that runs this test has just made the jars: a build inside it would fight with it.
        builder.environment().put("VARVE_BUILD", "never");
        builder.environment().put("VARVE_JAVA_OPTS", "-Djava.io.tmpdir=" + temporary);
        demo = builder.start();
    }

    private String output() {
        try {
            return Files.readString(work.resolve("output"), StandardCharsets.UTF_8);
        } catch (IOException e) {
            return "no output: " + e;
        }
    }

    private List<Path> directories() throws IOException {
        try (Stream<Path> files = Files.list(temporary)) {
            return files.filter(file -> Objects.toString(file.getFileName(), "").startsWith("varve-demo-"))
                    .toList();
        }
    }

    private List<ProcessHandle> leftBehind() {
        return ProcessHandle.allProcesses()
                .filter(process -> process.info().commandLine().orElse("").contains(temporary.toString()))
                .toList();
    }
}
