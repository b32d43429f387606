// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.varve.client.Consumer;
import io.varve.client.NewTopic;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.cluster.ClusterView;
import io.varve.it.cluster.Runs;
import io.varve.it.history.ConsumedRecord;
import io.varve.it.history.PartitionHistory;
import io.varve.it.load.ReadBack;
import io.varve.it.load.SteadyLoad;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;

/**
 * Follows docs/operations/recovery.md under compose: nodes 2 and 3 fail while producers and a consumer group run, and the quorum is re-formed from node 1. Every
 * record and offset that node 1 had acknowledged must be there afterwards. {@code dev/failover-run recovery SCENARIO} starts it.
 */
public final class ContainerRecoveryRun {
    private static final String TOPIC = "events";
    private static final String GROUP = "billing";
    private static final int RATE = Runs.rate(1000);
    private static final List<TopicPartition> PARTITIONS = IntStream.range(0, 6)
            .mapToObj(partition -> TopicPartition.of(TOPIC, partition))
            .toList();
    private static final List<String> OTHERS = List.of("varve-2", "varve-3");

    private enum Scenario {
        /** The volumes of nodes 2 and 3 are deleted. */
        LOST,
        /** The same, after node 1 has missed records, a topic and elections. */
        BEHIND,
        /** Node 1 is behind and recovers alone. Then nodes 2 and 3 return with their old volumes. */
        RETURN
    }

    private final ComposeCluster cluster;
    private final ComposeProject compose;
    private final Scenario scenario;
    private final Map<TopicPartition, Long> committed = new ConcurrentHashMap<>();
    private final Map<TopicPartition, Set<ConsumedRecord>> expectedRecords = new HashMap<>();
    private final Map<TopicPartition, Long> expectedOffsets = new HashMap<>();

    private ContainerRecoveryRun(ComposeCluster cluster, Scenario scenario) {
        this.cluster = cluster;
        this.compose = cluster.project();
        this.scenario = scenario;
    }

    public static void main(String[] args) throws IOException {
        Scenario scenario = Scenario.valueOf(args[0].toUpperCase(Locale.ROOT));
        try (ComposeCluster cluster = new ComposeCluster()) {
            cluster.start();
            ContainerRecoveryRun run = new ContainerRecoveryRun(cluster, scenario);
            run.failUnderLoad();
            run.recover();
            run.check();
        }
        System.exit(0);
    }

