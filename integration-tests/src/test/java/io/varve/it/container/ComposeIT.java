// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import io.varve.client.NewTopic;
import io.varve.client.VarveClient;
import io.varve.it.RestSchemas;
import io.varve.it.kafka.KafkaStrings;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * What the compose tour of the documentation promises. In order: the last test leaves the cluster with a vote less, for
 * ever.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@EnabledIf(value = "io.varve.it.container.ContainerEngine#isThere", disabledReason = ContainerEngine.MISSING)
@Timeout(value = 12, unit = TimeUnit.MINUTES)
@Tag("release")
class ComposeIT {
    private static final int PARTITIONS = 6;

    @RegisterExtension
    static final ComposeCluster CLUSTER = new ComposeCluster();

    @Test
    @Order(1)
    void shouldProduceAndConsumeFromTheHost() {
        try (VarveClient client = CLUSTER.client()) {
            client.admin().createTopic(NewTopic.of("host", PARTITIONS, 3)).join();

            List<String> acknowledged = Records.produce(client, "host", 600);

            assertThat(Records.read(client, "host")).containsExactlyInAnyOrderElementsOf(acknowledged);
        }
    }

    @Test
    @Order(2)
    void shouldComeBackAfterARestartOfTheHostUnlessItWasStopped() throws IOException {
        for (String node : ComposeCluster.NODES) {
            assertThat(CLUSTER.project().restartPolicy(node)).isEqualTo("unless-stopped");
        }
    }

    @Test
    @Order(2)
    void shouldProduceAndConsumeInsideOfContainers() throws IOException {
        ComposeProject compose = CLUSTER.project();
        compose.varve("varve-1", "topic", "create", "inside", "-p", "3");
        compose.varve("varve-1", "produce", "inside", "-k", "k", "from one");
        compose.varve("varve-2", "produce", "inside", "-k", "k", "from two");

        assertThat(compose.varve("varve-3", "consume", "inside").lines()).containsExactly("from one", "from two");
    }

    @Test
    @Order(2)
    void shouldOpenTheConsoleAtThePublishedPortForItsOwnPageOnly() throws IOException {
        String host = "localhost:" + CLUSTER.httpPort(2);

        assertThat(console("Host: " + host, "Origin: http://" + host)).contains(" 200 ", "<html");
        assertThat(console("Host: other.example")).contains(" 403 ", "Host");
        assertThat(console("Host: " + host, "Origin: http://other.example")).contains(" 403 ", "Origin");
    }

    @Test
    @Order(2)
    void shouldCreateATopicWhenAKafkaProducerAsksForIt() throws Exception {
        assertThat(KafkaStrings.send("localhost:" + CLUSTER.kafkaPort(1), "on-demand", "hello"))
                .isZero();
    }

    /** Compose keeps an image that it has, and a node refuses to start with a setting that it does not know. */
    @Test
    @Order(2)
    void shouldGiveOnlySettingsThatTheImageOfThePreviousReleaseKnows() throws IOException {
        assertThat(Pattern.compile("VARVE_NODE_(\\w+):")
                        .matcher(CLUSTER.project().run("--profile", "four", "config"))
                        .results()
                        .map(match -> match.group(1))
                        .distinct())
                .containsExactlyInAnyOrder(
                        ("CLUSTER_ID QUORUM_VOTERS SECURITY PEER_BIND RAFT_BIND LOG_LEVEL NODE_ID PEER_ADVERTISED LISTENERS"
                                        + " AUTO_CREATE_TOPICS_ENABLE CONSOLE_ACTIONS CONSOLE_CLIENTS MIRROR_ALLOW_BOOTSTRAP")
                                .split(" "));
    }

    @Test
    @Order(3)
    void shouldKeepRecordsWhenAllContainersAreReplaced() throws IOException {
        ComposeProject compose = CLUSTER.project();
        List<String> acknowledged;
        try (VarveClient client = CLUSTER.client()) {
            client.admin().createTopic(NewTopic.of("kept", PARTITIONS, 3)).join();
            acknowledged = new ArrayList<>(Records.produce(client, "kept", 600));
        }

        compose.run("down");
        compose.run("up", "-d");
        compose.awaitHealthy(ComposeCluster.NODES.toArray(String[]::new));
        assertThat(compose.logs("varve-1")).doesNotContain("formatted");

        try (VarveClient client = CLUSTER.client()) {
            acknowledged.addAll(Records.produce(client, "kept", 60));
            assertThat(Records.read(client, "kept")).containsExactlyInAnyOrderElementsOf(acknowledged);
        }
    }

