// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.Acks;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.it.advice.FollowsAdvice;
import io.varve.it.mqtt.Device;
import io.varve.it.process.ClusterDisks;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.LoopDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A topic fills the small disks of three nodes, and an operator follows the advice of {@code varve cluster health}. No node restarts. Only the
 * watermarks differ from the defaults, so a topic's records are all in one segment.
 */
@Timeout(1200)
class FullDiskRemediesIT {
    private static final long MIB = 1 << 20;
    /** Above what the metadata log keeps for itself. */
    private static final long HARD = 300 * MIB;

    private static final int VALUE_BYTES = 128 << 10;
    private static final int RECORDS_PER_MIB = 8;
    private static final Duration RESUMES_WITHIN = Duration.ofSeconds(60);
    private static final List<Integer> LEADER = List.of(1);
    private static final List<Integer> FOLLOWERS = List.of(2, 3);
    private static final List<Integer> ALL = List.of(1, 2, 3);
    private static final String LARGER_DISK = "a larger disk";
    private static final String DELETE = "topic delete %s -y";
    private static final String TRIM = "topic trim %s --before end -y";
    private static final String RETENTION = "topic alter %s -y --set retention.ms=1000";

    /** The configs of a topic, and the remedies that apply to it. */
    enum Kind {
        PLAIN("", TRIM, RETENTION, DELETE, LARGER_DISK),
        COMPACTED(
                "-c cleanup.policy=compact -c min.compaction.lag.ms=1d",
                "topic alter %s --set min.compaction.lag.ms=0",
                RETENTION + " --set cleanup.policy=compact,delete",
                DELETE,
                LARGER_DISK),
        TIERED(
                "-c remote.storage.enable=true",
                "topic alter %s --set local.retention.ms=1000",
                TRIM,
                RETENTION,
                DELETE,
                LARGER_DISK);

        private final String configs;
        private final List<String> remedies;

        Kind(String configs, String... remedies) {
            this.configs = configs;
            this.remedies = List.of(remedies);
        }
    }

    @TempDir
    Path directory;

    private final byte[] value = new byte[VALUE_BYTES];
    private ClusterDisks disks;
    private ClusterProcesses nodes;
    private VarveClient client;
    private int topics;