    private void failUnderLoad() throws IOException {
        varve("user", "create", "alice", "--new-password-file", "/etc/hostname");
        varve("acl", "allow", "alice", "read", "topic:" + TOPIC);
        try (VarveClient client = cluster.client()) {
            client.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS.size(), 3)).join();
            SteadyLoad load =
                    new SteadyLoad(client, TOPIC, PARTITIONS.size(), new SteadyLoad.Settings(2, RATE, 200), 1);
            Thread member = new Thread(() -> consume(client), "group member");
            member.setDaemon(true);
            member.start();
            eventually().until(() -> load.acknowledged() > 10L * RATE && committed.size() == PARTITIONS.size());
            new ClusterView(client, TOPIC).awaitInSync();
            expect(load);
            if (scenario != Scenario.LOST) {
                compose.run("stop", "varve-1");
                long before = load.acknowledged();
                client.admin().createTopic(NewTopic.of("missed", 1, 2)).join();
                compose.varve("varve-2", "partition", "elect-preferred", "--all");
                eventually().until(() -> load.acknowledged() > before + 3L * RATE);
            }
            compose.run("kill", "varve-2", "varve-3");
            if (scenario == Scenario.LOST) {
                expect(load);
            }
            System.out.printf("%d records were acknowledged before the failure%n", load.acknowledged());
            member.interrupt();
            load.abandon();
        }
    }

    private void consume(VarveClient client) {
        try (Consumer<byte[], byte[]> consumer = client.consumer()
                .group(GROUP)
                .autoCommit(false)
                .startFrom(Start.EARLIEST)
                .build()) {
            consumer.subscribe(List.of(TOPIC));
            while (!Thread.currentThread().isInterrupted()) {
                Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                    next.put(TopicPartition.of(TOPIC, record.partition()), OffsetAndMetadata.after(record));
                }
                consumer.commit(next);
                next.forEach((partition, offset) -> committed.put(partition, offset.offset()));
            }
        } catch (RuntimeException e) {
            System.out.println("the group member ended: " + e.getMessage());
        }
    }

    /** Node 1 is in every ISR, so it has all that was acknowledged so far. */
    private void expect(SteadyLoad load) {
        expectedOffsets.putAll(committed);
        for (TopicPartition partition : PARTITIONS) {
            Set<ConsumedRecord> records = expectedRecords.computeIfAbsent(partition, key -> new HashSet<>());
            for (PartitionHistory history : load.histories(partition)) {
                history.sent().forEach((sequence, sent) -> {
                    if (sent.outcome() == PartitionHistory.Outcome.ACKNOWLEDGED) {
                        records.add(new ConsumedRecord(sent.offset(), sequence, sent.hash()));
                    }
                });
            }
        }
    }

    private void recover() throws IOException {
        if (scenario != Scenario.RETURN) {
            for (String node : OTHERS) {
                compose.loseVolume(node);
            }
        }
        if (scenario == Scenario.LOST) {
            compose.run("up", "-d");
            eventually()
                    .untilAsserted(() -> assertThat(catchThrowable(() -> varve("cluster", "health")))
                            .hasMessageContaining("varve node recover-quorum"));
        }
        compose.run("stop");
        System.out.println(compose.run(
                "run", "--rm", "-T", "varve-1", "node", "recover-quorum", "--config", "/etc/varve/node.yaml", "-y"));
        if (scenario == Scenario.RETURN) {
            compose.run("up", "-d", "varve-1");
            compose.awaitHealthy("varve-1");
            varve("partition", "recover", "--all", "--accept-data-loss");
        }
        compose.run("up", "-d");
        compose.awaitHealthy(ComposeCluster.NODES.toArray(String[]::new));
        varve("quorum", "add", "2");
        varve("quorum", "add", "3");
        eventually().untilAsserted(() -> varve("cluster", "health"));
    }

    private void check() throws IOException {
        assertThat(varve("user", "list")).contains("alice");
        assertThat(varve("acl", "list")).contains("alice", TOPIC);
        assertThat(varve("topic", "list")).contains(TOPIC).doesNotContain("missed");
        compose.run("kill", "varve-1"); // The two others must have everything, and be a quorum.
        try (VarveClient client = cluster.client();
                Consumer<byte[], byte[]> consumer =
                        client.consumer().group(GROUP).build()) {
            ReadBack.all(client, Set.copyOf(PARTITIONS)).forEach((partition, records) -> {
                Set<ConsumedRecord> missing = new HashSet<>(expectedRecords.get(partition));
                records.forEach(missing::remove);
                assertThat(missing).as("records missing in " + partition).isEmpty();
            });
            Map<TopicPartition, OffsetAndMetadata> offsets = consumer.committed(PARTITIONS);
            expectedOffsets.forEach(
                    (partition, offset) -> assertThat(offsets.get(partition).offset())
                            .as("committed offset of " + partition)
                            .isGreaterThanOrEqualTo(offset));
            assertThat(Records.produce(client, TOPIC, 600)).hasSize(600);
        }
        System.out.printf(
                "%s: all %d acknowledged records and %d committed offsets that node 1 had are there%n",
                scenario, expectedRecords.values().stream().mapToInt(Set::size).sum(), expectedOffsets.size());
    }

    private String varve(String... arguments) throws IOException {
        System.out.println("$ varve " + String.join(" ", arguments));
        String output = compose.varve("varve-1", arguments);
        System.out.print(output);
        return output;
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions();
    }
}
