// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.it.cluster.Runs.Output;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Commands;
import io.varve.it.process.LoopDisk;
import io.varve.it.process.NodeFiles;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Causes one fault after the other on three real nodes. For each, it prints what {@code cluster health} and {@code why} say, checks that
 * and their exit codes, follows the hint, and checks that the cluster is healthy again. {@code dev/failover-run fault-table}
 * starts it.
 */
public final class FaultTableRun {

    private static final Duration LIMIT = Duration.ofSeconds(120);
    private static final long MIB = 1 << 20;
    private static final long HARD_WATERMARK = 300 * MIB;
    private static final int UNHEALTHY = 10;
    private static final List<String> RECORDS = List.of("one", "two", "three");

    private final ClusterProcesses nodes;
    private final LoopbackNetwork network;
    private final LoopDisk thirdDisk;
    private final int kafkaPort;

    private interface Action {
        void run() throws IOException;
    }

    /**
     * @param says what health and {@code why NODE} must both print; the last entry is the hint that {@code follow} carries out
     * @param partitionSays what {@code why orders/0} must print; null if the partition is not affected
     */
    private record Row(
            String fault,
            Action cause,
            int node,
            List<String> says,
            @Nullable String partitionSays,
            Action follow) {}

    private FaultTableRun(ClusterProcesses nodes, LoopbackNetwork network, LoopDisk thirdDisk, int kafkaPort) {
        this.nodes = nodes;
        this.network = network;
        this.thirdDisk = thirdDisk;
        this.kafkaPort = kafkaPort;
    }

    /** @param faults the rows to run, or {@code all} */
    public static void main(String[] faults) throws IOException {
        Path directory = Files.createTempDirectory("varve-fault-table");
        int kafkaPort = Ports.run(1);
        boolean well = false;
        try (LoopDisk disk = LoopDisk.create(directory, 768);
                ClusterProcesses nodes =
                        ClusterProcesses.format(directory, 3, (id, files) -> adjust(id, files, disk, kafkaPort));
                LoopbackNetwork network = LoopbackNetwork.between(nodes)) {
            well = new FaultTableRun(nodes, network, disk, kafkaPort).run(List.of(faults));
        } catch (IOException | RuntimeException e) {
            e.printStackTrace();
        }
        Runs.exit(directory, well);
    }

    private static NodeFiles adjust(int id, NodeFiles files, LoopDisk disk, int kafkaPort) {
        NodeFiles limited = files.with("disk.watermark.soft.bytes", HARD_WATERMARK + MIB)
                .with("disk.watermark.hard.bytes", HARD_WATERMARK);
        return switch (id) {
            case 1 -> limited.withKafka(kafkaPort);
            case 3 -> limited.dataIn(disk.directory().resolve("data"));
            default -> limited;
        };
    }

    private List<Row> rows() {
        String down = "node 3 is unavailable";
        return List.of(
                new Row(
                        "dead",
                        () -> kill(3),
                        3,
                        List.of("BROKER_DOWN", "connection refused", "start node 3"),
                        down,
                        () -> start(3)),
                new Row(
                        "frozen",
                        () -> nodes.freeze(3),
                        3,
                        List.of("BROKER_DOWN", "no response", "resume it"),
                        down,
                        () -> nodes.thaw(3)),
                new Row(
                        "cut-off",
                        () -> network.cutOff(3),
                        3,
                        List.of("BROKER_DOWN", "restore its network"),
                        down,
                        this::reconnect),
                new Row(
                        "unresolvable",
                        this::loseName,
                        3,
                        List.of("unknown host", "make the host name of node 3 resolve"),
                        "unknown host",
                        network::restoreNames),
                new Row(
                        "disk-full",
                        this::fillDisk,
                        3,
                        List.of("DISK_FULL", "give the node a larger disk"),
                        "the disk of node 3 is full",
                        thirdDisk::giveBack),
                new Row(
                        "disk-lost",
                        () -> loseDisks(2),
                        2,
                        List.of("DISK_LOST", "`varve quorum replace 2`"),
                        null,
                        () -> succeed("quorum", "replace", "2", "-y")),
                new Row(
                        "no-quorum",
                        () -> kill(2, 3),
                        2,
                        List.of("QUORUM_UNAVAILABLE", " s old", "start nodes 2, 3"),
                        "stale metadata",
                        this::readAndRestart),
                new Row(
                        "two-disks-lost",
                        () -> loseDisks(2, 3),
                        2,
                        List.of(
                                "voter 2 has lost its disk",
                                "voter 3 has lost its disk",
                                "`varve node recover-quorum` on node 1"),
                        "stale metadata",
                        this::recoverQuorum));
    }

    private boolean run(List<String> faults) throws IOException {
        List<String> known = rows().stream().map(Row::fault).toList();
        if (!faults.equals(List.of("all")) && !known.containsAll(faults)) {
            System.err.println("error: the faults must be all or some of " + known + ", not " + faults);
            return false;
        }
        nodes.startAll();
        succeed("topic", "create", "orders", "--assignment", "1,2,3");
        produce(String.join("\n", RECORDS));
        StringBuilder table = new StringBuilder("%-15s %-7s %-9s %-13s %s%n"
                .formatted("FAULT", "HEALTH", "WHY NODE", "WHY orders/0", "HINT THAT ENDED IT"));
        boolean well = true;
        for (Row row : rows()) {
            if (well && (faults.contains("all") || faults.contains(row.fault()))) {
                try {
                    table.append(check(row));
                } catch (AssertionError | ConditionTimeoutException e) {
                    table.append("%-15s WRONG: %s%n".formatted(row.fault(), e.getMessage()));
                    well = false;
                }
            }
        }
        System.out.print("\n" + table);
        return well;
    }

