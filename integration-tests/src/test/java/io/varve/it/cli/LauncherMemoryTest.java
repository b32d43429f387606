// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The memory that the launcher gives a node. Its {@code java} prints its options, and its {@code cat} reads an invented machine's files. */
@Tag("slow")
class LauncherMemoryTest {
    private static final Path LAUNCHER =
            Path.of("../distribution/src/main/dist/bin/varve").toAbsolutePath();

    private static final String CAT = """
            #!/bin/sh
            for file; do [ "$file" = -- ] || /bin/cat "$MACHINE$file"; done
            """;

    @TempDir
    private Path machine = Path.of("");

    private final Map<String, String> variables = new HashMap<>();

    private record Run(int exitCode, List<String> lines) {
        /** Java uses the last of several options. */
        String last(String prefix) {
            return lines.stream()
                    .filter(line -> line.startsWith(prefix))
                    .reduce((earlier, later) -> later)
                    .orElseThrow(() -> new AssertionError(lines))
                    .substring(prefix.length());
        }
    }

    @BeforeEach
    void createMachine() throws IOException {
        assertThat(write("bin/java", "#!/bin/sh\nprintf '%s\\n' \"$@\"")
                        .toFile()
                        .setExecutable(true))
                .isTrue();
        assertThat(write("bin/cat", CAT).toFile().setExecutable(true)).isTrue();
        write("proc/self/cgroup", "0::/");
        install(128);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2g",
                "2G",
                "2GB",
                "2Gi",
                "2GiB",
                "2 GiB",
                "2.0g",
                "02g",
                "2048m",
                "2048Mi",
                "2097152k",
                "2147483648"
            })
    void everySpellingOfASizeMeansTheSame(String size) throws Exception {
        variables.put("VARVE_MEMORY", size);

        assertLimits("896m", "896m");
    }

    @ParameterizedTest
    @CsvSource({"512m, 128m", "0.75g, 256m", "1.5g, 640m", "64g, 32640m"})
    void heapAndDirectMemoryShareWhatJavaDoesNotNeed(String size, String half) throws Exception {
        variables.put("VARVE_MEMORY", size);

        assertLimits(half, half);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "lots|not a size",
                "-2g|not a size",
                "1,5g|not a size",
                "50%|not a size",
                "2048|at least 512 MiB",
                "511m|at least 512 MiB"
            })
    void aWrongSizeIsAConfigurationError(String size, String complaint) throws Exception {
        variables.put("VARVE_MEMORY", size);

        Run run = run();

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.last("error: INVALID_CONFIG: ")).contains("VARVE_MEMORY", size, complaint);
        assertThat(run.last("hint: ")).contains("VARVE_MEMORY=2g");
    }

    @ParameterizedTest
    @CsvSource({"1, 256m", "8, 896m", "128, 8064m"})
    void theDefaultIsAQuarterOfTheMachineWithinBounds(int gibibytes, String half) throws Exception {
        install(gibibytes);
        variables.put("VARVE_MEMORY", "");

        assertLimits(half, half);
    }

    @Test
    void theLowestLimitOfAServiceAndItsParentsReplacesTheMachine() throws Exception {
        write("proc/self/cgroup", "0::/system.slice/varve.service");
        write("sys/fs/cgroup/system.slice/varve.service/memory.max", "max");
        write("sys/fs/cgroup/system.slice/memory.max", 16L << 30);
        assertLimits("1920m", "1920m");

        write("sys/fs/cgroup/system.slice/varve.service/memory.max", 8L << 30);
        assertLimits("896m", "896m");
    }

    @Test
    void aLimitOfCgroupsVersion1CountsToo() throws Exception {
        write("proc/self/cgroup", "5:cpu,cpuacct:/other\n4:memory:/varve.service\n0::/");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", 9223372036854771712L);
        write("sys/fs/cgroup/memory/varve.service/memory.limit_in_bytes", 8L << 30);

        assertLimits("896m", "896m");
    }

    @ParameterizedTest
    @CsvSource({"0, 256m", "256, 128m", "768, 256m", "2048, 896m", "8192, 2048m", "32768, 3968m", "102400, 8064m"})
    void aContainerFollowsItsLimit(long limitMebibytes, String half) throws Exception {
        variables.put("VARVE_CONTAINER", "yes");
        write("sys/fs/cgroup/memory.max", limitMebibytes == 0 ? "max" : limitMebibytes << 20);

        assertLimits(half, half);
    }

    @Test
    void anOptionForOneLimitKeepsTheOtherFromGrowingWithTheMachine() throws Exception {
        variables.put("VARVE_JAVA_OPTS", "-XX:MaxDirectMemorySize=1g");
        assertLimits("256m", "1g");

        variables.put("VARVE_JAVA_OPTS", "");
        variables.put("VARVE_JAVA_OPTS_NODE", "-Xmx3g");
        assertLimits("3g", "256m");

        variables.put("VARVE_CONTAINER", "yes");
        write("sys/fs/cgroup/memory.max", 32L << 30);
        assertLimits("3g", "2048m");

        variables.put("VARVE_MEMORY", "2g");
        assertLimits("3g", "896m");
    }

    @Test
    void aFreeRatioOfTheUserReplacesBothDefaults() throws Exception {
        assertThat(run().lines()).contains("-XX:MinHeapFreeRatio=70");

        variables.put("VARVE_JAVA_OPTS_NODE", "-XX:MaxHeapFreeRatio=50");

        assertThat(run().lines()).noneMatch(option -> option.contains("MinHeapFreeRatio"));
    }

    @Test
    void aNodeUsesG1UnlessTheUserNamesACollectorAnywhere() throws Exception {
        assertThat(run().lines()).contains("-XX:+UseG1GC");

        for (String name : List.of("VARVE_JAVA_OPTS_NODE", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")) {
            variables.put(name, "-XX:+UseZGC");
            assertThat(run().lines()).as(name).doesNotContain("-XX:+UseG1GC");
            variables.remove(name);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "produce orders hello, false",
        "produce -k one orders -H a=b hello, false",
        "produce orders, true",
        "produce -k one orders --from-file lines -z lz4, true",
        "consume orders returns, true",
        "consume mails --queue mailers, true",
        "consume mails --queue mailers --exec send, false",
        "consume mails --exec=send --queue mailers, false"
    })
    void onlyACommandThatHandlesManyRecordsItselfGetsC2AndTheHeapIsTheSame(String arguments, boolean hasC2)
            throws Exception {
        Run run = run(arguments);

        assertThat(run.lines().contains("-XX:TieredStopAtLevel=1")).isNotEqualTo(hasC2);
        assertThat(run.last("-Xmx")).isEqualTo("384m");
    }

    private void assertLimits(String heap, String direct) throws IOException, InterruptedException {
        Run run = run();
        assertThat(List.of(run.last("-Xmx"), run.last("-XX:MaxDirectMemorySize=")))
                .containsExactly(heap, direct);
        assertThat(run.lines()).contains("-XX:+ExplicitGCInvokesConcurrent");
    }

    private Run run() throws IOException, InterruptedException {
        return run("node run");
    }

    private Run run(String arguments) throws IOException, InterruptedException {
        var builder = new ProcessBuilder(LAUNCHER.toString()).redirectErrorStream(true);
        builder.command().addAll(List.of(arguments.split(" ", -1)));
        Map<String, String> environment = builder.environment();
        environment.clear();
        environment.put("PATH", machine.resolve("bin") + ":" + System.getenv("PATH"));
        environment.put("MACHINE", machine.toString());
        environment.put("VARVE_ARCHIVES", machine.resolve("none").toString());
        environment.putAll(variables);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new Run(process.waitFor(), output.lines().toList());
    }

    private void install(int gibibytes) throws IOException {
        write("proc/meminfo", "MemTotal:       " + (gibibytes << 20) + " kB\nMemFree:        1024 kB");
    }

    private Path write(String name, Object content) throws IOException {
        Path file = machine.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content + "\n");
    }
}
