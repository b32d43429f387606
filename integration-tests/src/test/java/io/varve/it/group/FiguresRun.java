// SPDX-License-Identifier: Apache-2.0
package io.varve.it.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Consumer;
import io.varve.client.NewTopic;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.group.GroupSettings;
import io.varve.it.cluster.ClusterView;
import io.varve.it.cluster.Runs;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Directories;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * How long groups take: a join, a clean leave, a death; 100 members on 1,000 partitions; commits of 50 groups at once; and a takeover of the coordinator with few and
 * with many groups in its log. It judges no time, and fails when a group does not settle, a commit fails, or a node logs an error.
 * Started by {@code dev/failover-run group-figures 20}.
 */
public final class FiguresRun {
    private static final String TOPIC = "events";
    private static final int PARTITIONS = 12;
    private static final int WIDE_PARTITIONS = Runs.SMOKE ? 20 : 1000;
    private static final int CROWD = Runs.SMOKE ? 4 : 100;
    private static final int COMMITTERS = Runs.SMOKE ? 5 : 50;
    private static final int MANY_GROUPS = Runs.SMOKE ? 50 : 10_000;
    private static final int FEW = 5;
    private static final String JOINS = "joins";
    private static final Duration COMMITTING = Duration.ofSeconds(Runs.SMOKE ? 1 : 10);
    private static final Duration POLL = Duration.ofMillis(50);
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    private final ClusterProcesses nodes;
    private final VarveClient client;
    private final int rounds;

    private FiguresRun(ClusterProcesses nodes, VarveClient client, int rounds) {
        this.nodes = nodes;
        this.client = client;
        this.rounds = rounds;
    }

