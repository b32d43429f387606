// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestDevice.message;
import static io.varve.mqttcoordinator.TestDevice.options;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttObserver.Drop;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.proto.v1.MqttMessage;
import io.varve.record.FaultyBatch;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** M11: retention, message expiry and the limits refuse or count what they leave out. All client ids and retained names belong to one shard. */
class DropsTest {
    private static final MqttLimits LIMITS = new MqttLimits(2, 2, 1, 1 << 20, 0, 1 << 20, 10_000, 1 << 20);
    private static final String NAME = TestCluster.keyOf("name", 0, 2);

    private final TestCluster cluster = new TestCluster(1, LIMITS);
    private final TestDevice publisher = new TestDevice(cluster, inShard("publisher")).connectTo(0);
    private final TestDevice subscriber =
            new TestDevice(cluster, inShard("subscriber")).connectTo(1).subscribe("#", 1);

    @ParameterizedTest
    @ValueSource(ints = {5, 50})
    void shouldCountWhatRetentionRemovesFromABacklogAndDeliverTheRest(int deleted) {
        subscriber.close(true);
        List<String> payloads = publishNumbers(60, 1);
        cluster.data.get(0).logStartOffset = deleted;
        subscriber.connectTo(2);
        cluster.run(3000);

        assertThat(subscriber.payloads()).isEqualTo(payloads.subList(deleted, 60));
        assertThat(cluster.dropped).isEqualTo(Map.of(Drop.RETENTION, (long) deleted));
    }

    @Test
    void shouldKeepARetainedMessageBeyondRetention() {
        publish(message(NAME, "value", 1).setRetain(true));
        cluster.data.get(0).logStartOffset = 1;
        IntStream.range(0, TestCluster.NODES).forEach(cluster::moveLeaders);
        publisher.subscribe(NAME, 1);
        cluster.run(3000);

        assertThat(publisher.payloads()).containsExactly("value");
    }

    @Test
    void shouldCountAMessageThatExpiresInABacklog() {
        subscriber.close(true);
        publish(expiring("short", 1));
        publish(expiring("long", 60));
        subscriber.connectTo(2);
        cluster.run(1000);

        assertThat(subscriber.payloads()).containsExactly("long");
        assertThat(cluster.dropped).isEqualTo(Map.of(Drop.EXPIRED, 1L));
    }

    @Test
    void shouldNeitherSendNorKeepAnExpiredRetainedMessage() {
        publish(expiring("short", 1).setRetain(true));
        publisher.subscribe(NAME, 1);
        cluster.runUntil(() -> cluster.sum(MqttStatus::retained) == 0);

        assertThat(publisher.received).isEmpty();
    }

    @Test
    void shouldKeepARetainedMessageThatOnlyAJumpOfAllClocksHasExpired() { // K7
        publish(expiring("long", 3600).setRetain(true));
        cluster.runUntil(() -> cluster.sum(MqttStatus::retained) == 1);
        cluster.jumpClocks(Duration.ofDays(365).toMillis());
        cluster.run(130_000);

        assertThat(cluster.sum(MqttStatus::retained)).isOne();
    }

    @Test
    void shouldRefuseANewSessionAtTheLimitButResumeAnOldOne() {
        assertThat(new TestDevice(cluster, inShard("third")).connectTo(2).closeReason)
                .isEqualTo(ReasonCodes.QUOTA_EXCEEDED);
        assertThat(subscriber.connectTo(2).sessionPresent).isTrue();
        assertThat(cluster.sum(MqttStatus::sessions)).isEqualTo(2);
    }

    @Test
    void shouldCountTheSessionsOfAllLoopsTowardsTheNodesLimit() {
        String inNextShard = TestCluster.keyOf("third", 1, TestCluster.NODES);
        cluster.moveLeaders(0);
        cluster.run(2000);

        assertThat(new TestDevice(cluster, inNextShard).connectTo(2).closeReason)
                .isEqualTo(ReasonCodes.QUOTA_EXCEEDED);
    }

    @Test
    void shouldRefuseANewSubscriptionAtTheLimitButReplaceAnOldOne() {
        subscriber.subscribe("second", 1);

        assertThat(subscriber.subscribe(options("third", 1))).isEqualTo(ReasonCodes.QUOTA_EXCEEDED);
        assertThat(subscriber.subscribe(options("second", 2))).isEqualTo(2);
    }

    @Test
    void shouldDeliverButNotRetainANewNameAtTheLimit() {
        publish(message(inShard("a"), "old", 1).setRetain(true));
        publish(message(inShard("b"), "excess", 1).setRetain(true));
        publish(message(inShard("a"), "new", 1).setRetain(true));
        publisher.subscribe("#", 1);
        cluster.run(1000);

        assertThat(subscriber.payloads()).containsExactly("old", "excess", "new");
        assertThat(publisher.payloads()).containsExactly("new");
        assertThat(cluster.dropped).isEqualTo(Map.of(Drop.RETAINED_LIMIT, 1L));
    }

    @ParameterizedTest
    @EnumSource
    void shouldSkipAFaultyBatchAsAWholeAndCountItOnce(FaultyBatch fault) {
        publish(message(NAME, "before", 1));
        MemoryPartition partition = cluster.data.get(0);
        var unused = partition.write(partition.epoch, fault.bytes());
        publish(message(NAME, "after", 1).setRetain(true));
        publisher.subscribe("#", 1);
        cluster.run(1000);

        assertThat(subscriber.payloads()).containsExactly("before", "after");
        assertThat(publisher.payloads()).containsExactly("after");
        assertThat(cluster.dropped).isEqualTo(Map.of(Drop.INVALID_RECORD, (long) FaultyBatch.OFFSETS));
    }

    @Test
    void shouldRefuseOrCountPublishesWhileTooManyBytesWait() {
        publisher.publish(message(NAME, "x".repeat(10_000), 1));
        publisher.publish(message(NAME, "refused", 1));
        publish(message(NAME, "dropped", 0));
        publish(message(NAME, "later", 1));

        assertThat(publisher.refusals).containsExactly(ReasonCodes.QUOTA_EXCEEDED);
        assertThat(cluster.dropped).isEqualTo(Map.of(Drop.UNAVAILABLE, 1L));
        assertThat(cluster.loggedPayloads()).hasSize(2).endsWith("later");
    }

    private static String inShard(String prefix) {
        return TestCluster.keyOf(prefix, 0, TestCluster.NODES);
    }

    private MqttMessage.Builder expiring(String payload, int seconds) {
        return message(NAME, payload, 1).setTimestampMs(cluster.wallMillis()).setExpirySeconds(seconds);
    }

    private void publish(MqttMessage.Builder message) {
        publisher.publish(message);
        cluster.run(3000);
    }

    private List<String> publishNumbers(int count, int qos) {
        List<String> payloads =
                IntStream.range(0, count).mapToObj(Integer::toString).toList();
        cluster.run(1000);
        payloads.forEach(payload -> publisher.publish(message(NAME, payload, qos)));
        cluster.run(3000);
        return payloads;
    }
}
