// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.Listen;
import io.varve.client.NodeDescription;
import io.varve.client.PlacementGoal;
import io.varve.client.ReassignmentPlan;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.Directories;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Three nodes under a steady load, with a group that reads: a fourth joins and gets its share, the first is emptied and stopped, its machine is wiped, and a
 * new node takes over its vote. Then the judgement on the whole history. Exit code 1 when a promise was broken. Started by {@code dev/failover-run growth}.
 * Confined to one thread.
 */
public final class GrowthRun {
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, Runs.rate(2000), 500);
    private static final String GROUP = "billing";
    private static final int MEMBERS = 2;
    private static final int FOURTH = 4;
    private static final int FIFTH = 5;
    private static final Duration TICK = Duration.ofMillis(100);
    private static final Duration DEADLINE = Duration.ofSeconds(120);
    private static final int SHOWN = 20;

    private final LoadedCluster cluster;
    private final VarveClient client;
    private final Map<TopicPartition, AtomicLong> done = new ConcurrentHashMap<>();
    private final long beganNanos = System.nanoTime();

    private GrowthRun(LoadedCluster cluster) {
        this.cluster = cluster;
        this.client = cluster.client();
    }

    public static void main(String[] args) throws IOException {
        long seed = Runs.seed(args, 0);
        Path directory = Files.createTempDirectory("varve-growth-");
        boolean kept;
        try (LoadedCluster cluster = LoadedCluster.start(directory, LOAD, seed)) {
            kept = new GrowthRun(cluster).run();
        }
        Runs.exit(directory, kept);
    }

    private boolean run() throws IOException {
        List<Subscription> members = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            members.add(client.consumer(Serde.bytes(), Serde.bytes())
                    .group(GROUP)
                    .startFrom(Start.EARLIEST)
                    .listen(
                            LoadedCluster.TOPIC,
                            record -> done.computeIfAbsent(record.topicPartition(), p -> new AtomicLong())
                                    .incrementAndGet(),
                            Listen.concurrency(1)));
        }
        cluster.nodes().join(FOURTH);
        cluster.view().awaitAlive(FOURTH);
        tell("node 4 has joined");
        move(PlacementGoal.EVEN);
        tell("the load is even");
        move(PlacementGoal.EVEN.without(1));
        tell("node 1 holds nothing");
        cluster.nodes().stop(1);
        Directories.delete(cluster.nodes().leave(1).workDirectory());
        tell("node 1 and its machine are gone");
        cluster.nodes().join(FIFTH);
        client.admin()
                .cluster()
                .replaceVoter(1, FIFTH, what -> tell("waiting for " + what))
                .join();
        client.admin().placement().removeNode(1).join();
        tell("node 5 votes in place of node 1");
        move(PlacementGoal.EVEN);
        cluster.view().awaitHealthy();
        tell("all is well with nodes " + ids());
        long pause = cluster.load().longestPauseMillis(cluster.load().partitions(), beganNanos);
        long latency = cluster.load().longestLatencyMillis(cluster.load().partitions(), beganNanos);
        cluster.load().close();
        List<String> findings = new ArrayList<>(unread());
        members.forEach(Subscription::close);
        LoadedCluster.Verdict verdict = cluster.judge();
        System.out.printf(
                "%d records acknowledged; %d findings, %d errors that clients saw, %d error lines of nodes%n"
                        + "longest time without an acknowledgement in a partition %d ms, longest wait for one %d ms%n",
                verdict.acknowledged(),
                verdict.findings().size() + findings.size(),
                verdict.failures().size(),
                verdict.errorLines().size(),
                pause,
                latency);
        verdict.findings().forEach(finding -> findings.add(finding.toString()));
        verdict.failures().forEach(failure -> findings.add(failure.toString()));
        findings.stream().limit(SHOWN).forEach(System.out::println);
        verdict.errorLines().stream().limit(SHOWN).forEach(System.out::println);
        return findings.isEmpty() && verdict.errorLines().isEmpty();
    }

    private List<Integer> ids() {
        return client.admin().cluster().describeNodes().join().stream()
                .map(NodeDescription::node)
                .map(node -> node.id())
                .toList();
    }

    private void tell(String what) {
        System.out.printf("%5.1f s  %s%n", (System.nanoTime() - beganNanos) / 1e9, what);
    }

    /** Plans, and returns when everything has arrived. */
    private void move(PlacementGoal goal) {
        var placement = client.admin().placement();
        // Any node plans from its own metadata, in which the previous reassignments may not have ended yet.
        ReassignmentPlan plan = await("a plan for " + goal)
                .atMost(DEADLINE)
                .until(() -> placement.plan(goal).join(), p -> p.problems().isEmpty());
        Runs.requireAll(placement.move(plan.replicas()).join());
        assertThat(Pauses.until(DEADLINE, TICK, () -> placement.list().join().isEmpty()))
                .as(() -> "still moving: " + placement.list().join())
                .isTrue();
    }

    /** What the group has not done when it has had its time. */
    private List<String> unread() {
        Map<TopicPartition, Long> ends = new ConcurrentHashMap<>();
        client.admin()
                .listOffsets(cluster.load().partitions().stream().collect(Collectors.toMap(p -> p, p -> Start.LATEST)))
                .join()
                .forEach((partition, end) -> ends.put(partition, end.offset()));
        Supplier<List<String>> left = () -> ends.entrySet().stream()
                .filter(end -> done.getOrDefault(end.getKey(), new AtomicLong()).get() < end.getValue())
                .map(end -> "the group has done " + done.get(end.getKey()) + " of " + end.getValue() + " records of "
                        + end.getKey())
                .toList();
        Pauses.until(DEADLINE, TICK, () -> left.get().isEmpty());
        return left.get();
    }
}
