// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt;

import static io.varve.mqtt.Packets.CONNECT_3;
import static io.varve.mqtt.Packets.CONNECT_5;
import static io.varve.mqtt.Packets.delivery;
import static io.varve.mqtt.Packets.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.memory.StateShare;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Unusual packets on which Mosquitto keeps the connection, as {@code dev/interop/mqtt-packets} shows. */
class ToleratedPacketsTest {
    private static final String CONNECT_3_1 = "10['MQIsdp' 03 02 0000 'c']";
    private static final String LARGE_WILL = "10['MQTT' 04 06 0000 'c' 'w' '" + "x".repeat(65_535) + "']";

    private static TestDevices node;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = new TestDevices(directory);
    }

    @AfterEach
    void checkThatNoRoomIsLeftReserved() {
        node.closeClients();
        assertThat(node.devices.largeConnects().availablePermits()).isEqualTo(4 << 20);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        DUP with QoS 0            | 38['a' [] 00]
        a padded length           | 30 8500 'a' [] 00
        the payload format 2      | 30['a' [01 02] 00]
        the payload format 255    | 30['a' [01 FF] 00]
        a subscription id         | 30['a' [0B 01] 00]
        the subscription id 0     | 30['a' [0B 00] 00]
        an empty response topic   | 30['a' [08 ''] 00]
        a wildcard response topic | 30['a' [08 '#'] 00]
        """)
    void shouldPublishOnlyTheValidPartsOfAMessageWith(String name, String packet) {
        node.connect(CONNECT_5).send(packet + "C0[]").expect("D0[]");
        assertThat(published()).containsExactly(message("a", 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {CONNECT_3, CONNECT_3_1})
    void shouldIgnoreDupWithQosZeroAndKeepRetainInMqtt3(String connect) {
        node.connect(connect).send("39['a' 00] C0[]").expect("D0[]");
        assertThat(published())
                .containsExactly(message("a", 1).toBuilder().setRetain(true).build());
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        3.1.1 | C1[]                 | D0[]
        3.1.1 | C0[00]               | D0[]
        3.1.1 | 62[0001 92]          | 70[0001]
        3.1.1 | D0[]                 | ""
        5.0   | C0 8000              | D0[]
        5.0   | 62[0001 01 [] 00]    | 70[0001]
        3.1   | 82[0001]             | 90[0001]
        3.1   | A2[0001]             | B0[0001]
        """)
    void shouldAnswerAsMosquittoDoes(String version, String packet, String answer) {
        String connect = version.equals("5.0") ? CONNECT_5 : version.equals("3.1") ? CONNECT_3_1 : CONNECT_3;
        node.connect(connect).send(packet + "C0[]").expect(answer + "D0[]");
    }

    @ParameterizedTest
    @CsvSource({"false, 4F[0001], 52[0002 80], 72[0002 00]", "true, 42[0001 FF], 58[0002 01], 70[0002 01 [] 00]"})
    void shouldFinishDeliveriesWhateverTheirAcknowledgementsAdd(
            boolean v5, String puback, String pubrec, String pubcomp) {
        TestClient client = node.connect(v5 ? CONNECT_5 : CONNECT_3);
        node.session().emit(delivery(1, 1, message("a", 0)), delivery(2, 2, message("a", 0)));
        client.take();
        client.send(puback + pubrec).expect("62[0002]").send(pubcomp);
        assertThat(node.session().received(FromDevice.Done.class))
                .map(FromDevice.Done::packetId)
                .containsExactly(1, 2);
    }

    @Test
    void shouldIgnoreAuthenticationDataWithoutAMethodAndNoLocalOnASharedFilter() {
        node.connect(Packets.connect5("16 'x'"))
                .send("82[0001 [] '$share/g/a' 05]")
                .expect("90[0001 [] 01]");
        assertThat(subscribed()).singleElement().matches(one -> !one.getNoLocal());
    }

    @Test
    void shouldRefuseAnUnsupportedFilterAndKeepTheOthers() {
        String deep = "/".repeat(64);
        node.connect(CONNECT_3)
                .send("82[0001 '$share/g' 00 'a' 01 '" + deep + "' 00 '$share/+/a' 00] A2[0002 '$share/g']")
                .expect("90[0001 80 01 80 80] B0[0002]");
        assertThat(subscribed()).map(MqttSubscription::getFilter).containsExactly("a");

        byte[] answer = node.connect(CONNECT_5)
                .send("82[0001 [] '" + "x".repeat(65_535) + "' 00]")
                .take();
        assertThat(answer).startsWith(0x90).endsWith(0x8F).asString(UTF_8).contains("65535 bytes", "4096");
    }

    @Test
    void shouldAcceptTheLargestWillAndChargeItWhileItsClientIsConnected() {
        long free = node.memory.freeBytes(StateShare.MQTT);
        TestClient client = node.connect(LARGE_WILL);
        assertThat(node.session().connect.getWill().getPayload().size()).isEqualTo(65_535);
        assertThat(node.devices.largeConnects().availablePermits()).isEqualTo(4 << 20);
        assertThat(node.memory.freeBytes(StateShare.MQTT)).isLessThan(free - 65_535);
        client.send("E0[]");
        assertThat(node.memory.freeBytes(StateShare.MQTT)).isEqualTo(free);
    }

    @Test
    void shouldLetLargeConnectsTakeTurnsAndServeOrdinaryOnesMeanwhile() {
        String startOf128KiB = "10 FCFF07 'MQTT' 05 06 0000";
        List<TestClient> stalled =
                Stream.generate(() -> node.open().send(startOf128KiB)).limit(32).toList();
        assertThat(stalled).allMatch(client -> client.reading);

        TestClient late = node.open().send(startOf128KiB);
        assertThat(late.reading).isFalse();
        late.advance(10_000).expectRefusal(0x89);
        node.connect(CONNECT_5).send("E0[]");

        TestClient waiting = node.open().send(LARGE_WILL).expect("");
        stalled.get(0).advance(10_000);
        waiting.advance(100).expect("20[0000]");
    }

    private static Stream<MqttMessage> published() {
        return node.session().received(FromDevice.Publish.class).stream()
                .map(one -> one.message().toBuilder().clearClientId().build());
    }

    private static Stream<MqttSubscription> subscribed() {
        return node.session().received(FromDevice.Subscribe.class).stream()
                .flatMap(one -> one.subscriptions().stream());
    }
}
