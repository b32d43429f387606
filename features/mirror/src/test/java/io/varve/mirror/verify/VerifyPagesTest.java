// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.metadata.Controller;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.source.KafkaSources;
import io.varve.mirror.source.MockBroker;
import io.varve.mirror.task.BrokerTaskPort;
import io.varve.mirror.task.TaskContext;
import io.varve.proto.coordinator.v1.PackedQueueState;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.VerifyMirrorRequest;
import io.varve.proto.v1.VerifyMirrorResponse;
import io.varve.queue.state.QueueProgress;
import io.varve.record.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Both sides have the same three batches in partition 0 of the topic, and nothing in partition 1. */
@Timeout(60)
class VerifyPagesTest {
    private static final int BATCHES = 3;

    private final TestDataPlane data;
    private final TestBroker node;
    private final MockBroker source = new MockBroker();
    private final KafkaSources sources;
    private final BrokerTaskPort port;
    private final LinkVerifier verifier;

    /** Each of them spoils one Fetch response. */
    private final Queue<Consumer<FetchResponseData>> faults = new ConcurrentLinkedQueue<>();

    VerifyPagesTest(@TempDir Path directory) throws IOException {
        data = new TestDataPlane(directory);
        data.fill(0, BATCHES, 10);
        node = new TestBroker(data).withQueues();
        var all = LinkSpec.Selection.ALL;
        var spec = new LinkSpec(List.of(source.address()), all, all, new TreeMap<>(), 0, false);
        data.image
                .plus(new MetadataRecord.LinkRecord("old", 1, 1, MockBroker.CLUSTER_ID, spec, Optional.empty()))
                .plus(new MetadataRecord.TopicModeRecord(
                        TestDataPlane.TOPIC, TopicMode.mirror("old", TopicMode.NO_ID, 1)));
        source.addTopic(NAME, TestDataPlane.PARTITIONS);
        source.on(ApiKeys.LIST_GROUPS, request -> new ListGroupsResponseData());
        source.on(
                ApiKeys.DESCRIBE_CONFIGS,
                request -> new DescribeConfigsResponseData()
                        .setResults(List.of(new DescribeConfigsResult().setResourceName(NAME))));
        source.on(ApiKeys.LIST_OFFSETS, VerifyPagesTest::listOffsets);
        source.on(ApiKeys.FETCH, this::fetch);
        sources = new KafkaSources(directory, true, 8 << 20, 1);
        var controller = new Controller(command -> new CompletableFuture<>(), data.image, UUID::randomUUID);
        port = new BrokerTaskPort(new TaskContext(node.broker, controller, link -> new CompletableFuture<>()), "old");
        verifier =
                new LinkVerifier(node.broker, sources, (topic, partition) -> data.partition(partition), link -> port);
    }

    @AfterEach
    void stop() throws IOException {
        verifier.close();
        source.close();
        node.close();
        data.close();
        assertThat(sources.usedBytes()).isZero();
    }

    @Test
    void shouldFailAPageRetriablyWhileTheSourceElectsALeaderAndCompareItAgain() {
        ByteString cursor = page(ByteString.EMPTY).getCursor();
        faults.add(response -> partition(response).setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
        faults.add(response -> partition(response).setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));

        assertThat(BrokerException.errorOf(catchThrowable(() -> page(cursor))).getRetriable())
                .isTrue();
        var denied = BrokerException.errorOf(catchThrowable(() -> page(cursor)));
        assertThat(denied.getRetriable()).isFalse();
        assertThat(denied.getMessage()).contains("lacks the permission READ");
        assertThat(rest(cursor).getRecords()).isEqualTo(BATCHES);
    }

    @Test
    void shouldReportThatTheSourceServesNothingOnlyAfterThreeEmptyResponses() {
        ByteString cursor = page(ByteString.EMPTY).getCursor();
        Consumer<FetchResponseData> empty = response -> partition(response).setRecords(MemoryRecords.EMPTY);

        faults.addAll(Collections.nCopies(2, empty));
        assertThat(rest(cursor).getDifferencesList()).isEmpty();

        faults.addAll(Collections.nCopies(3, empty));
        assertThat(rest(cursor).getDifferencesList())
                .extracting(MirrorFinding::getReason)
                .containsExactly("NOT_SERVED");
    }

    @Test
    void shouldNotTakeTheSourcesQuotaForMissingRecords() {
        faults.addAll(Collections.nCopies(
                4, response -> response.setThrottleTimeMs(1).responses().clear()));

        VerifyMirrorResponse found = rest(ByteString.EMPTY);

        assertThat(found.getDifferencesList()).isEmpty();
        assertThat(found.getRecords()).isEqualTo(BATCHES);
    }