    @BeforeEach
    void start() throws IOException {
        LoopDisk.assumePossible();
        new Random(1).nextBytes(value);
        Path store = Files.createDirectory(directory.resolve("store"));
        disks = ClusterDisks.create(directory, 3, 768);
        nodes = ClusterProcesses.format(
                directory,
                3,
                (id, files) -> files.dataIn(disks.of(id).directory().resolve("data"))
                        .withMqtt()
                        .with("remote.url", "\"" + store.toUri() + "\"")
                        .with("disk.watermark.soft.bytes", HARD + MIB)
                        .with("disk.watermark.hard.bytes", HARD));
        nodes.startAll();
        client = nodes.client();
        varve("topic create other --assignment 1,2,3");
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
    @FollowsAdvice("DISK_FULL")
    void shouldResumeAfterATrimWhenBothFollowersAreFull() throws IOException {
        fillAndFree(Kind.PLAIN, FOLLOWERS, TRIM);
    }

    /** The property {@code varve.it.remedies} limits the remedies of each kind. */
    @Tag("release")
    @ParameterizedTest
    @EnumSource(Kind.class)
    void shouldResumeAfterEachRemedyWithOneTwoAndThreeFullDisks(Kind kind) throws IOException {
        for (String remedy : kind.remedies.stream()
                .limit(Integer.getInteger("varve.it.remedies", Integer.MAX_VALUE))
                .toList()) {
            for (List<Integer> full : List.of(LEADER, FOLLOWERS, ALL)) {
                fillAndFree(kind, full, remedy);
            }
        }
    }

    @Tag("release")
    @Test
    void shouldServeNewGroupsQueuesAndSubscribersWhileAllDisksAreFull() throws Exception {
        assertThat(Runs.varve(nodes.files(1).bootstrap(), "one\ntwo\n", "produce", "other")
                        .exitCode())
                .isZero();
        try (Device sensor = Device.connect(Device.at(nodes.files(1).mqttPort(), "sensor"))) {
            sensor.publish(Device.message("room/1", "21").retain(true));
        }
        fillUp(ALL);
        assertThat(acknowledges("other")).isFalse();

        assertThat(varve("consume other --group readers -n 2")).contains("one", "two");
        assertThat(varve("group lag readers -o json")).contains("\"committed\": \"2\"", "\"lag\": \"0\"");
        varve("queue create workers other");
        assertThat(varve("consume other --queue workers -n 2")).contains("one", "two", "2 accepted");
        try (Device display = Device.connect(Device.at(nodes.files(2).mqttPort(), "display"))) {
            display.subscribe("room/#");
            assertThat(Device.text(display.receive())).contains("21");
        }
        assertThat(nodes.errorLines()).isEmpty();
    }

    @Tag("release")
    @Test
    void shouldResumeAfterATrimWhenAnotherProgramHasTakenTheLastByte() throws IOException {
        varve("topic create large --assignment 1,2,3");
        write("large", Acks.ALL, 380);
        for (int node : ALL) {
            disks.of(node).fillCompletely();
        }
        fillUp(ALL);

        varve(TRIM.formatted("large"));

        await().atMost(RESUMES_WITHIN).until(() -> acknowledges("large") && acknowledges("other"));
    }

    @Tag("release")
    @Test
    void shouldResumeWithALowerMinIsrWhenUncommittedRecordsDoNotFitOnTheFollowers() throws IOException {
        varve("topic create t --assignment 1,2,3");
        fill("t", FOLLOWERS);
        write("t", Acks.LEADER, 100);

        varve("topic alter t --set min.insync.replicas=1");
        await().atMost(RESUMES_WITHIN).until(() -> acknowledges("t"));
        varve(TRIM.formatted("t"));
        varve("topic alter t --set min.insync.replicas=3");

        await().atMost(RESUMES_WITHIN).until(() -> acknowledges("t"));
    }

    private void fillAndFree(Kind kind, List<Integer> full, String remedy) throws IOException {
        String topic = "t" + ++topics;
        varve(("topic create " + topic + " --assignment 1,2,3 " + kind.configs).strip());
        fill(topic, full);
        if (full.equals(LEADER)) { // H17
            await().atMost(RESUMES_WITHIN).until(() -> acknowledges(topic));
        } else {
            await().atMost(RESUMES_WITHIN).until(() -> !acknowledges(topic));
        }

        assertThat(new ClusterView(client, topic)
                        .awaitProblem("DISK_FULL", "broker=" + full.get(0))
                        .nextStep())
                .contains(
                        "trim or delete topics",
                        "lower their retention",
                        "local.retention.ms",
                        "compact,delete",
                        LARGER_DISK);
        long began = System.nanoTime();
        if (remedy.equals(LARGER_DISK)) {
            enlarge(full);
        } else {
            varve(remedy.formatted(topic));
        }
        await().atMost(RESUMES_WITHIN)
                .until(() -> acknowledges("other") && (remedy.equals(DELETE) || acknowledges(topic)));
        long resumed = System.nanoTime();
        await().atMost(RESUMES_WITHIN)
                .untilAsserted(() -> assertThat(fullNodes()).isEmpty());
        System.out.printf(
                "%s topic, full disks %s, %s: acks=all after %.1f s, and no full disk after %.1f s%n",
                kind, full, remedy.formatted(topic), (resumed - began) / 1e9, (System.nanoTime() - began) / 1e9);

        if (!remedy.equals(LARGER_DISK)) {
            enlarge(full);
        }
        if (!remedy.equals(DELETE)) {
            varve(DELETE.formatted(topic));
        }
        assertThat(nodes.errorLines()).isEmpty();
    }

    /** Writes enough to outweigh the eighth that a full node waits for, and then runs into the watermark with batches in flight. */
    private void fill(String topic, List<Integer> full) throws IOException {
        write(topic, Acks.ALL, 48);
        await().atMost(RESUMES_WITHIN)
                .until(() ->
                        Runs.varve(nodes.files(1).bootstrap(), "", "why", topic).exitCode() == 0);
        for (int node : full) {
            disks.of(node).fillUpTo(HARD + 2 * MIB);
        }
        try (Producer<byte[], byte[]> producer =
                client.producer().deliveryTimeout(Duration.ofSeconds(3)).build()) {
            await().atMost(RESUMES_WITHIN).pollInterval(Duration.ofMillis(50)).until(() -> {
                send(producer, topic, 1).forEach(sent -> sent.exceptionally(refused -> null));
                return fullNodes().stream().anyMatch(full::contains);
            });
        }
        fillUp(full);
    }

    private void write(String topic, Acks acks, int mib) {
        try (Producer<byte[], byte[]> producer = client.producer().acks(acks).build()) {
            send(producer, topic, mib).forEach(CompletableFuture::join);
        }
    }

    private List<CompletableFuture<?>> send(Producer<byte[], byte[]> producer, String topic, int mib) {
        List<CompletableFuture<?>> sent = new ArrayList<>();
        for (int i = 0; i < mib * RECORDS_PER_MIB; i++) {
            sent.add(producer.send(ProducerRecord.of(topic, new byte[] {(byte) (i % 8)}, value)));
        }
        return sent;
    }

    /** Takes the last MiB of the nodes that stopped just above their watermark. */
    private void fillUp(List<Integer> full) throws IOException {
        for (int node : full) {
            if (disks.of(node).freeBytes() > HARD - MIB) {
                disks.of(node).fillUpTo(HARD - 2 * MIB);
            }
        }
        await().atMost(RESUMES_WITHIN)
                .untilAsserted(() -> assertThat(fullNodes()).isEqualTo(full));
    }

    private void enlarge(List<Integer> full) throws IOException {
        for (int node : full) {
            disks.of(node).giveBack();
        }
    }

    private List<Integer> fullNodes() {
        return client.admin().cluster().describeHealth().join().problems().stream()
                .filter(problem -> problem.reason().equals("DISK_FULL"))
                .map(problem -> Integer.valueOf(problem.subject().replace("broker=", "")))
                .sorted()
                .toList();
    }

    private boolean acknowledges(String topic) {
        try (Producer<byte[], byte[]> producer =
                client.producer().deliveryTimeout(Duration.ofSeconds(2)).build()) {
            producer.sendSync(ProducerRecord.of(topic, new byte[1], new byte[1]));
            return true;
        } catch (VarveException refused) {
            return false;
        }
    }

    private String varve(String command) {
        var output = Runs.varve(nodes.files(1).bootstrap(), "", command.split(" "));
        assertThat(output.exitCode()).as("%s: %s", command, output.text()).isZero();
        return output.text();
    }
}
