// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestDevice.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.link.MqttStatus;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A session has more subscriptions than fit into one record, or into one batch. */
@Tag("slow")
class SubscriptionPagesTest {
    private final TestCluster cluster = new TestCluster(1);
    private final TestDevice publisher = new TestDevice(cluster, "publisher").connectTo(0);
    private final TestDevice hub = new TestDevice(cluster, "hub").connectTo(1);

    @Test
    void shouldSendEveryRetainedMessageOfOneLargeSubscribeAcrossAFailover() {
        List<String> names = names(0, 7000);
        List<String> retained =
                IntStream.range(0, 70).mapToObj(i -> names.get(100 * i)).toList();
        retained.forEach(name -> publisher.publish(message(name, name, 1).setRetain(true)));
        cluster.run(2000);

        assertThat(hub.subscribeAll(names, 1)).containsOnly(1);
        cluster.runUntil(() -> hub.received.size() == 10);
        failOver();
        cluster.runUntil(() -> hub.payloads().contains(retained.get(69)));
        cluster.run(5000);

        assertThat(hub.payloads()).hasSameElementsAs(retained);
    }

    @Test
    void shouldWriteOnePageForOneMoreSubscription() {
        hub.subscribeAll(names(0, 5000), 1);
        long before = storedBytes();
        hub.subscribe("one/more", 1);

        assertThat(storedBytes() - before).isBetween(1L, 80_000L);
    }

    @Test
    void shouldKeepUnsubscribesAndACleanStartThroughAFailover() {
        hub.subscribeAll(names(0, 5000), 1);
        hub.unsubscribe(names(100, 4900));
        failOver();
        assertThat(cluster.sum(MqttStatus::subscriptions)).isEqualTo(200);

        hub.connect.setCleanStart(true);
        hub.connectTo(2).subscribe("new", 1);
        failOver();
        assertThat(cluster.sum(MqttStatus::subscriptions)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"home/%d", "%d/state"})
    void shouldScanABacklogWithoutSendingEveryFilter(String pattern) {
        List<String> names =
                IntStream.range(0, 200).mapToObj(pattern::formatted).toList();
        hub.subscribeAll(names, 1);
        cluster.run(10_000);
        hub.close(true);
        names.forEach(name -> publisher.publish(message(name, name, 1)));
        publisher.publish(message(pattern.formatted(200), "unwanted", 1));
        cluster.run(2000);
        failOver(); // A session stores 32 offsets, and scans for the rest.
        cluster.loses = link -> link.getRequest().getRead().getFiltersCount() > 1;
        hub.connectTo(1);
        cluster.run(5000);

        assertThat(hub.payloads()).containsExactlyInAnyOrderElementsOf(names);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void shouldCompleteALargeSubscribeWhoseWritesFail(long seed) {
        cluster.random.setSeed(seed);
        cluster.faultRate = 0.1;
        List<Integer> reasons = hub.subscribeAll(names(0, 3000), 1);
        cluster.faultRate = 0;
        failOver();

        assertThat(reasons).containsOnly(1);
        assertThat(cluster.sum(MqttStatus::subscriptions)).isEqualTo(3000);
    }

    private static List<String> names(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> "zigbee2mqtt/sensor " + i + " in the living room on the first floor/state")
                .toList();
    }

    private long storedBytes() {
        return cluster.shards.stream().mapToLong(MemoryPartition::bytes).sum();
    }

    private void failOver() {
        IntStream.range(0, TestCluster.NODES).forEach(cluster::moveLeaders);
        cluster.run(5000);
    }
}
