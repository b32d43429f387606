// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.readers;

import io.varve.client.VarveClient;
import io.varve.tools.Program;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What all topics of a run share: the clients, the kills, the counters and the verdict. <i>Thread-safe.</i> */
final class Run {
    /** The output has this many violations of a kind between two lines of progress. The error stream has all. */
    private static final int PRINTED_PER_KIND = 5;

    final String grpcServers;
    final String kafkaServers;

    /** How long a condition may take. */
    final Duration timeout;

    /** The writers and the readers. It lives as long as the run, and so do its cached metadata. */
    final VarveClient client;

    /** Changes topics and inspects the cluster, so that {@link #client} learns nothing from that. */
    final VarveClient operator;

    final Outage kills = new Outage();
    private final Map<String, Long> counts = new ConcurrentSkipListMap<>();
    private final Map<String, Long> violations = new ConcurrentSkipListMap<>();
    private final Map<String, Long> printed = new ConcurrentSkipListMap<>();

    Run(String grpcServers, String kafkaServers, Duration timeout) {
        this.grpcServers = grpcServers;
        this.kafkaServers = kafkaServers;
        this.timeout = timeout;
        this.client = connect("application");
        this.operator = connect("operator");
    }

    private VarveClient connect(String name) {
        return VarveClient.builder()
                .bootstrap(grpcServers)
                .clientId(name)
                .requestTimeout(Duration.ofSeconds(30))
                .build();
    }

    /** The latest period in which a node or a topic was missing. */
    static final class Outage {
        private boolean lasts;
        private long endedNanos = System.nanoTime();

        /** Returns false if the previous one has not ended. */
        synchronized boolean begin() {
            boolean isNew = !lasts;
            lasts = true;
            return isNew;
        }

        synchronized void end() {
            lasts = false;
            endedNanos = System.nanoTime();
        }

        /** Returns whether it overlaps the time from {@code nanos} until now. */
        synchronized boolean since(long nanos) {
            return lasts || endedNanos - nanos >= 0;
        }
    }

    /** Has a node killed after a delay, unless one is down. It does not block. */
    void kill(int node, long delayMillis) {
        if (kills.begin()) {
            Program.spawn(() -> {
                sleep(delayMillis);
                System.out.println("kill " + node);
                log("node " + node + " is killed");
                count("kills", 1);
            });
        }
    }

    void watchRestarts() {
        for (Scanner lines = new Scanner(System.in, StandardCharsets.UTF_8); lines.hasNextLine(); ) {
            log(lines.nextLine());
            kills.end();
        }
        throw new IllegalStateException("the script that runs the nodes has ended");
    }

    /**
     * Waits until a check returns null. After the timeout, its last answer or exception is a violation.
     *
     * @return whether the check passed
     */
    boolean await(String kind, String subject, Supplier<@Nullable String> check) {
        long deadline = System.nanoTime() + timeout.toNanos();
        for (long pauseMillis = 100; ; pauseMillis = Math.min(2 * pauseMillis, 1_000)) {
            boolean isLast = System.nanoTime() - deadline >= 0;
            String problem;
            try {
                problem = check.get();
            } catch (RuntimeException e) {
                problem = e.toString();
            }
            if (problem == null) {
                return true;
            }
            if (isLast) {
                violation(kind, subject + ": after " + timeout.toSeconds() + " s, " + problem);
                return false;
            }
            sleep(pauseMillis);
        }
    }

    void violation(String kind, String detail) {
        String line = "VIOLATION (" + kind + ") " + detail;
        log(line);
        violations.merge(kind, 1L, Long::sum);
        if (printed.merge(kind, 1L, Long::sum) <= PRINTED_PER_KIND) {
            System.out.println(now() + " " + line);
        }
    }

    boolean hasViolations() {
        return !violations.isEmpty();
    }

    void count(String name, long more) {
        counts.merge(name, more, Long::sum);
    }

    void printProgress() {
        printed.clear();
        System.out.println(now() + " " + counts + " violations " + violations);
    }

    static void log(String event) {
        System.err.println(now() + " EVENT " + event);
    }

    static String now() {
        return LocalTime.now(ZoneOffset.UTC).truncatedTo(ChronoUnit.MILLIS).toString();
    }

    static void sleep(long millis) {
        long end = System.nanoTime() + millis * 1_000_000;
        for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
