// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestCluster.keyOf;
import static io.varve.mqttcoordinator.TestDevice.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.proto.v1.MqttUserProperty;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** M11: what a node holds and sends stays bounded when clients are many, slow or absent. */
class NodeBoundsTest {
    private final TestCluster cluster =
            new TestCluster(1, new MqttLimits(100, 10, 100, 100_000, 0, 16 << 20, 16 << 20, 51_200));
    private final TestDevice publisher = device("publisher").connectTo(0);

    @Test
    void shouldSendALargeMessageOnceForAllSubscribersOfANode() {
        List<TestDevice> fleet = fleet(5);
        fleet.forEach(one -> one.subscribe("firmware", 1));
        AtomicInteger copies = new AtomicInteger();
        cluster.loses = link -> {
            copies.addAndGet(link.getShard().getMessagesCount());
            return false;
        };
        publisher.publish(message("firmware", "x".repeat(600_000), 1));
        cluster.runUntil(() -> fleet.stream().allMatch(one -> one.received.size() == 1));
        assertThat(copies).hasValue(1);
    }

    @Test
    void shouldKeepOnlyAScanPositionForAnOfflineSessionOnAFullNode() {
        TestDevice away = device("away").connectTo(0).subscribe("news", 1);
        away.close(true);
        publish("news", 20, 1);
        assertThat(cluster.sum(status -> (int) status.backlog())).isEqualTo(1);
        away.connectTo(0);
        cluster.runUntil(() -> away.received.size() == 20);
    }

    @Test
    void shouldDropAllScansOfARemovedRoute() {
        TestDevice away = device("away").connectTo(0).subscribe("#", 1);
        cluster.run(1000);
        away.close(true);
        publish(keyOf("news", 0, 2), 1, 1);
        publish(keyOf("news", 1, 2), 1, 1);
        cluster.setRoutes();
        away.connectTo(0);
        assertThat(cluster.sum(status -> (int) status.backlog())).isZero();
    }

    @Test
    void shouldCountTheHeapOfARetainedMessagesProperties() {
        publisher.publish(message("state", "on", 1)
                .setRetain(true)
                .addAllUserProperties(Collections.nCopies(1000, MqttUserProperty.getDefaultInstance())));
        cluster.run(3000);
        assertThat(cluster.dropped).containsEntry(MqttObserver.Drop.RETAINED_LIMIT, 1L);
    }

    @Test
    void shouldCountDueWillsUntilTheyAreAppended() {
        cluster.loses = link -> link.getRequest().hasAppend();
        TestDevice lost = device("lost").withWill("x".repeat(60_000), 0);
        lost.connect.getWillBuilder().setTopic(keyOf("wills", 1, 2));
        lost.connectTo(0).close(false);
        cluster.run(1000);
        TestDevice next = device("next").withWill("gone", 0);
        assertThat(next.connectTo(0).closeReason).isEqualTo(ReasonCodes.QUOTA_EXCEEDED);
        cluster.loses = link -> false;
        cluster.run(10_000);
        assertThat(next.connectTo(0).connected).isTrue();
    }

    @Test
    void shouldBoundTheUnreleasedMessagesOfANode() {
        publish("news", 110, 2);
        assertThat(publisher.refusals).hasSize(10).containsOnly(ReasonCodes.QUOTA_EXCEEDED);
        publish("news", 100, 2);
        assertThat(cluster.loggedPayloads()).hasSize(200);
    }

    @Test
    void shouldLeaseABusyWorkerOnlyItsWindowAndLetItKeepThat() {
        TestDevice busy = device("busy");
        busy.connect.setReceiveMaximum(1);
        busy.acknowledges = false;
        busy.connectTo(0).subscribe("$share/g/jobs", 1);
        TestDevice quick = device("quick").connectTo(0).subscribe("$share/g/jobs", 1);
        cluster.run(500);
        publish("jobs", 20, 1);
        assertThat(quick.received).hasSize(19);
        cluster.run(40_000);
        assertThat(quick.received).hasSize(19);
        busy.close(false);
        cluster.runUntil(() -> quick.received.size() == 20);
    }

    @Test
    void shouldBoundTheReadsOfRetainedMessagesForEachShard() {
        String stalled = keyOf("state", 1, 3);
        String healthy = keyOf("state", 2, 3);
        publisher.publish(message(stalled, "on", 1).setRetain(true));
        publisher.publish(message(healthy, "on", 1).setRetain(true));
        List<TestDevice> fleet = fleet(12);
        AtomicInteger reads = new AtomicInteger();
        cluster.loses = link -> {
            if (link.getRequest().hasRetained()) {
                reads.incrementAndGet();
            }
            return link.getResponse().getMessagesList().stream()
                    .anyMatch(one -> one.getMessage().getTopic().equals(stalled));
        };
        fleet.forEach(one -> one.send(new FromDevice.Subscribe(
                1, List.of(TestDevice.options(stalled, 1).build()))));
        cluster.run(1000);
        assertThat(reads).hasValue(8);
        publisher.subscribe(healthy, 1);
        cluster.runUntil(() -> publisher.received.size() == 1);
        cluster.loses = link -> false;
        cluster.runUntil(() -> fleet.stream().noneMatch(one -> one.received.isEmpty()));
    }

    private void publish(String name, int count, int qos) {
        IntStream.range(0, count).forEach(i -> publisher.publish(message(name, "m" + i, qos)));
        cluster.run(2000);
    }

    private List<TestDevice> fleet(int size) {
        return IntStream.range(0, size)
                .mapToObj(i -> device("device" + i).connectTo(2))
                .toList();
    }

    /** Returns a device whose session is on node 0. */
    private TestDevice device(String name) {
        return new TestDevice(cluster, keyOf(name + "-", 0, 3));
    }
}
