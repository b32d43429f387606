// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.ClusterHealth;
import io.varve.client.Consumer;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.advice.FollowsAdvice;
import io.varve.it.process.ClusterDisks;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.LoopDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Another program fills the disks of voters to the last byte. The records and the metadata log share each disk. */
@Timeout(420)
class FullVoterDisksIT {
    private static final String CANNOT_WRITE = "VOTER_CANNOT_WRITE";
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final List<TopicPartition> PARTITIONS =
            IntStream.range(0, 3).mapToObj(p -> TopicPartition.of("orders", p)).toList();

    @TempDir
    Path directory;

    private ClusterDisks disks;
    private ClusterProcesses nodes;
    private VarveClient client;
    private ClusterView view;
    private int changes;

    @BeforeEach
    void start() throws IOException {
        LoopDisk.assumePossible();
        disks = ClusterDisks.create(directory, 3, 512);
        nodes = ClusterProcesses.format(
                directory,
                3,
                (id, files) -> files.dataIn(disks.of(id).directory().resolve("data"))
                        .with("session.timeout.ms", 9000) // Only the full disks may cause an election.
                        .with("disk.watermark.soft.bytes", 65 << 20)
                        .with("disk.watermark.hard.bytes", 64 << 20));
        nodes.startAll();
        client = nodes.client();
        view = new ClusterView(client, "orders");
        view.awaitAlive(3);
        client.admin().createTopic(NewTopic.of("orders", 3, 3)).join();
        produce();
        view.awaitInSync();
    }

    @AfterEach
    void stop() throws IOException {
        if (client != null) {
            client.close();
        }
        if (nodes != null) {
            nodes.close();
        }
        if (disks != null) {
            disks.close();
        }
    }

    @Test
    @Tag("release")
    void shouldKeepTheQuorumWhenTwoFullVotersMustElectALeader() throws IOException {
        int controller = view.controllerId();
        List<Integer> others =
                nodes.ids().stream().filter(id -> id != controller).toList();
        fill(others);

        nodes.stop(controller);
        // Once one of them has stopped, the other finds no majority for an election, and need not write.
        await().atMost(LIMIT).until(() -> nodes.errorLines().stream().anyMatch(line -> line.contains("No space left")));

        for (int id : others) {
            nodes.kill(id);
            assertThat(termFile(id)).content().contains("term=");
            disks.of(id).giveBack();
        }
        nodes.startAll();
        view.awaitHealthy();
        assertReadable(1);
    }

    @Test
    @FollowsAdvice("VOTER_CANNOT_WRITE")
    void shouldServeRecordsWhileNoVoterCanWriteAndVoteAgainWithoutARestart() throws IOException {
        fill(nodes.ids());

        // The open segment of the metadata log has room for about 860 changes.
        await().atMost(LIMIT.multipliedBy(2))
                .until(() -> !changeConfig(50) && stoppedVoters().size() >= 2);

        assertThat(nodes.ids()).allMatch(nodes::isAlive, "is running");
        int first = stoppedVoters().get(0);
        assertThat(view.awaitProblem(CANNOT_WRITE, "broker=" + first).message())
                .contains("node " + first, disks.of(first).directory().toString());
        view.awaitProblem("QUORUM_UNAVAILABLE", "");
        assertReadable(1);

        disks.of(first).giveBack(); // This voter waits for the others, and must go on serving.
        await().atMost(LIMIT).until(() -> !stoppedVoters().contains(first));
        assertReadable(1);

        for (int id : nodes.ids()) {
            if (id != first) {
                disks.of(id).giveBack();
            }
        }
        view.awaitHealthy();
        await().atMost(LIMIT).until(() -> changeConfig(1));
        produce();
        assertReadable(2);
    }

    @Test
    @Tag("release")
    void shouldStartANodeWithoutItsVoteUntilItsDiskHasRoom() throws IOException {
        nodes.stop(2);
        disks.of(2).fillUpTo(8 << 20);

        nodes.startAll();

        assertThat(view.awaitProblem(CANNOT_WRITE, "broker=2").message()).contains("16 MiB");
        assertThat(problems()).noneMatch(problem -> problem.reason().equals("VOTER_UNREACHABLE"));
        disks.of(2).giveBack();
        view.awaitHealthy();
    }

    /** A node would give up its ballast file, and a program that keeps writing would take that space too. */
    private void fill(Collection<Integer> ids) throws IOException {
        for (int id : ids) {
            Files.delete(disks.of(id).directory().resolve("data/.ballast"));
            Files.deleteIfExists(disks.of(id).directory().resolve("data/.snapshots.ballast"));
            disks.of(id).fillCompletely();
        }
    }

    /** Returns whether the quorum has committed all changes. */
    private boolean changeConfig(int times) {
        return CompletableFuture.allOf(IntStream.range(0, times)
                        .mapToObj(i -> Map.of("scrub.bytes.per.second", Integer.toString((1 << 22) + changes++)))
                        .map(change -> client.admin().configs().alterClusterConfigs(change, Set.of()))
                        .toArray(CompletableFuture[]::new))
                .orTimeout(10, TimeUnit.SECONDS)
                .handle((done, failure) -> failure == null)
                .join();
    }

    private List<ClusterHealth.Problem> problems() {
        return client.admin().cluster().describeHealth().join().problems();
    }

    private List<Integer> stoppedVoters() {
        return problems().stream()
                .filter(problem -> problem.reason().equals(CANNOT_WRITE))
                .map(problem -> Integer.valueOf(problem.subject().replace("broker=", "")))
                .toList();
    }

    private Path termFile(int id) throws IOException {
        try (var groups = Files.list(disks.of(id).directory().resolve("data/raft"))) {
            return groups.map(group -> group.resolve("current/raft-meta"))
                    .filter(Files::exists)
                    .findFirst()
                    .orElseThrow();
        }
    }

    private void produce() {
        try (Producer<byte[], byte[]> producer = client.producer().build()) {
            for (TopicPartition partition : PARTITIONS) {
                producer.sendSync(ProducerRecord.<byte[], byte[]>of(partition.topic(), new byte[100])
                        .partition(partition.partition()));
            }
        }
    }

    /** Uses a new client, which knows no leader yet. */
    private void assertReadable(int recordsOfEachPartition) {
        try (VarveClient reader = nodes.client();
                Consumer<byte[], byte[]> consumer = reader.consumer().build()) {
            consumer.assign(PARTITIONS);
            consumer.seekToBeginning(PARTITIONS);
            List<Long> offsets = new ArrayList<>();
            await().atMost(LIMIT).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> offsets.add(record.offset()));
                return offsets.size() == recordsOfEachPartition * PARTITIONS.size();
            });
        }
    }
}
