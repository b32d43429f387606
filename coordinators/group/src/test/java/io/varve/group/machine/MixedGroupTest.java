// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.core.Done;
import io.varve.group.GroupClient;
import io.varve.group.GroupSettings;
import io.varve.group.machine.TestLog.Asked;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.HeartbeatResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocolCollection;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members of Kafka's classic protocol and newer ones in one group. */
class MixedGroupTest {
    private static final short WITHOUT_KNOWN_ID = 3; // the last version whose members may join at once
    private static final int TIMEOUT_MILLIS = 10_000;

    private final TestLog log = new TestLog();

    @BeforeEach
    void begin() {
        log.topic("orders", 6);
        log.lead();
    }

    @Test
    void shouldLetANewerMemberWaitWhileTheFirstOnesStillFormTheGroup() {
        CompletableFuture<JoinGroupResponseData> classic = new CompletableFuture<>();
        log.core.write(
                KafkaMembers.join(
                        new KafkaCaller(GroupClient.NODE, ApiKeys.JOIN_GROUP, WITHOUT_KNOWN_ID),
                        classicMember(),
                        classic),
                new Asked<Done>());

        Asked<HeartbeatResponse> early = log.join("billing", "new", "orders");
        assertThat(early.refusal().getReason()).isEqualTo(ErrorReason.ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(early.refusal().getRetriable()).isTrue();
        assertThat(log.failures).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3_000})
    void shouldAnswerTheFirstClassicMemberAfterTheInitialDelay(int delayMillis) {
        GroupSettings usual = GroupSettings.DEFAULT;
        var delayed = new GroupSettings.Classic(Duration.ZERO, Duration.ofHours(1), Duration.ofMillis(delayMillis));
        TestLog own = new TestLog(new GroupSettings(
                usual.sessionTimeout(),
                usual.heartbeatInterval(),
                usual.offsetsRetention(),
                usual.expiryCheck(),
                usual.minIdle(),
                10,
                delayed));
        own.lead();
        CompletableFuture<JoinGroupResponseData> joined = new CompletableFuture<>();

        own.write(KafkaMembers.join(
                new KafkaCaller(GroupClient.NODE, ApiKeys.JOIN_GROUP, WITHOUT_KNOWN_ID), classicMember(), joined));
        own.pass(1);
        assertThat(joined.isDone()).isEqualTo(delayMillis == 0);
        own.pass(delayMillis);

        assertThat(joined).isCompletedWithValueMatching(answer -> answer.generationId() == 1);
    }

    @Test
    void shouldFindNoOffsetsAndNoErrorForAllTopicsOfANewGroup() {
        var all = new OffsetFetchRequestGroup().setGroupId("new").setTopics(null);

        assertThat(log.read(KafkaOffsets.fetch(all, 10, true)).get())
                .isEqualTo(new OffsetFetchResponseGroup().setGroupId("new"));
    }

    private static JoinGroupRequestData classicMember() {
        return classicMember("orders");
    }

    static JoinGroupRequestData classicMember(String... topics) {
        ByteBuffer subscription = ConsumerProtocol.serializeSubscription(new Subscription(List.of(topics)));
        byte[] metadata = new byte[subscription.remaining()];
        subscription.get(metadata);
        JoinGroupRequestProtocolCollection protocols = new JoinGroupRequestProtocolCollection();
        protocols.add(new JoinGroupRequestProtocol().setName("range").setMetadata(metadata));
        return new JoinGroupRequestData()
                .setGroupId("billing")
                .setProtocolType("consumer")
                .setSessionTimeoutMs(TIMEOUT_MILLIS)
                .setRebalanceTimeoutMs(TIMEOUT_MILLIS)
                .setProtocols(protocols);
    }
}
