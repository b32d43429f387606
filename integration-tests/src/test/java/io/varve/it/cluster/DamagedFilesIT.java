// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.TopicPartition;
import io.varve.it.history.ConsumedRecord;
import io.varve.it.load.ReadBack;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Pauses;
import io.varve.it.process.Pauses.Condition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * One bit of one file of one node is flipped, under load, for every kind of file: it is found, made good, and told to nobody, and the other nodes' files
 * are left alone.
 */
@Timeout(value = 300)
@Tag("release")
class DamagedFilesIT {
    private static final long SEED = Long.getLong("varve.it.seed", System.nanoTime());
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, 600, 300);
    private static final int NODES = 3;
    private static final Duration DEADLINE = Duration.ofSeconds(40);
    private static final Map<String, Object> QUICK = Map.of(
            "topic.default.segment.bytes", 65_536,
            "retention.check.interval.ms", 500,
            "scrub.interval.ms", 100,
            "scrub.bytes.per.second", 256 << 20);

    @TempDir
    Path directory;

    private LoadedCluster cluster;

    private final Map<String, Long> repairedMillis = new LinkedHashMap<>();

    private void start(Map<String, Object> settings) throws IOException {
        ClusterProcesses nodes = ClusterProcesses.format(directory, NODES, (id, files) -> files.with(settings));
        cluster = LoadedCluster.start(nodes, LOAD, SEED);
        for (TopicPartition partition : cluster.load().partitions()) {
            awaitTrue(
                    "two segments of " + partition,
                    () -> files(1, partition, ".log").size() > 1);
        }
    }

    @AfterEach
    void close() {
        System.out.printf("seed %d, ms until it was made good: %s%n", SEED, repairedMillis);
        cluster.close();
    }

    @Test
    void shouldRepairWhatRotsWhileNodesRun() throws IOException {
        start(QUICK);
        TopicPartition first = cluster.load().partitions().get(0);
        int leader = leader(first);
        rotSegment("segment of a follower", leader % 3 + 1, first);
        TopicPartition second = cluster.load().partitions().get(1);
        rotSegment("segment of the leader", leader(second), second);
        TopicPartition third = cluster.load().partitions().get(2);
        for (String kind : List.of(".index", ".timeindex")) {
            awaitTrue(kind, () -> files(2, third, kind).size() > 1);
            Path index = files(2, third, kind).get(0);
            byte[] intact = Files.readAllBytes(index);
            flip(index, intact.length / 2);
            made(kind, () -> Arrays.equals(Files.readAllBytes(index), intact));
        }
        awaitTrue("a producer snapshot", () -> !files(2, third, ".producers").isEmpty());
        Path snapshot = files(2, third, ".producers").get(0);
        byte[] rotten = flip(snapshot, 20);
        made(".producers", () -> {
            try {
                return !Arrays.equals(Files.readAllBytes(snapshot), rotten);
            } catch (NoSuchFileException deleted) {
                return true;
            }
        });
        for (String name : List.of("catalogue", "epochs", "checkpoints", "meta.properties")) {
            Path file = cluster.nodes().files(3).dataDirectory().resolve(name);
            byte[] flipped = flip(file, 40);
            made(name, () -> !Arrays.equals(Files.readAllBytes(file), flipped));
        }
        assertPromisesKept();
    }

    @Test
    void shouldRepairWhatRottedWhileNodeWasDown() throws IOException {
        start(QUICK);
        int node = 2;
        TopicPartition first = cluster.load().partitions().get(0);
        TopicPartition second = cluster.load().partitions().get(1);
        TopicPartition third = cluster.load().partitions().get(2);
        awaitTrue("a producer snapshot", () -> !files(node, third, ".producers").isEmpty());
        assertThat(cluster.nodes().stop(node)).isZero();
        Condition firstRepaired = damage(files(node, first, ".log").get(0), 200);
        restartAndRepair(
                node,
                List.of(
                        files(node, third, ".index").get(0),
                        files(node, third, ".producers").get(0),
                        shared(node, "catalogue"),
                        shared(node, "checkpoints")));
        made("first .log", firstRepaired);
        cluster.view().awaitInSync();
        assertThat(cluster.nodes().stop(node)).isZero();
        List<Path> segments = files(node, second, ".log");
        Condition lastRepaired = damage(segments.get(segments.size() - 1), 200);
        restartAndRepair(node, List.of(files(node, third, ".timeindex").get(0), shared(node, "epochs")));
        made("last .log", lastRepaired);
        cluster.view().awaitInSync();
        assertThat(cluster.nodes().stop(node)).isZero();
        Path meta = cluster.nodes().files(node).dataDirectory().resolve("meta.properties");
        byte[] intact = Files.readAllBytes(meta);
        flip(meta, 40);
        cluster.nodes().launch(node);
        Path said = cluster.nodes().files(node).workDirectory().resolve("node.log");
        awaitTrue(
                "a node that refuses its directory",
                () -> Files.readString(said).contains("meta.properties is damaged"));
        Files.write(meta, intact);
        cluster.nodes().kill(node);
        cluster.nodes().launch(node);
        cluster.nodes().awaitReady();
        assertPromisesKept();
    }

    private Path shared(int node, String name) {
        return cluster.nodes().files(node).dataDirectory().resolve(name);
    }

    /** Flips a bit of each file, which can be made good without another node, and awaits that. */
    private void restartAndRepair(int node, List<Path> files) throws IOException {
        Map<Path, byte[]> flipped = new LinkedHashMap<>();
        for (Path file : files) {
            flipped.put(file, flip(file, 20));
        }
        cluster.nodes().launch(node);
        cluster.nodes().awaitReady();
        for (Path file : files) {
            String name = String.valueOf(file.getFileName());
            made(
                    name.substring(name.indexOf('.') + 1),
                    () -> !Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), flipped.get(file)));
        }
    }

    @Test
    void shouldServeOtherCopyWhenReaderMeetsRot() throws IOException {
        start(Map.of("topic.default.segment.bytes", 65_536, "scrub.bytes.per.second", 0, "tail.cache.bytes", 0));
        TopicPartition partition = cluster.load().partitions().get(0);
        Condition repaired = damage(files(leader(partition), partition, ".log").get(0), 5000);
        Map<TopicPartition, List<ConsumedRecord>> read = ReadBack.all(cluster.client(), Set.of(partition));
        assertThat(read.get(partition)).isNotEmpty();
        made("met by a reader", repaired);
        cluster.view().awaitInSync();
        assertPromisesKept();
    }

    private void rotSegment(String what, int node, TopicPartition partition) throws IOException {
        made(what, damage(files(node, partition, ".log").get(0), 3000));
        cluster.view().awaitInSync();
    }

    private void assertPromisesKept() throws IOException {
        cluster.judge().assertPromisesKept(SEED);
        for (int node : cluster.nodes().ids()) {
            assertThat(shared(node, "logs"))
                    .as("a repair patches a log, and sets none aside")
                    .isDirectoryNotContaining("glob:**.damaged");
        }
    }

    private int leader(TopicPartition partition) {
        return cluster.view().leaders().getOrDefault(partition, 0);
    }

    /** Flips a bit of a segment, and returns the condition that the segment has its original bytes up to there again. */
    private static Condition damage(Path segment, int position) throws IOException {
        byte[] intact = Arrays.copyOf(Files.readAllBytes(segment), position + 1);
        flip(segment, position);
        return () -> Arrays.equals(Arrays.copyOf(Files.readAllBytes(segment), position + 1), intact);
    }

    private List<Path> files(int node, TopicPartition partition, String suffix) throws IOException {
        try (Stream<Path> all = Files.list(cluster.log(node, partition))) {
            return all.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    /** Returns what the file holds then. */
    private static byte[] flip(Path file, int position) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[position] ^= 4;
        Files.write(file, bytes, StandardOpenOption.WRITE);
        return bytes;
    }

    private void made(String what, Condition condition) throws IOException {
        long begin = System.nanoTime();
        awaitTrue(what, condition);
        repairedMillis.put(what, (System.nanoTime() - begin) / 1_000_000);
    }

    private void awaitTrue(String what, Condition condition) throws IOException {
        if (!Pauses.until(DEADLINE, Duration.ofMillis(50), condition)) {
            throw new AssertionError("not within " + DEADLINE + ": " + what + "; "
                    + cluster.view().describe()
                    + String.join("\n", cluster.nodes().errorLines()));
        }
    }
}
