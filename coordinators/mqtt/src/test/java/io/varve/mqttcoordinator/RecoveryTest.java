// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestDevice.message;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.proto.coordinator.v1.MqttRecord;
import io.varve.proto.coordinator.v1.MqttRecordKey;
import io.varve.proto.internal.v1.DevicePacket;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.ShareRequest;
import io.varve.record.LogRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Faults at one particular moment. Node 2 coordinates the device, and nodes 0 and 1 lead the data partitions. */
class RecoveryTest {
    private static final String ON_NODE_0 = TestCluster.keyOf("name", 0, 2);
    private static final String ON_NODE_1 = TestCluster.keyOf("name", 1, 2);

    private final TestCluster cluster = new TestCluster(1);
    private final TestDevice publisher =
            new TestDevice(cluster, TestCluster.keyOf("publisher", 0, TestCluster.NODES)).connectTo(0);
    private final TestDevice device = new TestDevice(cluster, TestCluster.keyOf("device", 2, TestCluster.NODES));

    @Test
    void shouldFreeTheWindowForAnAcknowledgementThatCrossesARepeatedAttach() {
        device.connect.setReceiveMaximum(1);
        device.connectTo(1).subscribe("a", 1).acknowledges = false;
        publisher.publish(message("a", "first", 1));
        publisher.publish(message("a", "second", 1));
        cluster.run(3000);
        cluster.loses = sent -> {
            if (sent.getRelay().getPacketsList().stream().anyMatch(DevicePacket::hasAttach)) {
                device.send(new FromDevice.Done(device.received.get(0).packetId()));
            }
            return false;
        };
        cluster.moveLeaders(2);
        cluster.run(3000);

        assertThat(device.payloads()).containsExactly("first", "second");
    }

    @Test
    void shouldNotSkipRecordsThatADelayedReadMatchedWithOlderFilters() {
        cluster.loses = LinkMessage::hasFilters;
        cluster.moveLeaders(2);
        cluster.run(200);
        cluster.loses = sent -> false;
        device.connectTo(1).subscribe(ON_NODE_1, 1);
        publisher.publish(message(ON_NODE_1, "matches", 1));
        cluster.runUntil(publisher.unacknowledged::isEmpty);
        cluster.lostFrames.forEach(Runnable::run);
        cluster.run(10_000);

        assertThat(device.payloads()).as("M7").containsExactly("matches");
    }

