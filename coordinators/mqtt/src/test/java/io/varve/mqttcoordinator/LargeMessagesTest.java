// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestDevice.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.proto.internal.v1.LinkMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cluster takes packets that are larger than its smallest caches. */
class LargeMessagesTest {
    private static final MqttLimits LIMITS = new MqttLimits(10, 10, 10, 32 << 20, 1000, 1 << 20, 64 << 20, 1 << 20);

    private final TestCluster cluster = new TestCluster(1, LIMITS, 6_000_000);
    private final TestDevice publisher = new TestDevice(cluster, "publisher").connectTo(0);
    private final TestDevice hub = new TestDevice(cluster, "hub").connectTo(1);

    @Test
    void shouldKeepARetainedMessageOfTwoMegabytesThroughAFailover() {
        publisher.publish(
                message("zigbee2mqtt/bridge/devices", "x".repeat(2_000_000), 1).setRetain(true));
        cluster.run(3000);
        cluster.data.forEach(partition -> partition.logStartOffset = partition.committedOffset);
        IntStream.range(0, TestCluster.NODES).forEach(cluster::moveLeaders);
        hub.subscribe("zigbee2mqtt/#", 1);
        cluster.run(5000);

        assertThat(payloadSizes()).containsExactly(2_000_000);
    }

    @Test
    void shouldDeliverABacklogWhoseLargeMessageExceedsTheCache() {
        hub.subscribe("#", 1).close(true);
        IntStream.of(1, 6_000_000, 2).forEach(size -> publisher.publish(message("camera", "x".repeat(size), 1)));
        cluster.run(3000);
        hub.connectTo(1);
        cluster.run(3000);

        assertThat(payloadSizes()).containsExactly(1, 6_000_000, 2);
    }

    @Test
    void shouldHoldALargeMessageOnceForTheSubscribersOfAllShards() {
        cluster.serializesFrames = true;
        List<TestDevice> screens = IntStream.range(0, 20)
                .mapToObj(
                        i -> new TestDevice(cluster, "screen-" + i).connectTo(1).subscribe("camera", 1))
                .toList();
        publisher.publish(message("camera", "x".repeat(2_000_000), 1));
        cluster.run(2000);

        assertThat(screens.stream()
                        .map(screen ->
                                System.identityHashCode(screen.received.get(0).message()))
                        .distinct())
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void shouldHoldMessagesBackFromACongestedLinkAndThenDeliverThemInOrder(int qos) {
        publisher.publish(message("camera", "x".repeat(100_000), qos).setRetain(true));
        cluster.run(2000);
        List<LinkMessage> sent = new ArrayList<>();
        cluster.loses = part -> {
            sent.add(part);
            return false;
        };

        cluster.isCongested = true;
        List<TestDevice> screens = IntStream.range(0, 12)
                .mapToObj(i -> new TestDevice(cluster, "screen-" + i)
                        .connectTo(i % TestCluster.NODES)
                        .subscribe("camera", qos))
                .toList();
        IntStream.of(200_000, 300_000).forEach(size -> publisher.publish(message("camera", "x".repeat(size), qos)));
        cluster.run(2000);
        assertThat(sent)
                .isNotEmpty()
                .allMatch(part ->
                        part.getShard().getMessagesCount() + part.getResponse().getMessagesCount() == 0);

        cluster.isCongested = false;
        cluster.run(2000);
        assertThat(screens)
                .allSatisfy(screen -> assertThat(screen.received.stream()
                                .map(one -> one.message().getPayload().size()))
                        .containsExactly(100_000, 200_000, 300_000));
    }

    @Test
    void shouldAppendNothingThatTheDispatcherWouldNotDeliver() {
        hub.subscribe("#", 1);
        cluster.limitPackets(MqttView.PACKET_BYTES_MIN);
        publisher.publish(message("camera", "x".repeat(2_000_000), 1));
        cluster.run(2000);
        assertThat(cluster.loggedPayloads()).isEmpty();

        cluster.limitPackets(6_000_000);
        cluster.run(2000);
        assertThat(payloadSizes()).containsExactly(2_000_000);
    }

    @Test
    void shouldNameTheTopicsLimitWhenItRefusesAMessage() {
        publisher.publish(message("camera", "x".repeat(7_000_000), 1));
        cluster.run(1000);

        assertThat(publisher.refusals).containsExactly(ReasonCodes.QUOTA_EXCEEDED);
        assertThat(cluster.reported).singleElement().asString().contains("6.7 MiB", "max.message.bytes", "5.8 MiB");
    }

    private List<Integer> payloadSizes() {
        return hub.received.stream()
                .map(one -> one.message().getPayload().size())
                .toList();
    }
}
