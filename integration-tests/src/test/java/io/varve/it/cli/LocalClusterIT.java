// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.it.kafka.KafkaStrings;
import io.varve.it.process.Commands;
import io.varve.proto.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes by {@code varve local}, the first of which is killed. */
@Tag("release")
class LocalClusterIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int UNHEALTHY = 10;
    /** Of three nodes, each 100 above the one before. */
    private static final int PORTS = 200 + LocalCluster.PORTS;

    @TempDir
    private Path directory = Path.of("");

    @Test
    void shouldShowThatANodeIsGoneAndBringBackThatNodeOnly() throws IOException {
        Varve varve = Varve.in(directory);
        try {
            String started = startWithTheFirstMqttPortTaken(varve);
            assertKafkaClientsCanStartAtOnce(varve, started);
            varve.ok("topic", "create", "orders", "-p", "3");
            assertThat(json(varve, "broker", "list", "-o", "json").get("nodes")).hasSize(3);
            assertThat(json(varve, "quorum", "status", "-o", "json").get("members"))
                    .hasSize(3);
            assertThat(varve.run("cluster", "health", "--watch=200ms", "--exit-when-healthy")
                            .exitCode())
                    .isZero();
            List<Long> before = pids(varve);

            Commands.run(List.of("kill", "-9", String.valueOf(before.get(0))));

            JsonNode sick = awaitProblem(varve);
            assertThat(sick.findValuesAsText("subject")).contains("broker=1");
            assertThat(json(varve, "partition", "list", "--under-replicated", "-o", "json")
                            .get("partitions"))
                    .hasSize(3);
            assertThat(json(varve, "partition", "list", "--offline", "-o", "json")
                            .get("partitions"))
                    .isEmpty();
            assertThat(varve.run("produce", "orders", "still there").exitCode()).isZero();

            String up = varve.text("local", "up");

            assertThat(up).contains("node 1 is up", "node 2 is already up", "node 3 is already up");
            assertThat(pids(varve).subList(1, 3)).isEqualTo(before.subList(1, 3));
            assertThat(varve.run("cluster", "health", "--watch=200ms", "--exit-when-healthy")
                            .exitCode())
                    .isZero();
            JsonNode state = json(varve, "partition", "state", "orders:0", "-o", "json");
            assertThat(state.get("replicas").findValuesAsText("lagRecords")).containsOnly("0");
            varve.ok("partition", "elect-preferred", "--all");
            assertThat(json(varve, "partition", "list", "--not-preferred", "-o", "json")
                            .get("partitions"))
                    .isEmpty();
        } finally {
            varve.run("local", "down", "--wipe", "-y");
        }
    }

    private static String startWithTheFirstMqttPortTaken(Varve varve) throws IOException {
        int base = Ports.run(PORTS);
        try (ServerSocket taken = new ServerSocket(base + 3, 1, InetAddress.getLoopbackAddress())) {
            Varve.Ended up = varve.run("local", "up", "--port-base", String.valueOf(base));

            assertThat(up.exitCode()).as(up.err()).isZero();
            assertThat(up.err()).contains("node 1 runs without its MQTT listener: port " + taken.getLocalPort());
            assertThat(up.text())
                    .contains(
                            "MQTT clients: mqtt://localhost:%d mqtt://localhost:%d\n".formatted(base + 103, base + 203))
                    .contains("MQTT over WebSocket: ws://localhost:" + (base + 4) + "/mqtt ")
                    .contains("schema.registry.url=http://localhost:%d,http://localhost:%d,"
                            .formatted(base + 5, base + 105));
            return up.text();
        }
    }

    /** The addresses are printed, and a missing topic is created on demand with three replicas. */
    private static void assertKafkaClientsCanStartAtOnce(Varve varve, String started) throws IOException {
        List<String> kafka = json(varve, "local", "status", "-o", "json").findValuesAsText("kafka");
        assertThat(started).contains("bootstrap.servers=" + String.join(",", kafka));
        assertThat(varve.text("local", "status")).contains(kafka);
        try (var producer = KafkaStrings.producer(String.join(",", kafka))) {
            assertThat(producer.partitionsFor("on-demand").get(0).replicas()).hasSize(3);
        }
        varve.ok("topic", "delete", "on-demand", "-y");
    }

    /** The controller takes a moment to notice, all the more on a busy machine. */
    private static JsonNode awaitProblem(Varve varve) throws IOException {
        long until = System.nanoTime() + 30_000_000_000L;
        while (true) {
            Varve.Ended health = varve.run("cluster", "health", "-o", "json");
            if (health.exitCode() == UNHEALTHY) {
                JsonNode told = JSON.readTree(health.out());
                if (!told.has("staleMetadata") && !told.get("fencedNodes").isEmpty()) {
                    return told;
                }
            }
            assertThat(System.nanoTime()).as(health.text() + health.err()).isLessThan(until);
        }
    }

    private static List<Long> pids(Varve varve) throws IOException {
        List<Long> pids = new ArrayList<>();
        json(varve, "local", "status", "-o", "json")
                .get("nodes")
                .forEach(node -> pids.add(node.get("pid").asLong()));
        return pids;
    }

    /** A listing exits with 10 until the answering node has its lease again. */
    private static JsonNode json(Varve varve, String... arguments) throws IOException {
        Varve.Ended ended = await().atMost(Duration.ofMinutes(1))
                .until(() -> varve.run(arguments), run -> run.exitCode() != UNHEALTHY);
        assertThat(ended.exitCode()).as(ended.err()).isZero();
        return JSON.readTree(ended.out());
    }
}
