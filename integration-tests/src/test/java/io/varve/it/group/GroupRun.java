// SPDX-License-Identifier: Apache-2.0
package io.varve.it.group;

import static org.awaitility.Awaitility.await;

import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.it.cluster.LoadedCluster;
import io.varve.it.cluster.Runs;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletionException;

/**
 * Three nodes, 2,000 records/s, a group of members in processes of their own, and for so many minutes everything that may become of them: members join,
 * leave, are killed and hang, and the group coordinator is killed. The exit code is 1 if a guarantee was violated. Started by {@code dev/failover-run group}.
 */
public final class GroupRun {
    private static final String GROUP = "billing";
    private static final int MEMBERS = Runs.SMOKE ? 2 : 4;
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, Runs.rate(2000), 200);
    private static final Duration BETWEEN = Duration.ofSeconds(Runs.SMOKE ? 2 : 5);
    private static final Duration HANG = Duration.ofSeconds(20); // longer than a session
    private static final Duration DRAIN = Duration.ofSeconds(60);
    private static final int SHOWN = 20;

    private final LoadedCluster cluster;
    private final Path directory;
    private final Random random;
    private final List<MemberProcess> running = new ArrayList<>();
    private final Map<Path, List<Long>> logs = new LinkedHashMap<>(); // with the times when the member was made to hang
    private final Map<String, Integer> events = new HashMap<>();
    private int started;

    private GroupRun(LoadedCluster cluster, Path directory, Random random) {
        this.cluster = cluster;
        this.directory = directory;
        this.random = random;
    }

    public static void main(String[] args) throws IOException {
        int kills = Integer.parseInt(args[0]);
        long seed = args.length > 1 ? Long.parseLong(args[1]) : System.nanoTime();
        Path directory = Files.createTempDirectory("varve-group-");
        System.out.printf("the coordinator is killed %d times, seed %d, in %s%n", kills, seed, directory);
        System.setProperty("varve.run.partitions", System.getProperty("varve.run.partitions", "12"));
        boolean kept;
        try (LoadedCluster cluster = LoadedCluster.start(directory, LOAD, seed)) {
            kept = new GroupRun(cluster, directory, new Random(seed)).run(kills);
        }
        Runs.exit(directory, kept);
    }

    private boolean run(int kills) throws IOException {
        for (int i = 0; i < MEMBERS; i++) {
            join();
        }
        try (PositionWatch watch = new PositionWatch(cluster.client(), GROUP, LoadedCluster.TOPIC)) {
            for (int kill = 1; kill <= kills; kill++) {
                disturbMembers();
                Pauses.of(BETWEEN);
                killCoordinator(kill);
                Pauses.of(BETWEEN);
                cluster.nodes().startAll();
                disturbMembers();
                Pauses.of(BETWEEN);
            }
            for (MemberProcess member : running) {
                if (member.isFrozen()) {
                    member.thaw();
                }
            }
            return judge(watch);
        } finally {
            running.forEach(MemberProcess::close);
        }
    }

    private void join() throws IOException {
        MemberProcess member = MemberProcess.start(
                directory, "member-" + ++started, cluster.nodes().bootstrap(), GROUP, LoadedCluster.TOPIC);
        running.add(member);
        logs.put(member.log, new ArrayList<>());
        count("joined");
    }

    private void count(String event) {
        events.merge(event, 1, Integer::sum);
    }

    private void disturbMembers() throws IOException {
        MemberProcess one = running.get(random.nextInt(running.size()));
        if (one.isFrozen()) {
            one.thaw();
            return;
        }
        switch (random.nextInt(4)) {
            case 0 -> {
                one.kill();
                running.remove(one);
                count("killed");
                join();
            }
            case 1 -> {
                one.leave();
                running.remove(one);
                count("left");
                join();
            }
            case 2 -> {
                if (running.stream().noneMatch(MemberProcess::isFrozen)) {
                    one.freeze();
                    Objects.requireNonNull(logs.get(one.log)).add(System.currentTimeMillis());
                    count("hung");
                }
            }
            default -> {
                if (running.size() > MEMBERS) {
                    one.leave();
                    running.remove(one);
                    count("left");
                } else {
                    join();
                }
            }
        }
    }

    private void killCoordinator(int number) throws IOException {
        int node = coordinator();
        System.out.printf("%3d  node %d, the coordinator, is killed; members: %s%n", number, node, events);
        cluster.nodes().kill(node);
        count("coordinators killed");
    }

    private int coordinator() {
        var groups = cluster.client().admin().groups();
        return await("a coordinator")
                .atMost(DRAIN)
                .ignoreException(CompletionException.class)
                .until(() -> groups.describe(GROUP).join().listing().coordinator(), node -> node > 0);
    }

    /** Ends the load, lets the group finish, and looks at everything that was written down. */
    private boolean judge(PositionWatch watch) throws IOException {
        cluster.nodes().startAll();
        cluster.load().close();
        cluster.view().awaitInSync();
        Map<Integer, Long> ends = new HashMap<>();
        for (TopicPartition partition : cluster.load().partitions()) {
            cluster.client()
                    .admin()
                    .listOffsets(Map.of(partition, Start.LATEST))
                    .join()
                    .forEach((p, end) -> ends.put(p.partition(), end.offset()));
        }
        Pauses.until(
                HANG.plus(DRAIN),
                Duration.ofMillis(100),
                () -> watch.positions().equals(ends));
        List<String> findings = new ArrayList<>(watch.findings());
        cluster.load().failures().forEach(failure -> findings.add("a send failed: " + failure));
        if (!watch.positions().equals(ends)) {
            findings.add("the group stands at " + watch.positions() + ", the topic ends at " + ends);
        }
        for (MemberProcess member : running) {
            member.leave();
        }
        Map<Integer, long[]> acknowledged = new HashMap<>();
        cluster.load()
                .partitions()
                .forEach(p -> acknowledged.put(
                        p.partition(),
                        cluster.load().times(p).acknowledgedMillis(ends.getOrDefault(p.partition(), 0L))));
        MemberLogs.Verdict verdict = MemberLogs.judge(logs, ends, watch.leaderChanges(), acknowledged);
        findings.addAll(verdict.findings());
        long[] pauses = verdict.pausesMillis().stream()
                .mapToLong(Long::longValue)
                .sorted()
                .toArray();
        System.out.printf(
                "%n%s%n%d records done, %d of them again, %d positions looked at %d times%n",
                events, verdict.done(), verdict.again(), ends.size(), watch.looks());
        if (pauses.length > 0) {
            System.out.printf(
                    "longest wait of stored records, for each stay of a partition with one member and one leader: median %d ms, worst %d ms of %d%n",
                    pauses[pauses.length / 2], pauses[pauses.length - 1], pauses.length);
        }
        System.out.printf(
                "%d findings, %d errors that members saw%n",
                findings.size(), verdict.errors().size());
        findings.stream().limit(SHOWN).forEach(System.out::println);
        // These are no findings: the commits of a member that hung must fail.
        verdict.errors().stream().limit(SHOWN).forEach(System.out::println);
        return !Runs.loggedErrors(cluster.nodes()) && findings.isEmpty();
    }
}