    @Test
    void shouldCompareAQueueThatOnlyNativeWorkersUse() { // X18
        var start = new OffsetCopy.Change(new NamedPartition(NAME, 0), TestDataPlane.TOPIC, GroupOffsets.NONE, 2, "");
        assertThat(port.commitQueues(List.of(new OffsetCopy("jobs", true, List.of(start), new TreeMap<>())))
                        .join())
                .containsExactly("");
        var queue = new ListConfigResourcesResponseData.ConfigResource()
                .setResourceName("jobs")
                .setResourceType(ConfigResource.Type.GROUP.id());
        source.on(
                ApiKeys.LIST_CONFIG_RESOURCES,
                request -> new ListConfigResourcesResponseData().setConfigResources(List.of(queue)));
        var coordinator =
                new FindCoordinatorResponseData.Coordinator().setKey("jobs").setNodeId(1);
        source.on(
                ApiKeys.FIND_COORDINATOR,
                request -> new FindCoordinatorResponseData().setCoordinators(List.of(coordinator)));
        var topic = new DescribeShareGroupOffsetsResponseTopic()
                .setTopicName(NAME)
                .setPartitions(List.of(new DescribeShareGroupOffsetsResponsePartition().setStartOffset(1)));
        var group =
                new DescribeShareGroupOffsetsResponseGroup().setGroupId("jobs").setTopics(List.of(topic));
        source.on(
                ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
                request -> new DescribeShareGroupOffsetsResponseData().setGroups(List.of(group)));

        assertThat(page(ByteString.EMPTY).getDifferencesList())
                .extracting(MirrorFinding::getMessage)
                .containsExactly("queue jobs has offset 2 in partition orders:0, but 1 on the source");

        var failed = PackedQueueState.newBuilder()
                .setEndOffset(3)
                .addGaps(2)
                .addCounts(1)
                .addFailures(1)
                .addDueDeltasMs(0);
        topic.partitions()
                .get(0)
                .setStartOffset(2)
                .unknownTaggedFields()
                .add(new RawTaggedField(QueueProgress.KAFKA_TAG, failed.build().toByteArray()));
        assertThat(page(ByteString.EMPTY).getWarningsList())
                .extracting(MirrorFinding::getMessage)
                .contains(
                        "queue jobs lacks the source's state of finished, delayed or failed records in partition orders:0");
    }

    private VerifyMirrorResponse page(ByteString cursor) {
        return verifier.verify(VerifyMirrorRequest.newBuilder()
                        .setName("old")
                        .setFull(true)
                        .setCursor(cursor)
                        .build())
                .join();
    }

    /** Returns the findings and records of all pages from this one on. */
    private VerifyMirrorResponse rest(ByteString cursor) {
        VerifyMirrorResponse page = page(cursor);
        if (page.getCursor().isEmpty()) {
            return page;
        }
        VerifyMirrorResponse later = rest(page.getCursor());
        return page.toBuilder()
                .mergeFrom(later)
                .setRecords(page.getRecords() + later.getRecords())
                .build();
    }

    private static ApiMessage listOffsets(ListOffsetsRequestData request) {
        var partitions = request.topics().get(0).partitions().stream()
                .map(one -> new ListOffsetsPartitionResponse()
                        .setPartitionIndex(one.partitionIndex())
                        .setOffset(
                                one.partitionIndex() == 0 && one.timestamp() == ListOffsetsRequest.LATEST_TIMESTAMP
                                        ? BATCHES
                                        : 0))
                .toList();
        return new ListOffsetsResponseData()
                .setTopics(List.of(new ListOffsetsTopicResponse().setName(NAME).setPartitions(partitions)));
    }

    private ApiMessage fetch(FetchRequestData request) {
        var asked = request.topics().get(0);
        ByteBuffer batch = ByteBuffer.wrap(TestBatch.of(1, 10));
        BatchHeader.assign(batch, 0, asked.partitions().get(0).fetchOffset(), 0);
        var response = new FetchResponseData();
        response.responses()
                .add(new FetchResponseData.FetchableTopicResponse()
                        .setTopicId(asked.topicId())
                        .setPartitions(List.of(new FetchResponseData.PartitionData()
                                .setHighWatermark(BATCHES)
                                .setRecords(MemoryRecords.readableRecords(batch)))));
        Optional.ofNullable(faults.poll()).ifPresent(fault -> fault.accept(response));
        return response;
    }

    private static FetchResponseData.PartitionData partition(FetchResponseData response) {
        return response.responses().get(0).partitions().get(0);
    }
}
