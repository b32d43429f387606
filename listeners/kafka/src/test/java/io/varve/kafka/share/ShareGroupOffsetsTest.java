// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.kafka.share.TestMember.ACCEPT;
import static io.varve.kafka.share.TestMember.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.queue.QueueSession;
import io.varve.broker.security.Caller;
import io.varve.kafka.fixture.TestConnection;
import io.varve.kafka.fixture.TestDataListener;
import io.varve.proto.coordinator.v1.PackedQueueState;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.queue.core.QueueCore.Departure;
import io.varve.queue.state.QueueProgress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Partition 0 has six batches of one record. */
@Timeout(60)
class ShareGroupOffsetsTest {
    @TempDir
    private Path path;

    @AutoClose
    private TestDataListener listener;

    private TestConnection admin;
    private TestMember member;

    @BeforeEach
    void start() throws IOException {
        listener = new TestDataListener(path, new TestDataPlane.Setup());
        listener.node.image.node(2, true); // Node 1 then coordinates every group.
        listener.control.withGroups().withQueues();
        listener.node.fill(0, 6, 10);
        admin = listener.connect();
        member = new TestMember(listener.connect(), "member");
    }

    @Test
    void shouldStartWhereItWasResetAndReportTheFirstUnfinishedOffset() throws IOException {
        assertThat(errors(alter(2, NAME))).isEmpty();
        assertThat(offsets(NAME)).containsExactly("orders 2 lag 4");

        assertThat(member.take(member.fetch(0))).containsExactly("2..5#1");
        assertThat(member.acknowledge(2, 2, ACCEPT)).isEqualTo(Errors.NONE);
        assertThat(member.acknowledge(4, 4, ACCEPT)).isEqualTo(Errors.NONE);

        assertThat(offsets(NAME)).containsExactly("orders 3 lag 2");
        assertThat(offsets(null)).contains("orders 3 lag 2");
    }

    @Test
    void shouldReportFinishedRecordsOnlyWhenALinkAsks() throws IOException { // Q24
        assertThat(errors(alter(2, NAME))).isEmpty();
        member.take(member.fetch(0));
        assertThat(member.acknowledge(4, 4, ACCEPT)).isEqualTo(Errors.NONE);
        ApiMessage request = describe(null);
        assertThat(taggedFields(request)).isEmpty();

        request.unknownTaggedFields().add(new RawTaggedField(QueueProgress.KAFKA_TAG, new byte[0]));
        var state = PackedQueueState.parseFrom(taggedFields(request).get(0).data());
        assertThat(state.getGapsList()).containsExactly(2L);
        assertThat(state.getCountsList()).containsExactly(2);
        assertThat(state.getEndOffset()).isEqualTo(5);
    }

    private List<RawTaggedField> taggedFields(ApiMessage request) throws IOException {
        var response = (DescribeShareGroupOffsetsResponseData)
                admin.ask((short) 0, request).data();
        return response.groups().get(0).topics().get(0).partitions().get(0).unknownTaggedFields();
    }

    @Test
    void shouldRefuseChangesWhileThereIsAMemberOrASession() throws IOException {
        assertThat(errors(alter(0, NAME))).isEmpty();
        assertThat(errors(heartbeat(0).setSubscribedTopicNames(List.of(NAME)))).isEmpty();
        assertThat(errors(alter(1, NAME))).containsExactly(Errors.NON_EMPTY_GROUP);
        assertThat(errors(delete(NAME))).containsExactly(Errors.NON_EMPTY_GROUP);

        member.ask(member.fetch(0));
        assertThat(errors(heartbeat(-1))).isEmpty();
        assertThat(errors(alter(1, NAME))).containsExactly(Errors.NON_EMPTY_GROUP);

        member.ask(member.fetch().setShareSessionEpoch(-1));
        assertThat(errors(delete(NAME))).isEmpty();
        assertThat(offsets(null)).isEmpty();
    }

    @Test
    void shouldDescribeANativeWorkerAsAMemberWhereALinkLooksForOne() throws IOException { // X20
        var describe = new ShareGroupDescribeRequestData().setGroupIds(List.of(GROUP));
        var queues = listener.control.broker.queues();
        queues.admin().prepareNative(Caller.cluster(), GROUP).join();
        QueueSession worker = queues.session(Caller.cluster(), GROUP, new QueueSession.Listener() {
            @Override
            public void onDetached(UUID topicId, int partition, Error why) {}

            @Override
            public void onStall(Error why, boolean othersWait) {}
        });
        worker.attach(TestDataPlane.TOPIC, 0);
        soon().until(() -> errors(describe).isEmpty());

        var group = ((ShareGroupDescribeResponseData)
                        admin.ask((short) 1, describe).data())
                .groups()
                .get(0);
        assertThat(group.groupState()).isEqualTo("Stable");
        assertThat(group.members())
                .singleElement()
                .matches(one -> one.subscribedTopicNames().equals(List.of(NAME)));
        var classic = (DescribeGroupsResponseData)
                admin.ask((short) 5, new DescribeGroupsRequestData().setGroups(List.of(GROUP)))
                        .data();
        assertThat(classic.groups().get(0).groupState()).isEqualTo("Dead");

        worker.close(Departure.RETURNED);
        soon().until(() -> errors(describe).equals(List.of(Errors.GROUP_ID_NOT_FOUND)));
    }

