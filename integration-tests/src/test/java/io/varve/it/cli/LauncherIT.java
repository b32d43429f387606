// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The launcher in a checkout whose Maven does as it is told. */
@Tag("release")
class LauncherIT {
    private static final String MAVEN = """
            #!/bin/sh
            echo '[INFO] Building Varve: record 0.1.0-SNAPSHOT                              [3/10]'
            echo '[INFO] Building Varve: storage 0.1.0-SNAPSHOT                             [4/10]'
            while [ ! -e go-on ]; do sleep 0.1; done
            echo '[ERROR] Failed to execute goal'
            exit 1
            """;

    /** Builds an installation whose launcher prints its path, and then runs until its input ends. */
    private static final String BUILDING_MAVEN = """
            #!/bin/sh
            echo build >>builds
            while [ ! -e go-on ]; do sleep 0.1; done
            tree=distribution/target/varve
            mkdir -p $tree/bin
            printf '#!/bin/sh\\necho "$0"\\nread line\\nexit 0\\n' >$tree/bin/varve
            chmod +x $tree/bin/varve
            touch $tree/SHA256SUMS $tree.began
            """;

    @TempDir
    private Path checkout = Path.of("");

    private final List<Process> launched = new ArrayList<>();

    @Test
    @Timeout(60)
    void shouldSayWhichModuleIsBuiltAndWhereTheLogIs() throws IOException, InterruptedException {
        Path launcher = Files.copy(Varve.launcher(), checkout.resolve("varve"), StandardCopyOption.COPY_ATTRIBUTES);
        Path maven = Files.writeString(checkout.resolve("mvnw"), MAVEN);
        assertThat(maven.toFile().setExecutable(true)).isTrue();
        Process process = new ProcessBuilder(launcher.toString(), "version").start();
        try (BufferedReader err = new BufferedReader(new InputStreamReader(process.getErrorStream(), UTF_8))) {
            String log = checkout.resolve(".varve/runtime/build.log").toString();
            assertThat(err.readLine()).contains("building varve", log);
            String line = err.readLine();
            while (!line.startsWith("module 4 of 10: storage ... ")) {
                line = err.readLine();
                assertThat(line).isNotNull();
            }

            Files.createFile(checkout.resolve("go-on"));

            List<String> rest = err.lines().toList();
            assertThat(rest).anyMatch(told -> told.startsWith("error: BUILD_FAILED: "));
            assertThat(rest).anyMatch(told -> told.startsWith("hint: ") && told.endsWith(log));
            assertThat(process.waitFor()).isEqualTo(1);
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    @Timeout(60)
    void shouldRefuseTheDemoOnAnotherSystemBeforeItBuilds() throws Exception {
        install();
        var builder = new ProcessBuilder(checkout.resolve("varve").toString(), "demo");
        builder.environment().put("OSTYPE", "darwin24");
        Process process = builder.start();
        launched.add(process);

        assertThat(process.errorReader().lines())
                .containsExactly(
                        "error: USAGE: a local cluster needs Linux, but this system is darwin24",
                        "hint: start a cluster with docker compose up -d instead");
        assertThat(process.waitFor()).isEqualTo(2);
        assertThat(checkout.resolve("builds")).doesNotExist();
    }

    @Test
    @Timeout(60)
    void shouldBuildOnceForSeveralCommandsEvenIfAnEarlierBuildWasKilled() throws Exception {
        install();
        Process dead = new ProcessBuilder("true").start();
        dead.waitFor();
        Files.createSymbolicLink(
                Files.createDirectories(checkout.resolve(".varve/runtime")).resolve("build.pid"),
                Path.of(Long.toString(dead.pid())));

        List<Process> commands = List.of(launch(), launch(), launch());
        List<String> first = new ArrayList<>();
        for (Process command : commands) {
            first.add(command.errorReader().readLine().replaceAll("[;0-9].*", ""));
        }
        Files.createFile(checkout.resolve("go-on"));

        assertThat(first)
                .containsExactlyInAnyOrder(
                        "building varve", "waiting for the build of process ", "waiting for the build of process ");
        for (Process command : commands) {
            assertThat(finish(command)).endsWith("/.varve/runtime/1/bin/varve");
        }
        assertThat(Files.readAllLines(checkout.resolve("builds"))).hasSize(1);
    }

    @Test
    @Timeout(60)
    void shouldDeleteAnOldCopyOnlyIfNoProcessRunsIt() throws Exception {
        install();
        Files.createFile(checkout.resolve("go-on"));
        Process running = launch();
        Path inUse = Path.of(running.inputReader().readLine());

        Path unused = rebuild();
        Path current = rebuild();

        assertThat(inUse).exists();
        assertThat(unused).doesNotExist();
        assertThat(current).exists();
        finish(running);
    }

    private void install() throws IOException {
        Files.copy(Varve.launcher(), checkout.resolve("varve"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.createSymbolicLink(Files.createDirectory(checkout.resolve("a b")).resolve("link"), Path.of("../varve"));
        Path maven = Files.writeString(checkout.resolve("mvnw"), BUILDING_MAVEN);
        assertThat(maven.toFile().setExecutable(true)).isTrue();
    }

    private Process launch() throws IOException {
        var builder = new ProcessBuilder(checkout.resolve("a b/link").toString());
        builder.environment().remove("VARVE_BUILD");
        builder.environment().put("VARVE_ARCHIVES", "/nonexistent");
        Process process = builder.start();
        launched.add(process);
        return process;
    }

    private Path rebuild() throws Exception {
        Files.delete(checkout.resolve(".varve/runtime/current/began"));
        return Path.of(finish(launch()));
    }

    private static String finish(Process command) throws Exception {
        command.getOutputStream().close();
        String line = command.inputReader().readLine();
        assertThat(command.waitFor()).isZero();
        return line;
    }

    @AfterEach
    void stop() {
        for (Process process : launched) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