    @Test
    @Order(4)
    void shouldStopCleanlyWithinTheGrace() throws IOException {
        ComposeProject compose = CLUSTER.project();

        compose.run("stop", "varve-3");

        assertThat(compose.exitCode("varve-3"))
                .as(() -> compose.logs("varve-3"))
                .isZero();
        compose.run("start", "varve-3");
        compose.awaitHealthy("varve-3");
    }

    @Test
    @Order(5)
    void shouldTakeInAFourthNodeAndServeMqttSchemasAndHttpWithTheOverrideFiles(@TempDir Path directory)
            throws IOException {
        ComposeProject compose = CLUSTER.project();

        compose.run(
                "-f",
                ComposeProject.SOURCES.resolve("docker-compose.schemas.yml").toString(),
                "-f",
                ComposeProject.SOURCES.resolve("docker-compose.mqtt.yml").toString(),
                "-f",
                ComposeProject.SOURCES.resolve("docker-compose.http.yml").toString(),
                "up",
                "-d",
                "varve-4");
        compose.awaitHealthy("varve-4");

        try (VarveClient client = CLUSTER.client()) {
            client.admin()
                    .createTopic(NewTopic.assigned("fourth", List.of(List.of(4, 1, 2), List.of(2, 4, 3))))
                    .join();
            List<String> acknowledged = Records.produce(client, "fourth", 200);
            assertThat(Records.read(client, "fourth")).containsExactlyInAnyOrderElementsOf(acknowledged);
        }
        assertThat(compose.varve("varve-4", "consume", "fourth").lines()).hasSize(200);

        var device = Mqtt5Client.builder()
                .serverHost("127.0.0.1")
                .serverPort(CLUSTER.mqttPort(4))
                .buildBlocking();
        // The first connection creates the topics, and is refused if a busy machine takes too long for that.
        await().atMost(Duration.ofMinutes(2)).ignoreExceptions().untilAsserted(device::connect);
        device.publishWith()
                .topic("room/1")
                .qos(MqttQos.AT_LEAST_ONCE)
                .payload("21.5".getBytes(UTF_8))
                .send();
        device.disconnect();
        assertThat(compose.varve("varve-1", "consume", "mqtt").lines()).contains("21.5");

        assertThat(RestSchemas.register("http://localhost:" + CLUSTER.schemasPort(4), "fourth-value", "string"))
                .isEqualTo(1);
        assertThat(compose.varve("varve-1", "schema", "list")).contains("fourth-value");
        assertThat(subjectsForHost("varve-4:8081")).contains("fourth-value");
        assertThat(subjectsForHost("rebound.example:8081")).startsWith("HTTP/1.1 403");

        HttpGuide.follow(
                "http://localhost:" + CLUSTER.httpApiPort(4),
                ComposeProject.SOURCES
                        .resolve("distribution/target/varve/bin/varve")
                        .toString(),
                "",
                directory,
                Map.of("VARVE_BOOTSTRAP", "localhost:" + CLUSTER.port(1), "VARVE_ARCHIVES", "/nonexistent"));
    }

    private static String subjectsForHost(String host) throws IOException {
        try (var socket = new Socket("localhost", CLUSTER.schemasPort(4))) {
            socket.getOutputStream().write(("GET /subjects HTTP/1.0\r\nHost: " + host + "\r\n\r\n").getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @Test
    @Order(6)
    void shouldGiveAVoterThatLostItsVolumeAnotherVote() throws IOException {
        ComposeProject compose = CLUSTER.project();
        try (VarveClient client = CLUSTER.client()) {
            client.admin().createTopic(NewTopic.of("amnesia", PARTITIONS, 3)).join();
            List<String> acknowledged = new ArrayList<>(Records.produce(client, "amnesia", 300));

            compose.loseVolume("varve-2");
            compose.run("up", "-d", "varve-2");

            compose.awaitHealthy("varve-2");
            assertThat(compose.logs("varve-2")).contains("varve quorum replace 2");
            acknowledged.addAll(Records.produce(client, "amnesia", 60));

            assertThat(compose.varve("varve-1", "quorum", "replace", "2", "-y"))
                    .contains("the metadata quorum consists of nodes 1, 2, 3");
            compose.awaitHealthy(ComposeCluster.NODES.toArray(String[]::new));
            acknowledged.addAll(Records.produce(client, "amnesia", 60));

            assertThat(Records.read(client, "amnesia")).containsExactlyInAnyOrderElementsOf(acknowledged);
        }
    }

    /** Java's HTTP clients do not let a caller set Host. */
    private static String console(String... headers) throws IOException {
        try (Socket socket = new Socket("localhost", CLUSTER.httpPort(2))) {
            String request = "GET / HTTP/1.0\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}