    @Test
    void shouldReportAnUnknownTopicAndServeTheOthers() throws IOException {
        assertThat(errors(delete(NAME))).containsExactly(Errors.GROUP_ID_NOT_FOUND);
        assertThat(offsets(NAME)).containsExactly("orders -1 lag -1");

        assertThat(errors(alter(1, "missing", NAME))).containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);

        assertThat(offsets(NAME)).containsExactly("orders 1 lag 5");
        assertThat(offsets("missing")).containsExactly("missing -1 lag -1");
    }

    @Test
    void shouldDeleteNothingIfNoNamedTopicIsKnownAndAllowed() throws IOException {
        assertThat(errors(alter(1, NAME))).isEmpty();
        assertThat(errors(delete())).isEmpty();
        assertThat(errors(delete("missing"))).containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        listener.node.security.enforce().allow("ANONYMOUS", Operation.OPERATION_ALL, Resource.RESOURCE_GROUP, GROUP);

        assertThat(errors(delete(NAME))).containsExactly(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(errors(alter(3, NAME))).containsExactly(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(offsets(NAME)).containsExactly("orders TOPIC_AUTHORIZATION_FAILED");
        assertThat(offsets(null)).isEmpty();

        listener.node.security.allow("ANONYMOUS", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, NAME);
        assertThat(offsets(NAME)).containsExactly("orders 1 lag 5");
    }

    @Test
    void shouldAdvertiseShareGroups() throws IOException {
        assertThat(shareVersion()).isEqualTo(2);
    }

    private int shareVersion() throws IOException {
        var request = new ApiVersionsRequestData().setClientSoftwareName("test").setClientSoftwareVersion("1");
        var response = (ApiVersionsResponseData) admin.ask((short) 4, request).data();
        var feature = response.finalizedFeatures().find("share.version");
        return feature == null ? 0 : feature.maxVersionLevel();
    }

    private List<Errors> errors(ApiMessage request) throws IOException {
        return admin.ask(request.highestSupportedVersion(), request).errorCounts().keySet().stream()
                .filter(error -> error != Errors.NONE)
                .toList();
    }

    /** Returns a line for each partition of the response. */
    private List<String> offsets(@Nullable String topic) throws IOException {
        var response = (DescribeShareGroupOffsetsResponseData)
                admin.ask((short) 1, describe(topic)).data();
        assertThat(response.groups().get(0).errorCode()).isZero();
        return response.groups().get(0).topics().stream()
                .flatMap(named -> named.partitions().stream()
                        .map(one -> named.topicName() + " "
                                + (one.errorCode() == 0
                                        ? one.startOffset() + " lag " + one.lag()
                                        : Errors.forCode(one.errorCode()))))
                .toList();
    }

    private static ShareGroupHeartbeatRequestData heartbeat(int epoch) {
        return new ShareGroupHeartbeatRequestData()
                .setGroupId(GROUP)
                .setMemberId("member")
                .setMemberEpoch(epoch);
    }

    /** @param topic null for all */
    private static ApiMessage describe(@Nullable String topic) {
        var named = new DescribeShareGroupOffsetsRequestTopic().setTopicName(topic);
        return new DescribeShareGroupOffsetsRequestData()
                .setGroups(List.of(new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(GROUP)
                        .setTopics(topic == null ? null : List.of(named.setPartitions(List.of(0))))));
    }

    private static ApiMessage alter(long offset, String... topics) {
        var request = new AlterShareGroupOffsetsRequestData().setGroupId(GROUP);
        for (String topic : topics) {
            request.topics()
                    .add(new AlterShareGroupOffsetsRequestTopic()
                            .setTopicName(topic)
                            .setPartitions(
                                    List.of(new AlterShareGroupOffsetsRequestPartition().setStartOffset(offset))));
        }
        return request;
    }

    private static ApiMessage delete(String... topics) {
        return new DeleteShareGroupOffsetsRequestData()
                .setGroupId(GROUP)
                .setTopics(Arrays.stream(topics)
                        .map(topic -> new DeleteShareGroupOffsetsRequestTopic().setTopicName(topic))
                        .toList());
    }
}
