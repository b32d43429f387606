// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.broker.state.StateExports;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetch;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.GroupOffset;
import io.varve.mirror.api.Source.OffsetKind;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourceGroup;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourcePartition;
import io.varve.queue.state.QueueProgress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SourceRequestsTest extends SourceFixture {
    private static final SourcePartition SECOND =
            new SourcePartition("orders", ORDERS.topicId(), 1, 1, MockBroker.EPOCH);

    private final AtomicInteger coordinator = new AtomicInteger(1);

    @Test
    void shouldSayWhyASourceGivesNoClusterState() {
        var response = new DescribeClusterResponseData();
        broker.on(ApiKeys.DESCRIBE_CLUSTER, (DescribeClusterRequestData request) -> response);
        assertThat(message(await(source.state("access", ByteString.EMPTY)), Reason.UNSUPPORTED))
                .contains("Kafka or an older release");

        response.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
        assertThat(message(await(source.state("access", ByteString.EMPTY)), Reason.NOT_AUTHORIZED))
                .contains("super user");
        response.setErrorCode((short) 0);
        response.unknownTaggedFields().add(new RawTaggedField(StateExports.TAG, new byte[] {10, 9}));
        message(await(source.state("access", ByteString.EMPTY)), Reason.MALFORMED);
    }

    @Test
    void shouldListTopicsWithoutCreatingAny() {
        broker.addTopic("secret", 0).setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        broker.addTopic("partial", 3).partitions().remove(1);

        SourceMetadata metadata = await(source.metadata(List.of("orders", "secret", "absent", "partial")))
                .value();

        assertThat(metadata.topics().get("orders").value().partitions()).containsExactly(ORDERS, SECOND);
        assertThat(message(metadata.topics().get("secret"), Reason.NOT_AUTHORIZED))
                .contains("DESCRIBE for topic secret");
        message(metadata.topics().get("absent"), Reason.UNKNOWN_TOPIC);
        message(metadata.topics().get("partial"), Reason.UNAVAILABLE);
        assertThat(broker.received(ApiKeys.METADATA))
                .noneMatch(request -> ((MetadataRequestData) request.body()).allowAutoTopicCreation());
    }

    @ParameterizedTest
    @ValueSource(ints = {11, 12, 18})
    void shouldFetchInTheCallersOrderAndEpoch(int newest) {
        broker.newest.put(ApiKeys.FETCH, newest);
        broker.on(ApiKeys.FETCH, (FetchRequestData request) -> records(request, new byte[] {1, 2, 3}));

        Fetched fetched = await(
                        source.fetch(new Fetch(1, 0, fetch(0, SECOND, ORDERS).positions(), 8 << 20, 0, true, false)))
                .value();

        ByteBuffer bytes = ByteBuffer.wrap(new byte[] {1, 2, 3});
        var aborted = List.of(new Fetched.Aborted(9, 6));
        assertThat(fetched.partitions())
                .extracting(Answer::value)
                .containsExactly(
                        new Fetched.Partition(31, 20, 3, bytes, aborted, null),
                        new Fetched.Partition(30, 20, 3, bytes, aborted, null));
        MockBroker.Received request = broker.received(ApiKeys.FETCH).get(0);
        var body = (FetchRequestData) request.body();
        assertThat(request.version()).isEqualTo(Math.min(newest, 13));
        assertThat(body.maxBytes()).isBetween(POOL_BYTES / 3, POOL_BYTES / 2);
        assertThat(body.topics().get(0).partitions())
                .allMatch(
                        partition -> partition.currentLeaderEpoch() == MockBroker.EPOCH && partition.fetchOffset() == 5)
                .extracting(partition -> partition.partition())
                .containsExactly(1, 0);
        assertThat(sources.usedBytes()).isPositive();
        fetched.release();
        fetched.release();
    }

    @Test
    void shouldFetchByNameIfATopicHasNoIdAndReportErrorsByPartition() {
        broker.on(ApiKeys.FETCH, (FetchRequestData request) -> {
            FetchResponseData response = records(request, new byte[0]);
            response.responses().get(0).partitions().get(0).setErrorCode(Errors.FENCED_LEADER_EPOCH.code());
            response.responses().get(1).partitions().get(0).setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
            return response;
        });
        Fetched fetched = await(source.fetch(fetch(0, ORDERS, new SourcePartition("old", null, 0, 1, -1), SECOND)))
                .value();
        fetched.release();
        message(fetched.partitions().get(0), Reason.NOT_LEADER);
        assertThat(message(fetched.partitions().get(1), Reason.NOT_AUTHORIZED)).contains("READ for partition old:0");
        assertThat(fetched.partitions().get(2).isOk()).isTrue();
        assertThat(broker.received(ApiKeys.FETCH).get(0).version()).isEqualTo(12);
    }

    @Test
    void shouldWaitOutAQuotaBeforeTheNextFetch() {
        broker.on(ApiKeys.FETCH, request -> new FetchResponseData().setThrottleTimeMs(3_000));
        Fetched first = await(source.fetch(fetch(0, ORDERS))).value();
        first.release();
        message(first.partitions().get(0), Reason.THROTTLED);

        var second = source.fetch(fetch(0, ORDERS));
        await(source.probe(1));
        assertThat(broker.received(ApiKeys.FETCH)).hasSize(1);
        nowMillis += 3_000;
        await(second).value().release();
    }

    @Test
    void shouldAskLeadersForOffsets() {
        broker.on(ApiKeys.LIST_OFFSETS, (ListOffsetsRequestData request) -> {
            long offset = request.topics().get(0).partitions().get(0).timestamp() == -2
                    ? 3
                    : request.isolationLevel() == 1 ? 20 : 30;
            return new ListOffsetsResponseData()
                    .setTopics(List.of(new ListOffsetsResponseData.ListOffsetsTopicResponse()
                            .setName("orders")
                            .setPartitions(List.of(
                                    new ListOffsetsResponseData.ListOffsetsPartitionResponse().setOffset(offset)))));
        });
        var offline = new SourcePartition("orders", null, 2, SourcePartition.NONE, 1);
        Map.of(OffsetKind.LOG_START, 3L, OffsetKind.LAST_STABLE, 20L, OffsetKind.HIGH_WATERMARK, 30L)
                .forEach((kind, expected) -> {
                    var offsets = await(source.listOffsets(List.of(offline, ORDERS, SECOND), kind));
                    assertThat(offsets.keySet()).containsExactly(offline, ORDERS, SECOND);
                    assertThat(offsets.get(ORDERS).value()).isEqualTo(expected);
                    message(offsets.get(offline), Reason.NOT_LEADER);
                    assertThat(message(offsets.get(SECOND), Reason.UNAVAILABLE))
                            .contains("leaves out partition orders:1");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldReadTheOffsetsOfManyGroupsFromOldAndNewBrokers(boolean isKafka28) {
        if (isKafka28) {
            broker.newest.putAll(Map.of(ApiKeys.FIND_COORDINATOR, 3, ApiKeys.OFFSET_FETCH, 7));
        }
        serveCoordinators();
        serveOffsets(broker, Errors.NONE);
        List<String> groups =
                IntStream.range(0, 120).mapToObj(index -> "g" + index).toList();

        var offsets = await(source.committedOffsets(groups, false));

        assertThat(offsets.keySet()).containsExactlyElementsOf(groups);
        offsets.forEach((group, found) ->
                assertThat(found.value()).containsExactly(new GroupOffset("orders", 0, 11, group, QueueProgress.NONE)));
        assertThat(broker.received(ApiKeys.OFFSET_FETCH)).hasSize(isKafka28 ? 120 : 3);
        message(await(source.committedOffsets(groups, true)).get("g7"), Reason.UNSTABLE_OFFSETS);
        assertThat(broker.received(ApiKeys.FIND_COORDINATOR)).hasSize(isKafka28 ? 120 : 3);
    }

    @Test
    void shouldFollowACoordinatorThatMoves() throws IOException {
        MockBroker second = own(new MockBroker());
        broker.brokers.put(2, second.port());
        second.brokers.putAll(broker.brokers);
        serveCoordinators();
        serveOffsets(broker, Errors.NOT_COORDINATOR);
        serveOffsets(second, Errors.NONE);
        message(await(source.committedOffsets(List.of("billing"), false)).get("billing"), Reason.UNAVAILABLE);
        coordinator.set(2);
        assertThat(await(source.committedOffsets(List.of("billing"), false))
                        .get("billing")
                        .value())
                .hasSize(1);
    }

    @Test
    void shouldCountTheMembersOfAGroupOfAnyType() {
        serveCoordinators();
        broker.on(
                ApiKeys.DESCRIBE_GROUPS,
                (DescribeGroupsRequestData request) -> new DescribeGroupsResponseData()
                        .setGroups(request.groups().stream()
                                .map(group -> new DescribeGroupsResponseData.DescribedGroup()
                                        .setGroupId(group)
                                        .setErrorCode(
                                                group.equals("loading")
                                                        ? Errors.COORDINATOR_LOAD_IN_PROGRESS.code()
                                                        : 0)
                                        .setGroupState(group.equals("classic") ? "Stable" : "Dead")
                                        .setMembers(
                                                group.equals("classic")
                                                        ? List.of(new DescribeGroupsResponseData.DescribedGroupMember())
                                                        : List.of()))
                                .toList()));
        var member = new ConsumerGroupDescribeResponseData.Member();
        broker.on(
                ApiKeys.CONSUMER_GROUP_DESCRIBE,
                (ConsumerGroupDescribeRequestData request) -> new ConsumerGroupDescribeResponseData()
                        .setGroups(request.groupIds().stream()
                                .map(group -> new ConsumerGroupDescribeResponseData.DescribedGroup()
                                        .setGroupId(group)
                                        .setErrorCode(group.equals("modern") ? 0 : Errors.GROUP_ID_NOT_FOUND.code())
                                        .setMembers(List.of(member, member)))
                                .toList()));

        var members = await(source.members(List.of("classic", "modern", "absent", "loading")));

        message(members.remove("loading"), Reason.UNAVAILABLE);
        assertThat(members.values()).extracting(Answer::value).containsExactly(1, 2, 0);
    }

    @Test
    void shouldListGroupsOnlyIfEveryBrokerAnswers() throws IOException {
        broker.on(
                ApiKeys.LIST_GROUPS,
                request -> new ListGroupsResponseData()
                        .setGroups(List.of(
                                new ListedGroup()
                                        .setGroupId("workers")
                                        .setProtocolType("share")
                                        .setGroupState("Stable"),
                                new ListedGroup()
                                        .setGroupId("connect")
                                        .setProtocolType("connect")
                                        .setGroupState("Stable"),
                                new ListedGroup().setGroupId("billing").setGroupState("Empty"))));
        assertThat(await(source.groups()).value())
                .containsExactly(
                        new SourceGroup("billing", SourceGroup.Type.CONSUMER),
                        new SourceGroup("connect", SourceGroup.Type.OTHER),
                        new SourceGroup("workers", SourceGroup.Type.SHARE));
        assertThat(await(source.configuredGroups()).value()).isEmpty();
        assertThat(message(await(source.acls()), Reason.UNSUPPORTED)).contains("DescribeAcls");
        broker.brokers.put(2, closedPort());
        message(await(source.groups()), Reason.UNREACHABLE);
    }

    private void serveCoordinators() {
        broker.on(
                ApiKeys.FIND_COORDINATOR,
                (FindCoordinatorRequestData request) -> new FindCoordinatorResponseData()
                        .setNodeId(request.key().isEmpty() ? 0 : coordinator.get())
                        .setCoordinators(request.coordinatorKeys().stream()
                                .map(key -> new FindCoordinatorResponseData.Coordinator()
                                        .setKey(key)
                                        .setNodeId(coordinator.get()))
                                .toList()));
    }

    /** Every group has offset 11 in partition 0, with its name as the metadata, and a pending commit there. It has no offset in partition 1. */
    private static void serveOffsets(MockBroker at, Errors error) {
        at.on(ApiKeys.OFFSET_FETCH, (OffsetFetchRequestData request) -> {
            short pending = request.requireStable() ? Errors.UNSTABLE_OFFSET_COMMIT.code() : 0;
            if (request.groups().isEmpty()) {
                return new OffsetFetchResponseData()
                        .setTopics(List.of(new OffsetFetchResponseData.OffsetFetchResponseTopic()
                                .setName("orders")
                                .setPartitions(List.of(
                                        new OffsetFetchResponseData.OffsetFetchResponsePartition()
                                                .setCommittedOffset(11)
                                                .setMetadata(request.groupId())
                                                .setErrorCode(pending),
                                        new OffsetFetchResponseData.OffsetFetchResponsePartition()
                                                .setPartitionIndex(1)
                                                .setCommittedOffset(-1)))));
            }
            return new OffsetFetchResponseData()
                    .setGroups(request.groups().stream()
                            .map(group -> new OffsetFetchResponseData.OffsetFetchResponseGroup()
                                    .setGroupId(group.groupId())
                                    .setErrorCode(error.code())
                                    .setTopics(List.of(new OffsetFetchResponseData.OffsetFetchResponseTopics()
                                            .setName("orders")
                                            .setPartitions(List.of(
                                                    new OffsetFetchResponseData.OffsetFetchResponsePartitions()
                                                            .setCommittedOffset(11)
                                                            .setMetadata(group.groupId())
                                                            .setErrorCode(pending),
                                                    new OffsetFetchResponseData.OffsetFetchResponsePartitions()
                                                            .setPartitionIndex(1)
                                                            .setCommittedOffset(-1))))))
                            .toList());
        });
    }
}
