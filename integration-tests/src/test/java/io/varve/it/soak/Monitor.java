// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import static io.varve.it.soak.Resource.DIRECT;
import static io.varve.it.soak.Resource.FILES;
import static io.varve.it.soak.Resource.HEAP;
import static io.varve.it.soak.Resource.LOGS;
import static io.varve.it.soak.Resource.OTHER_DISK;
import static io.varve.it.soak.Resource.STORE;
import static io.varve.it.soak.Resource.THREADS;

import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Commands;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** Samples the workloads and the nodes' resources. Confined to one thread. */
final class Monitor {
    private static final double MIB = 1 << 20;
    private static final long MAX_DISK_BYTES = 10_000_000_000L;

    private final ClusterProcesses nodes;
    private final Path store;
    private final Workloads workloads;
    private final Charts charts;
    private final Map<Long, Duration> cpuByPid = new HashMap<>();
    private long sampledSecond;

    Monitor(ClusterProcesses nodes, Path store, Workloads workloads, Charts charts) {
        this.nodes = nodes;
        this.store = store;
        this.workloads = workloads;
        this.charts = charts;
    }

    /** Takes a sample, and returns a line of progress. */
    String sample(long second) {
        double seconds = Math.max(1, second - sampledSecond);
        sampledSecond = second;
        Histogram micros = new Histogram(2);
        workloads.ledgers().forEach(ledger -> micros.add(ledger.takeLatencies()));
        double rate = micros.getTotalCount() / seconds;
        charts.add("acknowledged records per second", "all", second, rate);
        for (int percentile : rate == 0 ? List.<Integer>of() : List.of(50, 99, 100)) {
            charts.add(
                    "acknowledgement latency in ms",
                    "p" + percentile,
                    second,
                    micros.getValueAtPercentile(percentile) / 1e3);
        }
        double cores = cores("clients", ProcessHandle.current().pid(), second, seconds);
        long diskBytes = 0;
        for (int id : nodes.ids()) {
            File directory = nodes.files(id).dataDirectory().toFile();
            long logBytes = size(new File(directory, "logs"));
            long otherBytes = size(directory.listFiles(file -> !file.getName().equals("logs")));
            diskBytes += logBytes + otherBytes;
            charts.add(LOGS.title(), name(id), second, logBytes / MIB);
            charts.add(OTHER_DISK.title(), name(id), second, otherBytes / MIB);
        }
        charts.add(STORE.title(), Resource.ALL_NODES, second, size(store.toFile()) / MIB);
        if (diskBytes > MAX_DISK_BYTES) {
            workloads.violation("the nodes use " + diskBytes + " bytes of disk, more than " + MAX_DISK_BYTES);
        }
        for (int id : nodes.runningIds()) {
            cores += cores(name(id), nodes.process(id).pid(), second, seconds);
            String metrics = scrape(id);
            charts.add(
                    DIRECT.title(),
                    name(id),
                    second,
                    value(metrics, "jvm_buffer_memory_used_bytes{id=\"direct\"") / MIB);
            charts.add(
                    "estimated state in MiB", name(id), second, value(metrics, "varve_state_memory_used_bytes") / MIB);
            charts.add("buffer pool in MiB", name(id), second, value(metrics, "varve_buffers_pooled_bytes") / MIB);
            charts.add("batches in memory in MiB", name(id), second, value(metrics, "varve_chunks_open_bytes") / MIB);
            charts.add("remote cache in MiB", name(id), second, value(metrics, "varve_remote_cache_bytes") / MIB);
            // The log does not show every failure: the node limits the rate of these lines.
            if (value(metrics, "varve_direct_memory_failed_allocations") > 0) {
                workloads.violation(name(id) + " has counted a failed allocation of direct memory");
            }
            charts.add(THREADS.title(), name(id), second, value(metrics, "jvm_threads_live_threads"));
            charts.add(FILES.title(), name(id), second, value(metrics, "process_files_open_files"));
        }
        return "%.0f records/s, p99 %.0f ms, %.2f cores, %d client errors; node 1: heap %.1f MiB, direct %.0f MiB, %.0f threads, %.0f files"
                .formatted(
                        rate,
                        micros.getValueAtPercentile(99) / 1e3,
                        cores,
                        workloads.errors(),
                        last(HEAP),
                        last(DIRECT),
                        last(THREADS),
                        last(FILES));
    }

    /** Measures the live heap with a class histogram, whose first lines it keeps to show what grows. */
    void sampleHeap(int id, long second) {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        try {
            // The signal with which jcmd attaches would end a JVM that is still starting.
            if (nodes.process(id).isReady()) {
                List<String> lines = Commands.run(List.of(
                                jcmd,
                                "-J-XX:TieredStopAtLevel=1",
                                "-J-XX:+UseSerialGC",
                                Long.toString(nodes.process(id).pid()),
                                "GC.class_histogram"))
                        .lines()
                        .toList();
                Files.write(
                        nodes.files(id).workDirectory().resolve("heap-%05d.txt".formatted(second)),
                        lines.subList(0, Math.min(lines.size(), 200)));
                charts.add(HEAP.title(), name(id), second, value(String.join("\n", lines), "Total") / MIB);
            }
        } catch (IOException e) {
            workloads.log("the heap histogram of " + name(id), e);
        }
    }

    private double cores(String series, long pid, long second, double seconds) {
        Duration total = ProcessHandle.of(pid)
                .flatMap(process -> process.info().totalCpuDuration())
                .orElse(Duration.ZERO);
        Duration before = cpuByPid.put(pid, total);
        // A process that has just ended reports no time at all.
        double cores = before == null ? 0 : Math.max(0, total.minus(before).toMillis()) / 1e3 / seconds;
        charts.add("processor cores", series, second, cores);
        return cores;
    }

    /** Returns no metrics for a node that is starting or too busy to answer. */
    private String scrape(int id) {
        try {
            return nodes.get(id, "/metrics").body();
        } catch (IOException e) {
            return "";
        }
    }

    /** Returns the sum of the numbers that end the lines with this prefix, or NaN. */
    private static double value(String text, String prefix) {
        return text.lines()
                .filter(line -> line.startsWith(prefix))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .reduce(Double::sum)
                .orElse(Double.NaN);
    }

    private double last(Resource resource) {
        var last = charts.series(resource.title(), name(1)).lastEntry();
        return last == null ? Double.NaN : last.getValue();
    }

    /** Unlike {@link Files#walk}, this tolerates files that are deleted meanwhile. */
    private static long size(File file) {
        File[] children = file.listFiles();
        return children == null ? file.length() : size(children);
    }

    private static long size(File[] files) {
        return Arrays.stream(files).mapToLong(Monitor::size).sum();
    }

    static String name(int id) {
        return "node " + id;
    }
}