    private String check(Row row) throws IOException {
        awaitHealthy();
        await().atMost(LIMIT).until(() -> {
            varve("partition", "transfer-leader", "orders:0", "--to", "1");
            return varve("why", "orders/0").text().contains("led by node 1");
        });
        System.out.println("\n==== " + row.fault());
        row.cause().run();
        int health = expect(UNHEALTHY, row.says(), "cluster", "health");
        int node = expect(UNHEALTHY, row.says(), "why", Integer.toString(row.node()));
        String partitionSays = row.partitionSays();
        int partition = partitionSays == null
                ? expect(0, List.of(), "why", "orders/0")
                : expect(UNHEALTHY, List.of(partitionSays), "why", "orders/0");
        row.follow().run();
        awaitHealthy();
        expect(0, RECORDS, "consume", "orders");
        return "%-15s %-7d %-9d %-13d %s%n"
                .formatted(
                        row.fault(),
                        health,
                        node,
                        partition,
                        row.says().get(row.says().size() - 1));
    }

    private void kill(int... ids) throws IOException {
        for (int id : ids) {
            nodes.kill(id);
            network.refuse(id);
        }
    }

    private void start(int... ids) throws IOException {
        for (int id : ids) {
            network.open(id);
            nodes.launch(id);
        }
    }

    /** The node that is cut off must not claim that the others are well, nor that it is. */
    private void reconnect() {
        expect(
                UNHEALTHY,
                List.of("STALE", "restore the network to node 3"),
                "cluster",
                "health",
                "-b",
                nodes.files(3).bootstrap());
        network.reconnect();
    }

    /** The restart stands for the connections that a container loses with its network. */
    private void loseName() throws IOException {
        nodes.kill(3);
        network.removeName(3);
        nodes.launch(3);
    }

    private void fillDisk() throws IOException {
        thirdDisk.fillUpTo(HARD_WATERMARK - 16 * MIB);
        await().atMost(LIMIT).until(() -> varve("cluster", "health").text().contains("DISK_FULL"));
        produce("a record that node 3 cannot take");
    }

    private void loseDisks(int... ids) throws IOException {
        kill(ids);
        for (int id : ids) {
            nodes.replaceDisk(id);
        }
        start(ids);
    }

    /** Without a quorum, the other views warn too, and the surviving leader serves its committed records over both protocols. */
    private void readAndRestart() throws IOException {
        expect(UNHEALTHY, List.of("unreachable", "start nodes 2, 3"), "broker", "list");
        expect(UNHEALTHY, List.of("METADATA_STALE", " s old"), "partition", "state", "orders:0");
        expect(UNHEALTHY, List.of(" s old"), "partition", "list", "--offline");
        expect(0, RECORDS, "consume", "orders");
        Map<String, Object> settings =
                Map.of("bootstrap.servers", "127.0.0.1:" + kafkaPort, "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("orders", 0)));
            List<String> read = new ArrayList<>();
            await().atMost(LIMIT).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> read.add(record.value()));
                return read.containsAll(RECORDS);
            });
            System.out.println("Kafka's consumer read " + read);
        }
        start(2, 3);
    }

    /** The steps of docs/operations/recovery.md. */
    private void recoverQuorum() throws IOException {
        assertThat(varve("cluster", "health").text()).doesNotContain("quorum replace");
        kill(1, 2, 3);
        String config = nodes.files(1).workDirectory().resolve("node.yaml").toString();
        System.out.print(Commands.run(
                List.of(Commands.JAVA, "io.varve.node.NodeMain", "recover-quorum", "--config", config, "--yes"),
                Map.of("CLASSPATH", System.getProperty("java.class.path"))));
        start(1, 2, 3);
        nodes.awaitReady();
    }

    private void awaitHealthy() {
        await().atMost(LIMIT).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
            Output health = varve("cluster", "health");
            assertThat(health.exitCode()).as(health.text()).isZero();
        });
    }

    /** Repeats a command until it has this result, and prints it. */
    private int expect(int exitCode, List<String> says, String... command) {
        await().atMost(LIMIT)
                .pollInterval(Duration.ofSeconds(1))
                .pollInSameThread()
                .untilAsserted(() -> {
                    Output output = varve(command);
                    says.forEach(words -> assertThat(output.text()).contains(words));
                    assertThat(output.exitCode()).as(output.text()).isEqualTo(exitCode);
                    assertThat(output.text()).doesNotContain("by itself");
                    System.out.printf(
                            "$ varve %s   (exit code %d)%n%s%n", String.join(" ", command), exitCode, output.text());
                });
        return exitCode;
    }

    private void succeed(String... command) {
        Output output = varve(command);
        assertThat(output.exitCode()).as(output.text()).isZero();
    }

    private void produce(String lines) {
        Output output = varveWith(lines + "\n", "produce", "orders");
        assertThat(output.exitCode()).as(output.text()).isZero();
    }

    private Output varve(String... command) {
        return varveWith("", command);
    }

    /** Runs the command line in this process, against node 1. */
    private Output varveWith(String input, String... command) {
        return Runs.varve(nodes.files(1).bootstrap(), input, command);
    }
}