    @Test
    void shouldAcceptAConnectionOnlyAfterAllEarlierWillsOfItsClient() {
        Predicate<LinkMessage> stalled = sent -> sent.getRequest().hasAppend()
                && sent.getRequest().getAppend().getPosition().getPartition() == 0;
        for (String name : List.of(ON_NODE_0, ON_NODE_1, "unused")) {
            device.withWill(name, 0).connect.getWillBuilder().setTopic(name);
            device.open(1);
            cluster.run(1000);
            // On a new channel, the shard cannot tell that the client has had no CONNACK, so its will counts.
            cluster.loses = stalled.or(LinkMessage::hasRelay);
            cluster.run(2000);
            cluster.loses = stalled;
            cluster.run(3000);
        }
        cluster.loses = sent -> false;
        cluster.runUntil(() -> device.connected);

        assertThat(cluster.loggedPayloads()).containsExactly(ON_NODE_0, ON_NODE_1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAppendOnceAfterASearchThatTakesSeveralRequests(boolean wasAppended) {
        device.connectTo(2).publish(message(ON_NODE_0, "first", 1));
        cluster.run(1000);
        cluster.loses = sent -> sent.getRequest().hasAppend();
        device.publish(message(ON_NODE_0, "once", 2));
        for (int i = 0; i < 150; i++) {
            publisher.publish(message(ON_NODE_0, "filler", 1));
            cluster.runUntil(publisher.unacknowledged::isEmpty);
        }
        List<Long> resumedAt = new ArrayList<>();
        cluster.loses = sent -> {
            if (sent.getResponse().hasSearchOffset()) {
                resumedAt.add(sent.getResponse().getSearchOffset());
            }
            return false;
        };
        if (wasAppended) { // The next coordinator searches from the stored offset again.
            cluster.runUntil(() -> cluster.loggedPayloads().contains("once"));
            cluster.moveLeaders(2);
        }
        cluster.runUntil(device.unacknowledged::isEmpty);

        assertThat(resumedAt).hasSizeGreaterThan(1).isSorted();
        assertThat(cluster.loggedPayloads()).containsOnlyOnce("once");
    }

    @Test
    void shouldReloadItsShardsAfterAnExceptionAndKeepTheirConnections() {
        device.withWill("will", 0).connectTo(1).subscribe("a", 2);
        List<Throwable> reported = new ArrayList<>();
        cluster.onFailure = (doing, cause) -> reported.add(cause);
        cluster.throwOnLoopOfShard(2, new IllegalStateException("a bug"));
        assertThat(cluster.sum(MqttStatus::subscriptions)).isZero();

        publisher.publish(message("a", "after", 2));
        cluster.run(20_000);

        assertThat(reported).hasSize(1);
        assertThat(device.payloads()).containsExactly("after");
        assertThat(cluster.loggedPayloads()).containsExactly("after");
    }

    @Test
    void shouldEndAGroupSoonAfterAFailedQuestionAboutItsLastMember() {
        String group = TestCluster.keyOf("$share/g/jobs", 0, TestCluster.NODES);
        device.connect.setExpirySeconds(0);
        cluster.loses = sent -> sent.getRequest().getShare().getKind() == ShareRequest.Kind.KIND_VERIFY;
        device.connectTo(1).subscribe(group, 1).close(true);
        cluster.run(1000);
        cluster.loses = sent -> false;
        cluster.run(10_000);

        assertThat(cluster.sum(MqttStatus::filters)).isZero();
    }

    @Test
    void shouldNotDelayAWillBecauseThePreviousCoordinatorsClockWasAhead() {
        cluster.advanceClock(2, 3_600_000);
        device.withWill("will", 5).connectTo(1).close(false);
        cluster.run(1000);
        cluster.moveLeaders(2);
        cluster.run(10_000);

        assertThat(cluster.loggedPayloads()).containsExactly("will");
    }

    @Test
    void shouldLeaveNoRecordOfAGroupWhoseCreationWasInterrupted() throws InvalidProtocolBufferException {
        String group = TestCluster.keyOf("$share/g/jobs", 0, TestCluster.NODES);
        cluster.loses = sent -> sent.getRequest().hasRead();
        device.connectTo(1)
                .send(new FromDevice.Subscribe(
                        1, List.of(TestDevice.options(group, 1).build())));
        cluster.run(200);
        cluster.loses = sent ->
                sent.getRequest().hasRead() || sent.getRequest().getShare().getKind() == ShareRequest.Kind.KIND_VERIFY;
        device.connectTo(1);
        cluster.run(2000);
        cluster.moveLeaders(0);
        cluster.run(2000);

        Map<MqttRecordKey, Boolean> isDeleted = new HashMap<>();
        for (LogRecord record : cluster.shards.get(0).records()) {
            MqttRecordKey key = MqttRecordKey.parseFrom(record.key());
            if (key.getSubscriptions().equals(group) || key.getConnection().equals(group)) {
                isDeleted.put(key, record.value() == null);
            }
        }
        assertThat(isDeleted.values()).containsOnly(true);
    }

    @Test
    void shouldNotRepeatAMessageOfAClosedConnectionAfterOneOfItsSuccessor() {
        device.connectTo(2).publish(message(ON_NODE_0, "old", 1));
        device.close(true);
        device.unacknowledged.clear();
        cluster.loses = LinkMessage::hasResponse;
        device.connectTo(2).publish(message(ON_NODE_0, "new", 1));
        cluster.run(8000);
        cluster.loses = sent -> false;
        cluster.runUntil(device.unacknowledged::isEmpty);

        assertThat(cluster.loggedPayloads()).as("I48").containsExactly("old", "old", "old", "new");
    }

    @Test
    void shouldRememberATakeoverWithACleanStart() throws InvalidProtocolBufferException {
        device.connect.setCleanStart(true);
        device.connectTo(0).connectTo(1);

        List<String> causes = new ArrayList<>();
        for (LogRecord record : cluster.shards.get(2).records()) {
            causes.add(MqttRecord.parseFrom(record.value()).getConnection().getLastDisconnect());
        }
        assertThat(causes).containsOnlyOnce("another connection took over the session");
    }
}
