// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt;

import static io.varve.mqtt.Packets.CONNECT_3;
import static io.varve.mqtt.Packets.CONNECT_5;
import static io.varve.mqtt.Packets.delivery;
import static io.varve.mqtt.Packets.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.mqtt.device.DeviceLimits;
import io.varve.broker.mqtt.device.DeviceObserver;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.proto.v1.MqttMessage;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** M11: what clients can make a node hold is bounded, and other clients are still served. */
class DeviceBoundsTest {
    private static final DeviceLimits FOUR_PACKETS_IN_HALF_A_BUDGET =
            new DeviceLimits(20_000, 1_000_000, 64, 16, 0, 3600, List.of());

    @AutoClose
    private TestDevices node;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new TestDevices(directory);
    }

    @Test
    void shouldEndAConnectionWhoseSessionNeverAnswers() {
        node.sessions.accepting = false;
        TestClient client = node.open().send(CONNECT_5).advance(44_999);
        assertThat(client.ended).isFalse();
        client.advance(1).expectSilentEnd();
    }

    @Test
    void shouldReportAClientThatLeavesBeforeItsConnack() {
        node.sessions.accepting = false;
        TestClient client = node.open().send(CONNECT_5).advance(5_000);
        client.core.endOfInput();
        assertThat(node.session().received(FromDevice.Close.class)).hasSize(1);
    }

    @Test
    void shouldEndHalfAConnectAfterTenSecondsEvenIfItTrickles() {
        TestClient client = node.open().send("10 20 'MQTT'").advance(9_999).send("04");
        assertThat(client.ended).isFalse();
        client.advance(1).expectSilentEnd();
    }

    @Test
    void shouldChargeSocketsAndRefuseThemOnlyWhenTheOverdraftIsUsedUp() {
        StateMemory.Account sessions = node.memory.open(StateShare.MQTT, "sessions");
        sessions.set(node.memory.freeBytes(StateShare.MQTT));
        node.connect(CONNECT_5);
        assertThat(node.memory.freeBytes(StateShare.MQTT)).isNegative();

        sessions.add(node.memory.limitBytes() / 16);
        assertThat(node.open().send(CONNECT_5).expectRefusal(0x97)).contains("memory for mqtt is full");
    }

    @Test
    void shouldLimitConnectionsAndSockets() {
        node.limit(new DeviceLimits(1, 1024, 8, 4, 0, 60, List.of()));
        TestClient first = node.connect(CONNECT_5);
        assertThat(node.open().send(CONNECT_5).expectRefusal(0x97)).contains("mqtt.max.connections");
        first.send("E0[]");
        node.connect(CONNECT_5);
        assertThat(Stream.generate(node::open)
                        .limit(1_100)
                        .filter(client -> !client.ended)
                        .count())
                .isEqualTo(999);
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {"32['a' 0001], 64", "30['a'], 3000", "62[0001], 64", "82[0001 'a' 00], 1", "A2[0001 'a'], 1"})
    @Tag("slow")
    void shouldStopReadingWhileRequestsAreUnanswered(String packet, int most) {
        TestClient client = node.connect(CONNECT_3);
        node.session().hold(true);
        assertThat(client.send(packet.repeat(4_000)).reading).isFalse();
        assertThat(node.session().received(FromDevice.class)).hasSizeBetween(1, most);
        node.session().hold(false);
        assertThat(client.run().reading).isTrue();
        assertThat(node.session().received(FromDevice.class)).hasSize(4_000);
    }

    @Test
    void shouldStopReadingWhileAnswersAreUnread() {
        TestClient client = node.connect(CONNECT_3).stopReading().send("C0[]").send("C0[]".repeat(5_000));
        assertThat(client.reading).isFalse();
        client.resumeReading().expect("D0[]".repeat(5_001));
    }

    @Test
    void shouldKeepUnsolicitedAcknowledgementsFromTheCores() {
        TestClient client = node.connect(CONNECT_3).send("40[0001] 70[0002] 50[0003]".repeat(1_000));
        assertThat(node.session().received(FromDevice.class)).hasSize(1);
        IntStream.range(1, 200).forEach(id -> client.send("50[%04X]".formatted(id)));
        assertThat(client.ended).isTrue();
    }

    @Test
    void shouldLetLargePacketsTakeTurnsAndServeSmallOnesMeanwhile() {
        node.limit(FOUR_PACKETS_IN_HALF_A_BUDGET);
        byte[] packet = Packets.bytes("32['a' 0001" + "00".repeat(900_000) + "]");
        Map<TestClient, ByteBuffer> unsent = new LinkedHashMap<>();
        IntStream.range(0, 12).forEach(i -> unsent.put(node.connect(CONNECT_3), ByteBuffer.wrap(packet)));
        TestClient small = node.connect(CONNECT_3);
        for (int round = 0; round < 400; round++) {
            unsent.forEach((client, rest) -> {
                if (client.advance(100).reading && rest.hasRemaining()) {
                    byte[] piece = new byte[Math.min(rest.remaining(), 32 << 10)];
                    rest.get(piece);
                    client.send(piece);
                }
            });
            small.send("32['a' 0001]").expect("40[0001]");
            assertThat(node.data.produceBudget().usedBytes()).isLessThan(TestDevices.BUDGET_BYTES / 2);
        }
        unsent.keySet().forEach(client -> client.expect("40[0001]"));
    }

    @Test
    void shouldReadOrdinaryPacketsWhileStalledLargeOnesHoldAllReservations() {
        node.limit(FOUR_PACKETS_IN_HALF_A_BUDGET);
        for (int i = 0; i < 8; i++) {
            node.connect(CONNECT_3).send("30 FCFF1F").send(new byte[300_000]); // of exactly 512 KiB
        }
        assertThat(node.connect(CONNECT_3).send("30 FCFF1F").reading).isFalse();
        TestClient ordinary = node.connect(CONNECT_3).send("32 8020 'a' 0001");
        assertThat(ordinary.reading).isTrue();
        ordinary.send(new byte[ordinary.core.readBytes()]).expect("40[0001]");
    }

    @Test
    void shouldChargeHalfAPacketUntilItTimesOut() {
        TestClient client = node.connect(CONNECT_5)
                .send("30 808020")
                .send(new byte[100_000])
                .advance(59_000)
                .expect("");
        assertThat(node.data.produceBudget().usedBytes()).isBetween(100_000L, 150_000L);
        client.advance(1_000).expectRefusal(0x8D);
        assertThat(node.data.produceBudget().usedBytes()).isZero();
    }

    @Test
    void shouldEvictTheSubscriberThatHasNotReadForLongest() {
        node.limit(FOUR_PACKETS_IN_HALF_A_BUDGET);
        List<TestClient> stalled = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            stalled.add(node.connect(CONNECT_3).stopReading());
            node.session().emit(delivery(1, 1, message("a", 900_000)));
            stalled.forEach(TestClient::run);
        }
        assertThat(stalled)
                .map(client -> client.run().ended)
                .containsExactly(true, true, true, true, false, false, false, false);
        TestClient healthy = node.connect(CONNECT_3);
        node.session().emit(delivery(0, 0, message("a", 1)));
        healthy.expect("30['a' 00]");
        stalled.forEach(client -> client.advance(60_000));
        assertThat(node.disconnects).hasSize(8).containsOnly(DeviceObserver.Disconnect.SLOW_SUBSCRIBER);
    }

    @Test
    void shouldHoldALargeMessageOnceForAllSubscribersAndKeepAnswersOutOfIt() {
        MqttMessage large = message("a", 500_000);
        List<TestClient> clients = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            TestClient client = node.connect(CONNECT_3).stopReading();
            node.session().emit(delivery(0, 0, large), delivery(0, 0, message("b", 0)));
            clients.add(client.run().send("C0[]"));
        }
        assertThat(node.data.readBudget().usedBytes()).isBetween(500_000L, 600_000L);
        byte[] expected = Packets.bytes("30['a'" + "00".repeat(500_000) + "] D0[] 30['b']");
        clients.forEach(client -> assertThat(client.resumeReading().take()).isEqualTo(expected));
    }

    @Test
    void shouldTakeTwoMillionBytesAsSoonAsTheClusterCanStoreThem() {
        byte[] packet = Packets.bytes("32['a' 0001" + "00".repeat(2_000_000 - 9) + "]");
        node.sessions.packetBytes = 1_000_000;
        node.connect(CONNECT_3).send(Arrays.copyOf(packet, 10)).expectSilentEnd();
        assertThat(node.limitsReached).singleElement().asString().contains("1.9 MiB", "976.6 KiB", "max.message.bytes");

        node.sessions.packetBytes = 8_000_000;
        node.connect(CONNECT_3).send(packet).expect("40[0001]");
    }

    @Test
    void shouldTakeAllSubscriptionsOfAHubInOnePacket() {
        node.connect(CONNECT_3)
                .send("82[0001" + " 'a' 00".repeat(5000) + "]")
                .expect("90[0001" + "00".repeat(5000) + "]");
    }
}
