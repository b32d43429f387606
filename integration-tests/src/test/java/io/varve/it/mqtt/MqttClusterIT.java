// SPDX-License-Identifier: Apache-2.0
package io.varve.it.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubRecException;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.varve.cli.Console;
import io.varve.cli.VarveCommand;
import io.varve.client.AdminMqtt;
import io.varve.client.Codec;
import io.varve.client.MqttRoute;
import io.varve.client.NewTopic;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.VarveClient;
import io.varve.it.process.ClusterProcesses;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Devices on three nodes. The tests share the cluster, and the last two restart nodes. */
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("release")
class MqttClusterIT {
    private static ClusterProcesses nodes;
    private static VarveClient client;

    private final List<Device> devices = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        nodes = ClusterProcesses.format(directory, 3, (id, files) -> files.withMqtt());
        nodes.startAll();
        client = VarveClient.builder()
                .bootstrap(nodes.bootstrap())
                .requestTimeout(Device.TIMEOUT)
                .build();
    }

    @AfterEach
    void disconnect() {
        devices.forEach(Device::close);
    }

    @AfterAll
    static void stop() throws IOException {
        try (ClusterProcesses all = nodes) {
            if (client != null) {
                client.close();
            }
            assertThat(all.errorLines()).isEmpty();
        }
    }

    @Test
    void shouldFindASessionAndItsBacklogOnAnotherNode() throws Exception {
        try (Device first = connect(at(1, "truck"))) {
            assertThat(first.sessionPresent()).isFalse();
            first.subscribe("trucks/#");
        }
        Device depot = connect(at(2, "depot"));
        depot.publish("trucks/7", "load");
        depot.publish("trucks/7", "leave");

        Device second = connect(at(3, "truck"));
        assertThat(second.sessionPresent()).isTrue();
        assertThat(second.receive(2)).containsExactly("trucks/7 load", "trucks/7 leave");
    }

    @Test
    void shouldCloseAConnectionWhoseSessionIsTakenOverOnAnotherNode() throws Exception {
        Device first = connect(at(1, "twin"));
        first.subscribe("twins");

        Device second = connect(at(2, "twin"));
        await().atMost(Device.TIMEOUT).until(() -> !first.isConnected());
        second.publish("twins", "hello");
        assertThat(second.receive(1)).containsExactly("twins hello");
    }

    @Test
    void shouldConnectMqtt311OverWebSocketWithMqtt5OverTcp() throws Exception {
        Device lamp = connect(at(1, "lamp"));
        lamp.subscribe("lamp/set");
        BlockingQueue<String> shown = new LinkedBlockingQueue<>();
        String large = "x".repeat(100_000);
        String url = "ws://127.0.0.1:" + nodes.files(2).mqttWebSocketPort() + "/mqtt";
        try (MqttClient page = new MqttClient(url, "page", new MemoryPersistence())) {
            await().atMost(Device.TIMEOUT).ignoreExceptions().untilAsserted(page::connect);
            page.subscribe("lamp/state", 2, (topic, message) -> shown.add(message.toString()));
            page.publish("lamp/set", large.getBytes(UTF_8), 2, false);
            assertThat(lamp.receive(1)).containsExactly("lamp/set " + large);
            lamp.publish("lamp/state", large);
            assertThat(shown.take()).isEqualTo(large);
            page.disconnect();
        }
    }

    @Test
    void shouldDeliverARecordToTheDeviceThatItsKeyNamesInARoute() throws Exception {
        Device pump = connect(at(3, "pump"));
        pump.subscribe("pumps/42/cmd");
        client.admin().createTopic(NewTopic.of("commands", 1, 3)).join();
        client.admin()
                .mqtt()
                .addRoute("pumps/{key}/cmd", "commands", MqttRoute.Direction.OUT)
                .join();
        try (var producer = client.producer(Serde.string(), Serde.string()).build()) {
            producer.sendSync(ProducerRecord.of("commands", "41", "stop"));
            producer.sendSync(ProducerRecord.of("commands", "42", "start"));
        }
        assertThat(pump.receive(1)).containsExactly("pumps/42/cmd start");
    }

    @Test
    void shouldDeliverCommittedTransactionsButNotAbortedOnes() throws Exception {
        Device valve = connect(at(1, "valve"));
        valve.subscribe("valve");
        try (var producer = client.producer(Serde.string(), Serde.string())
                .transactionalId("plant")
                .build()) {
            try (var aborted = producer.begin()) {
                aborted.send(ProducerRecord.of("mqtt", "valve", "open")).join();
                aborted.abort();
            }
            try (var committed = producer.begin()) {
                committed.send(ProducerRecord.of("mqtt", "valve", "close")).join();
                committed.commit();
            }
        }
        assertThat(valve.receive(1)).containsExactly("valve close");
    }

    @Test
    void shouldDeliverTheRecordsOfCompressedBatches() throws Exception {
        Device display = connect(at(2, "display"));
        display.subscribe("display");
        for (Codec codec : Codec.values()) {
            String text = codec.name().repeat(1_000);
            try (var producer = client.producer(Serde.string(), Serde.string())
                    .compression(codec)
                    .build()) {
                producer.sendSync(ProducerRecord.of("mqtt", "display", text).header("mqtt.qos", "2"));
            }
            assertThat(display.receive(1)).containsExactly("display " + text);
        }
    }

    @Test
    void shouldAdministerSessionsAndRetainedMessagesThroughAnyNode() {
        Device meter = connect(at(2, "meter"));
        meter.subscribe("meters/cmd");
        meter.publish(Device.message("meters/1", "up").retain(true));
        meter.publish(Device.message("meters/2", "up").retain(true));
        AdminMqtt admin = client.admin().mqtt();

        for (int node : nodes.ids()) {
            awaitOutput(node, "mqtt session list meter", 0, "meter +connected +ANONYMOUS +2 ");
        }
        assertThat(admin.describeSession("meter").join().subscriptions()).isEqualTo(Map.of("meters/cmd", 2));
        assertThat(admin.describeShards().join()).hasSize(16);
        assertThat(admin.listRoutes().join()).endsWith(new MqttRoute("#", "mqtt", MqttRoute.Direction.BOTH, false));
        awaitOutput(1, "why mqtt", 0, "(?s)MQTT has .*6 partitions");
        awaitOutput(1, "why mqtt-client/meter", 0, "is connected to node");
        awaitOutput(3, "mqtt retained list meters/+ -o json", 0, "(?s)meters/1.*meters/2");

        // A deletion is repeated until nothing is left, since a change of leader can leave its outcome unknown.
        awaitOutput(1, "mqtt retained delete -y meters/#", 3, "no retained message matches");
        awaitOutput(3, "mqtt session delete -y meter", 3, "there is no MQTT session");

        await().atMost(Device.TIMEOUT).until(() -> !meter.isConnected());
        awaitOutput(1, "why mqtt-client/meter", 10, "MQTT_SESSION_NOT_FOUND");
    }

    @Test
    void shouldAddARouteWithPublisherOrderAndExplainAMessageThatItsTopicRefuses() {
        client.admin().createTopic(NewTopic.of("plant", 6)).join();
        awaitOutput(1, "mqtt route add spBv1.0/# plant --order publisher", 0, "added the route");
        for (int node : nodes.ids()) {
            awaitOutput(node, "mqtt route list", 0, "spBv1.0/# +both +plant +publisher");
        }
        Device edge = connect(at(2, "edge"));
        assertThatThrownBy(() -> edge.publish("spBv1.0/large", "x".repeat(1_500_000)))
                .isInstanceOf(Mqtt5PubRecException.class);

        awaitOutput(3, "why mqtt-client/edge", 0, "(?s)MQTT_PUBLISH_REFUSED.*max.message.bytes");
    }

    @Test
    @Order(Order.DEFAULT + 1)
    void shouldKeepTheDevicesOfOtherNodesConnectedAndTheirWillsUnpublishedWhileANodeRestarts() throws Exception {
        // Each node coordinates a third of the shards, so some of these sessions are on the node that restarts.
        List<Device> bystanders = new ArrayList<>();
        for (int index = 0; index < 24; index++) {
            Device bystander = connect(withWill(1 + index % 2, "bystander-" + index));
            bystander.subscribe("wills");
            bystanders.add(bystander);
        }
        connect(withWill(3, "victim"));

        assertThat(nodes.stop(3)).isZero();
        nodes.startAll();

        for (Device bystander : bystanders) {
            assertThat(bystander.receive(1)).containsExactly("wills victim");
            bystander.publish("roll-call", "present");
        }
        // One topic name keeps its order, so any other will would arrive before this message.
        connect(at(3, "notary")).publish("wills", "no more");
        for (Device bystander : bystanders) {
            assertThat(bystander.receive(1)).containsExactly("wills no more");
        }
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void shouldKeepSessionsBacklogsAndRetainedMessagesWhenAllNodesAreKilled() throws Exception {
        try (Device sleeper = connect(at(1, "sleeper"))) {
            sleeper.subscribe("alarm");
        }
        try (Device clock = connect(at(2, "clock"))) {
            clock.publish("alarm", "before");
            clock.publish(Device.message("settings/volume", "3").retain(true));
            clock.publish(Device.message("settings/volume", "7").retain(true));
            clock.publish(Device.message("devices", "x".repeat(1_999_000)).retain(true));
        }

        nodes.runningIds().forEach(nodes::kill);
        nodes.startAll();

        Device sleeper = connect(at(3, "sleeper"));
        assertThat(sleeper.sessionPresent()).isTrue();
        sleeper.publish("alarm", "after");
        assertThat(sleeper.receive(2)).containsExactly("alarm before", "alarm after");
        sleeper.subscribe("settings/+");
        Mqtt5Publish retained = sleeper.receive();
        assertThat(Device.text(retained)).isEqualTo("settings/volume 7");
        assertThat(retained.isRetain()).isTrue();
        sleeper.subscribe("devices");
        assertThat(sleeper.receive().getPayloadAsBytes()).hasSize(1_999_000);
    }

    /** Runs a command line in this process, until it has this exit code and its output contains the pattern. */
    private static void awaitOutput(int node, String command, int exitCode, String pattern) {
        await().atMost(Device.TIMEOUT).pollDelay(Duration.ZERO).untilAsserted(() -> {
            ByteArrayOutputStream text = new ByteArrayOutputStream();
            Console console = new Console(
                    InputStream.nullInputStream(),
                    text,
                    new PrintStream(text, true, UTF_8),
                    "",
                    Map.of("VARVE_BOOTSTRAP", nodes.files(node).bootstrap()));
            int actual = VarveCommand.run(console, command.split(" "));
            assertThat(text.toString(UTF_8)).as(command).containsPattern(pattern);
            assertThat(actual).as("%s: %s", command, text.toString(UTF_8)).isEqualTo(exitCode);
        });
    }

    private static Mqtt5ClientBuilder at(int node, String clientId) {
        return Device.at(nodes.files(node).mqttPort(), clientId);
    }

    private static Mqtt5ClientBuilder withWill(int node, String clientId) {
        return at(node, clientId).willPublish(Device.message("wills", clientId).build());
    }

    private Device connect(Mqtt5ClientBuilder builder) {
        Device device = Device.connect(builder);
        devices.add(device);
        return device;
    }
}
