// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt;

import static io.varve.mqtt.Packets.CONNECT_3;
import static io.varve.mqtt.Packets.CONNECT_5;
import static io.varve.mqtt.Packets.connect5;
import static io.varve.mqtt.Packets.delivery;
import static io.varve.mqtt.Packets.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.mqtt.device.DeviceLimits;
import io.varve.broker.mqtt.device.DeviceObserver;
import io.varve.broker.mqtt.device.DeviceRefusal;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.proto.Release;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttUserProperty;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the standards require of a server's side of a connection. */
class DeviceProtocolTest {
    @AutoClose
    private TestDevices node;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new TestDevices(directory);
    }

    @Test
    void shouldTellTheClientItsLimitsAndWhatItOverrides() {
        node.limit(new DeviceLimits(10, 1024, 8, 4, 60, 255, List.of()));
        TestClient client = node.open().send("10['MQTT' 05 06 0078 [11 FFFFFFFF] '' [18 00000003] 'w' 'bye']");
        AttachConnection connect = node.session().connect;
        client.expect("20[00 00 [22 0004 12 '" + connect.getClientId() + "' 13 003C 11 000000FF 27 00000400 21 0008]]");
        assertThat(connect.getWill().getClientId()).startsWith("auto-").isEqualTo(connect.getClientId());
        assertThat(connect.getWillDelaySeconds()).isEqualTo(3);
        assertThat(connect.getExpirySeconds()).isEqualTo(255);
        assertThat(connect.getReceiveMaximum()).isEqualTo(8);
        client.send("E0[00 [11 0000FFFF]]").expectSilentEnd();
        assertThat(node.session().received(FromDevice.class))
                .containsExactly(new FromDevice.Close(true, 255, "the client disconnected"));
    }

    @Test
    void shouldServeBothVersionsOfMqtt3() {
        node.open().send("10['MQTT' 04 00 0000 'c'] A2[0001 'a']").expect("20[01 00] B0[0001]");
        assertThat(node.session().connect.getExpirySeconds()).isEqualTo(DeviceLimits.DEFAULT.sessionExpirySeconds());
        node.open()
                .send("10['MQIsdp' 03 01 0000 'a client id of more than 23 bytes'] 8A[0001 'a' 01]")
                .expect("20[00 00] 90[0001 01]");
    }

    @Test
    void shouldForwardAllPropertiesAndTheRemainingExpiry() {
        String properties =
                "01 01 03 'text' 08 'reply' 09 '" + "x".repeat(20_000) + "' 26 'b' '1' 26 'a' '𪛔' 26 'b' '1'";
        TestClient client = node.connect(CONNECT_5)
                .send("33['é' 0001 [02 F000000A" + properties + "] 61]")
                .expect("40[0001]")
                .advance(3_500);
        MqttMessage message =
                node.session().received(FromDevice.Publish.class).get(0).message();
        assertThat(message.getRetain()).isTrue();
        node.session().emit(new ToDevice.Deliver(7, message, 1, true, true, List.of(1, 128)));
        client.expect("3B['é' 0007 [" + properties + "0B 01 0B 8001 02 F0000007] 61]");
        TestClient old = node.connect(CONNECT_3);
        node.session().emit(delivery(0, 0, message));
        old.expect("30['é' 61]");
    }

    @Test
    void shouldLeaveOutWhatWouldMakeASubscriberDisconnect() {
        TestClient client = node.connect(CONNECT_5);
        node.session()
                .emit(
                        delivery(0, 0, message("a\n", 0)),
                        delivery(
                                0,
                                0,
                                message("a", 0).toBuilder()
                                        .addUserProperties(
                                                MqttUserProperty.newBuilder().setValue("two\nlines"))
                                        .build()));
        client.expect("30['a' []]");
        assertThat(node.drops).hasSize(1);
    }

    @Test
    void shouldUseAliasesInBothDirections() {
        TestClient client = node.connect(connect5("22 0001"))
                .send("30['a' [23 0002]] 30['' [23 0002]] 30['b' [23 0002]] 30['' [23 0002]]");
        assertThat(node.session().received(FromDevice.Publish.class))
                .map(one -> one.message().getTopic())
                .containsExactly("a", "a", "b", "b");
        List.of("a", "b", "a").forEach(topic -> node.session().emit(delivery(0, 0, message(topic, 0))));
        client.expect("30['a' [23 0001]] 30['b' []] 30['' [23 0001]]");
    }

    @Test
    void shouldKeepToTheClientsMaximumPacketSize() {
        TestClient client = node.connect(connect5("27 00000014 22 0001"));
        node.session().emit(delivery(1, 1, message("a", 13)), delivery(2, 1, message("a", 12)));
        client.expect("32['a' 0002 []" + "00".repeat(12) + "]").send("F0[]").expect("E0[82 []]");
        assertThat(node.session().received(FromDevice.Done.class)).containsExactly(new FromDevice.Done(1));
        assertThat(node.drops).containsExactly(DeviceObserver.Drop.TOO_LARGE);
        node.open().send(connect5("27 00000002")).expectSilentEnd();
    }

    @Test
    void shouldExplainARefusedPublishUnlessTheClientDeclines() {
        assertThat(node.connect(CONNECT_5).send("32['$SYS/a' 0001 []]").take())
                .asString(UTF_8)
                .contains("read-only");
        node.connect(connect5("17 00"))
                .send("32['a' 0001 []] 34['$SYS/a' 0002 []]")
                .expect("40[0001] 50[0002 87]");
        node.connect(CONNECT_3).send("32['$SYS/a' 0001] 32['a' 0002]").expectSilentEnd();
    }

    @Test
    void shouldRunQos2InBothDirections() {
        TestClient client = node.connect(CONNECT_5)
                .send("34['a' 0001 []]")
                .expect("50[0001]")
                .send("62[0001]")
                .expect("70[0001]");
        IntStream.of(1, 2, 3).forEach(id -> node.session().emit(delivery(id, 2, message("a", 0))));
        client.take();
        client.send("50[0001]")
                .expect("62[0001]")
                .send("50[0001]")
                .expect("62[0001]")
                .send("70[0001] 50[0002 80]")
                .expect("");
        client.send("40[0003]").expectRefusal(0x82);
        assertThat(node.session().received(FromDevice.Done.class))
                .map(FromDevice.Done::packetId)
                .containsExactly(1, 2);
    }

    @Test
    void shouldPauseAClientThatExceedsTheReceiveMaximumWithQos2() {
        TestClient client = node.connect(CONNECT_5);
        node.session().hold(true);
        IntStream.rangeClosed(1, 100).forEach(id -> client.send("34['a' %04X []]".formatted(id)));
        assertThat(node.session().received(FromDevice.Publish.class)).hasSize(64);

        node.session().hold(false);

        client.expect(
                IntStream.rangeClosed(1, 100).mapToObj("50[%04X]"::formatted).collect(Collectors.joining()));
        assertThat(client.ended).isFalse();
    }

    @Test
    void shouldIgnoreTheFlagsOfFieldsThatAConnectOfMqtt31Lacks() {
        for (String flags : List.of("0A", "22", "C2", "82")) {
            node.connect("10['MQIsdp' 03 " + flags + " 0000 'c" + flags + "']");
            assertThat(node.session().connect.hasWill()).isFalse();
        }
        node.connect("10['MQIsdp' 03 CE 0000 'c' 'w' 'bye' 'a user without a password']");
        assertThat(node.session().connect.getWill().getQos()).isEqualTo(1);
    }

    @Test
    void shouldKeepAClientOfMqtt3ConnectedAfterADeniedPublishOfQos0() {
        node.connect(CONNECT_3).send("30['$SYS/a'] 32['a' 0001]").expect("40[0001]");

        assertThat(node.drops).containsExactly(DeviceObserver.Drop.NOT_AUTHORIZED);
    }

    @Test
    void shouldDisconnectAfterOneAndAHalfKeepAlives() {
        TestClient client = node.connect("10['MQTT' 05 02 000A [] 'c']");
        client.advance(14_999)
                .send("C0[]")
                .expect("D0[]")
                .advance(14_999)
                .expect("")
                .advance(1)
                .expectRefusal(0x8D);
        assertThat(node.connect(CONNECT_5).advance(1_000_000).ended).isFalse();
    }

    @Test
    void shouldAnswerAPingAfterEarlierPacketsUnlessTheyAreSlow() {
        TestClient client =
                node.connect(CONNECT_3).send("32['a' 0001] C0[] 32['a' 0002]").expect("40[0001] D0[] 40[0002]");
        node.session().hold(true);
        client.send("32['a' 0003] C0[]").expect("").advance(500).expect("D0[]");
    }

    @Test
    void shouldKeepPacketsThatArriveBeforeConnackAndTheEndOfTheSocket() {
        node.sessions.ready = new CompletableFuture<>();
        TestClient client = node.open().send(CONNECT_3 + "30['a'] E0[]");
        client.core.endOfInput();
        node.sessions.ready.complete(null);
        client.expect("20[0000]");
        assertThat(node.session().received(FromDevice.Publish.class)).hasSize(1);
        assertThat(node.disconnects).containsExactly(DeviceObserver.Disconnect.NORMAL);
    }

    @Test
    void shouldNotEchoToAMosquittoBridge() {
        node.connect("10['MQTT' 84 02 0000 'c']").send("82[0001 '#' 01]").expect("90[0001 01]");
        assertThat(node.session().received(FromDevice.Subscribe.class).get(0).subscriptions())
                .singleElement()
                .matches(one -> one.getNoLocal() && one.getRetainAsPublished());
    }

    @Test
    void shouldLetABridgeReportItsState() {
        node.connect("10['MQTT' 84 2E 0000 'c' '$SYS/broker/connection/c/state' '0']")
                .send("33['$SYS/broker/connection/c/state' 0001 31]")
                .expect("40[0001]");
    }

    @Test
    void shouldPassOnTheLastPacketsOfAConnectionBeforeItsSuccessor() {
        TestClient old = node.connect(CONNECT_3);
        TestClient next = node.open();
        next.core.received(node.data.buffer(Packets.bytes(CONNECT_3)));
        next.core.endOfRead();
        next.expect("");
        old.send("30['a'] E0[]").advance(0);
        assertThat(node.session().received(FromDevice.class)).hasSize(2);
        next.expect("20[0000]");
    }

    @Test
    void shouldCloseAfterDisconnectOnlyWhenTheSessionHasConfirmedIt() {
        TestClient client = node.connect(CONNECT_3);
        node.session().hold(true);
        assertThat(client.send("E0[]").advance(9_000).ended).isFalse();
        node.session().hold(false);
        client.expectSilentEnd();
    }

    @Test
    void shouldSendNoRefusingConnackWhileTheOutcomeOfTheAttachIsUnknown() {
        node.sessions.accepting = false;
        TestClient client = node.open().send(CONNECT_5);
        client.core.abort(new DeviceRefusal(DeviceRefusal.SHUTTING_DOWN, "stopping"));
        client.expectSilentEnd();
        TestClient refused = node.open().send(CONNECT_5);
        node.session().emit(new ToDevice.Closed(0x87, "another user's session"));
        refused.expectRefusal(0x87);
    }

    @Test
    void shouldReportATakeover() {
        TestClient client = node.connect(CONNECT_5);
        node.session().emit(new ToDevice.Closed(0x8E, "taken"));
        client.expect("E0[8E [1F 'taken']]").advance(2_000);
        assertThat(node.disconnects).containsExactly(DeviceObserver.Disconnect.TAKEN_OVER);
    }

    @Test
    void shouldServeBrokerTopicsOnlyToFiltersThatNameThem() {
        TestClient client = node.connect(CONNECT_3).send("82[0001 '#' 00]").expect("90[0001 00]");
        assertThat(client.send("82[0002 '$SYS/#' 00]").take())
                .asString(UTF_8)
                .contains("$SYS/broker/version", Release.VERSION, "$SYS/broker/uptime", " seconds");
    }

    @Test
    void shouldRecordClientsOnlyIfARouteAsksForIt() {
        node.connect(CONNECT_3);
        assertThat(node.sessions.opened).hasSize(1);
        node.sessions.routes = TestSessions.route("$SYS/clients/#");
        node.connect("10['MQTT' 04 02 0000 'a/\"#']").send("E0[]");
        List<FromDevice.Publish> events = node.session().received(FromDevice.Publish.class);
        assertThat(events)
                .map(one -> one.message().getTopic())
                .containsExactly("$SYS/clients/a%2F\"%23/connected", "$SYS/clients/a%2F\"%23/disconnected");
        assertThat(events.get(1).message().getPayload().toStringUtf8())
                .contains("\"client_id\":\"a/\\\"#\"", "the client disconnected");
    }

    @Test
    void shouldWriteOncePerTurnAndSetNoTimerPerPacket() {
        TestClient client = node.connect("10['MQTT' 04 02 003C 'c']");
        node.session()
                .emit(Collections.nCopies(100, delivery(0, 0, message("a", 100)))
                        .toArray(ToDevice[]::new));
        IntStream.range(0, 100).forEach(i -> client.advance(10).send("30['a']"));
        assertThat(client.writes).isEqualTo(2);
        assertThat(client.timersSet).isEqualTo(1);
        assertThat(node.session().received(FromDevice.Written.class))
                .containsExactly(new FromDevice.Written(100L * ToDevice.Deliver.bytesOf(message("a", 100))));
    }
}
