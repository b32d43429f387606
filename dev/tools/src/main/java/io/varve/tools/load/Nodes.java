// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The processes of the nodes that a benchmark measures, in the order of their ids. */
record Nodes(List<ProcessHandle> processes) {
    private static final Pattern LIVE_BYTES = Pattern.compile("(?m)^Total +\\d+ +(\\d+)");

    static Nodes of(Stream<String> pids) {
        return new Nodes(pids.map(pid -> ProcessHandle.of(Long.parseLong(pid)).orElseThrow())
                .toList());
    }

    /** Sends SIGKILL to a node, and returns the others. */
    Nodes kill(int id) {
        List<ProcessHandle> survivors = new ArrayList<>(processes);
        survivors.remove(id - 1).destroyForcibly();
        return new Nodes(survivors);
    }

    long cpuNanos() {
        return processes.stream()
                .mapToLong(node ->
                        node.info().totalCpuDuration().orElse(Duration.ZERO).toNanos())
                .sum();
    }

    void printHeaps(String when) throws IOException {
        long largest = 0;
        for (ProcessHandle node : processes) {
            // The histogram counts live objects, after a full collection.
            String jcmd = System.getProperty("java.home") + "/bin/jcmd";
            Process histogram = new ProcessBuilder(jcmd, "" + node.pid(), "GC.class_histogram").start();
            Matcher total =
                    LIVE_BYTES.matcher(new String(histogram.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
            if (!total.find()) {
                throw new IllegalStateException("jcmd could not measure the heap of process " + node.pid());
            }
            largest = Math.max(largest, Long.parseLong(total.group(1)));
        }
        print("largest live heap of a node, " + when, largest / 1048576.0, "MiB");
    }

    static void print(String what, double value, String unit) {
        System.out.printf(Locale.ROOT, "  %-54s %,10.1f %s%n", what, value, unit);
    }
}