    public static void main(String[] args) throws Exception {
        Path directory = Files.createTempDirectory("varve-group-");
        AtomicBoolean threadFailed = new AtomicBoolean();
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            threadFailed.set(true);
            failure.printStackTrace();
        });
        boolean passed;
        try (ClusterProcesses nodes = ClusterProcesses.format(directory, 3)) {
            nodes.startAll();
            try (VarveClient client = VarveClient.builder()
                    .bootstrap(nodes.bootstrap())
                    .requestTimeout(Duration.ofSeconds(60))
                    .build()) {
                FiguresRun run = new FiguresRun(nodes, client, Integer.parseInt(args[0]));
                new ClusterView(client, TOPIC).awaitAlive(3);
                passed = Runs.completes(() -> run.all(args.length > 1 ? args[1] : ""));
            }
            passed &= !Runs.loggedErrors(nodes) && !threadFailed.get();
        }
        Runs.exit(directory, passed);
    }

    private void all(String only) throws Exception {
        client.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS, 3)).join();
        if (only.isEmpty() || only.equals("joins")) {
            joins();
        }
        if (only.isEmpty() || only.equals("deaths")) {
            deaths();
        }
        if (only.isEmpty() || only.equals("crowd")) {
            crowd();
        }
        if (only.isEmpty() || only.equals("commits")) {
            commits();
        }
        if (only.isEmpty() || only.equals("takeover")) {
            takeover(10);
            takeover(MANY_GROUPS);
        }
    }

    // ---- joins, leaves, deaths

    private void joins() throws InterruptedException {
        AtomicBoolean stop = new AtomicBoolean();
        Thread load = load(stop);
        List<Long> joined = new ArrayList<>();
        List<Long> left = new ArrayList<>();
        try (Member stays = new Member("stays")) {
            stays.await(PARTITIONS);
            for (int round = 0; round < rounds; round++) {
                long began = System.nanoTime();
                Member other = new Member("comes-" + round);
                other.awaitRecords(PARTITIONS / 2);
                joined.add(System.nanoTime() - began);
                stays.await(PARTITIONS / 2);
                long leaves = System.nanoTime();
                other.close();
                stays.awaitRecords(PARTITIONS);
                left.add(System.nanoTime() - leaves);
            }
        }
        stop.set(true);
        load.join();
        print("from a join to records of all its partitions", joined);
        print("from a clean leave to records of all partitions at the other", left);
    }

    /** Members in processes of their own, killed with kill -9: the others wait for the end of a session. */
    private void deaths() throws IOException, InterruptedException {
        AtomicBoolean stop = new AtomicBoolean();
        Thread load = load(stop);
        List<Long> died = new ArrayList<>();
        Path directory = Files.createTempDirectory("varve-members-");
        try (Member stays = new Member("stays")) {
            for (int round = 0; round < Math.min(rounds, FEW); round++) {
                stays.await(PARTITIONS);
                try (MemberProcess other =
                        MemberProcess.start(directory, "dies-" + round, nodes.bootstrap(), JOINS, TOPIC)) {
                    stays.await(PARTITIONS / 2);
                    Pauses.of(Duration.ofSeconds(2));
                    long began = System.nanoTime();
                    other.kill();
                    stays.awaitRecords(PARTITIONS);
                    died.add(System.nanoTime() - began);
                }
            }
        }
        stop.set(true);
        load.join();
        Directories.delete(directory);
        print("from a kill to records of all partitions at the other", died);
    }

    private Thread load(AtomicBoolean stop) {
        Thread load = new Thread(() -> produce(stop), "load");
        load.start();
        return load;
    }

    private void produce(AtomicBoolean stop) {
        try (Producer<byte[], byte[]> producer = client.producer().build()) {
            for (int i = 0; !stop.get(); i++) {
                var unused = producer.send(ProducerRecord.<byte[], byte[]>of(TOPIC, null, new byte[100])
                        .partition(i % PARTITIONS));
                if (i % PARTITIONS == 0) {
                    Pauses.of(Duration.ofMillis(10));
                }
            }
        }
    }

    /** A consumer that polls on a thread of its own. */
    private final class Member implements AutoCloseable {
        private final Consumer<byte[], byte[]> consumer =
                client.consumer().group(JOINS).startFrom(Start.LATEST).build();
        private final Set<Integer> assigned = new HashSet<>(); // guarded by this
        private final Set<Integer> seen = new HashSet<>(); // guarded by this
        private final AtomicBoolean stop = new AtomicBoolean();
        private final Thread thread;

        Member(String name) {
            thread = new Thread(this::run, name);
            thread.start();
        }

        private void run() {
            consumer.subscribe(List.of(TOPIC));
            while (!stop.get()) {
                try {
                    var records = consumer.poll(POLL);
                    Set<Integer> now = new HashSet<>();
                    consumer.assignment().forEach(p -> now.add(p.partition()));
                    synchronized (this) {
                        assigned.clear();
                        assigned.addAll(now);
                        seen.retainAll(now);
                        records.partitions().forEach(p -> seen.add(p.partition()));
                    }
                } catch (VarveException e) {
                    System.out.println(thread.getName() + ": " + e.getMessage());
                }
            }
            consumer.close();
        }

        void await(int partitions) {
            awaitTrue(() -> size(assigned) == partitions);
        }

        void awaitRecords(int partitions) {
            awaitTrue(() -> size(seen) >= partitions);
        }

        private synchronized int size(Set<Integer> set) {
            return set.size();
        }

        @Override
        public void close() throws InterruptedException {
            stop.set(true);
            thread.join();
        }
    }

    private static void awaitTrue(Pauses.Condition condition) {
        assertThat(Pauses.until(DEADLINE, Duration.ofMillis(1), condition))
                .as("within %s", DEADLINE)
                .isTrue();
    }

    // ---- 100 members on 1,000 partitions

    private void crowd() {
        client.admin().createTopic(NewTopic.of("wide", WIDE_PARTITIONS, 3)).join();
        AtomicBoolean stop = new AtomicBoolean();
        Map<Integer, Set<TopicPartition>> assignments = new HashMap<>(); // guarded by itself
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < CROWD; i++) {
            threads.add(follow(i, assignments, stop));
        }
        try {
            awaitTrue(() -> isShared(assignments, CROWD));
        } catch (AssertionError e) {
            synchronized (assignments) {
                System.out.println(assignments.size() + " members have "
                        + assignments.values().stream().map(Set::size).sorted().toList()
                        + " partitions");
            }
            throw e;
        }
        Map<Integer, Set<TopicPartition>> before;
        synchronized (assignments) {
            before = new HashMap<>(assignments);
        }
        long began = System.nanoTime();
        threads.add(follow(CROWD, assignments, stop));
        awaitTrue(() -> isShared(assignments, CROWD + 1));
        long took = System.nanoTime() - began;
        int moved = 0;
        synchronized (assignments) {
            for (Map.Entry<Integer, Set<TopicPartition>> member : before.entrySet()) {
                Set<TopicPartition> gone = new HashSet<>(member.getValue());
                gone.removeAll(assignments.getOrDefault(member.getKey(), Set.of()));
                moved += gone.size();
            }
            System.out.printf(
                    Locale.ROOT,
                    "%d members on %d partitions, one more joins: all settled after %.2f s, %d partitions moved, %d belong to the new one%n",
                    CROWD,
                    WIDE_PARTITIONS,
                    took / 1e9,
                    moved,
                    assignments.getOrDefault(CROWD, Set.of()).size());
        }
        stop.set(true);
        Pauses.untilEnded(threads);
    }

    private Thread follow(int number, Map<Integer, Set<TopicPartition>> assignments, AtomicBoolean stop) {
        Thread thread = new Thread(
                () -> {
                    try (Consumer<byte[], byte[]> consumer = client.consumer()
                            .group("crowd")
                            .startFrom(Start.LATEST)
                            .prefetch(64 << 10)
                            .build()) {
                        consumer.subscribe(List.of("wide"));
                        while (!stop.get()) {
                            try {
                                consumer.poll(POLL);
                            } catch (VarveException e) {
                                System.out.println("member " + number + ": " + e.getMessage());
                            }
                            synchronized (assignments) {
                                assignments.put(number, consumer.assignment());
                            }
                        }
                    }
                },
                "member-" + number);
        thread.start();
        return thread;
    }

    private static boolean isShared(Map<Integer, Set<TopicPartition>> assignments, int members) {
        synchronized (assignments) {
            Set<TopicPartition> all = new HashSet<>();
            int sum = 0;
            for (Set<TopicPartition> one : assignments.values()) {
                all.addAll(one);
                sum += one.size();
                if (one.size() < WIDE_PARTITIONS / members) {
                    return false;
                }
            }
            return assignments.size() == members && all.size() == WIDE_PARTITIONS && sum == WIDE_PARTITIONS;
        }
    }

    // ---- commits

    /** 50 groups of one coordinator, each with one commit under way all the time. */
    private void commits() {
        List<String> groups = ofOneCoordinator(COMMITTERS);
        List<Long> latencies = new ArrayList<>(); // guarded by itself
        AtomicLong count = new AtomicLong();
        long end = System.nanoTime() + COMMITTING.toNanos();
        List<Thread> threads = new ArrayList<>();
        for (String group : groups) {
            Thread thread = new Thread(() -> {
                for (long offset = 1; System.nanoTime() < end; offset++) {
                    long began = System.nanoTime();
                    commit(group, offset);
                    long took = System.nanoTime() - began;
                    count.incrementAndGet();
                    synchronized (latencies) {
                        latencies.add(took);
                    }
                }
            });
            threads.add(thread);
            thread.start();
        }
        Pauses.untilEnded(threads);
        System.out.printf(
                "%d groups commit at once: %d commits/s%n", groups.size(), count.get() / COMMITTING.toSeconds());
        print("a commit", latencies);
    }

    private void commit(String group, long offset) {
        client.admin()
                .groups()
                .alterOffsets(group, Map.of(TopicPartition.of(TOPIC, 0), OffsetAndMetadata.of(offset)))
                .join()
                .forEach(result -> result.error().ifPresent(error -> {
                    throw error;
                }));
    }

    private List<String> ofOneCoordinator(int count) {
        List<String> groups = new ArrayList<>();
        for (int i = 0; groups.size() < count; i++) {
            if (GroupSettings.partitionOf("group-" + i) == 0) {
                groups.add("group-" + i);
            }
        }
        return groups;
    }

    // ---- takeover

    private void takeover(int groups) throws IOException {
        List<String> all = ofOneCoordinator(groups);
        all.parallelStream().forEach(group -> commit(group, 1));
        List<Long> waits = new ArrayList<>();
        for (int round = 0; round < Math.min(rounds, FEW); round++) {
            Pauses.of(Duration.ofSeconds(2));
            int coordinator = client.admin()
                    .groups()
                    .describe(all.get(0))
                    .join()
                    .listing()
                    .coordinator();
            long began = System.nanoTime();
            nodes.kill(coordinator);
            while (true) {
                try {
                    commit(all.get(0), 2 + round);
                    break;
                } catch (CompletionException | VarveException e) {
                    Pauses.of(Duration.ofMillis(5));
                }
            }
            waits.add(System.nanoTime() - began);
            nodes.startAll();
            new ClusterView(client, TOPIC).awaitInSync();
        }
        print("takeover, " + groups + " groups: a commit waits", waits);
    }

    private static void print(String what, List<Long> nanos) {
        List<Long> sorted = nanos.stream().sorted().toList();
        System.out.printf(
                "%s: median %d ms, p99 %d ms, worst %d ms of %d%n",
                what,
                TimeUnit.NANOSECONDS.toMillis(sorted.get(sorted.size() / 2)),
                TimeUnit.NANOSECONDS.toMillis(sorted.get((int) (sorted.size() * 0.99))),
                TimeUnit.NANOSECONDS.toMillis(sorted.get(sorted.size() - 1)),
                sorted.size());
    }
}
