// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.RunningNode;
import io.varve.kafka.fixture.TestConnection;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Requests that no good client sends have the errors that Kafka has for them: {@code dev/kafka-diff} compares more. */
@Tag("release")
class KafkaAnswersIT {
    private static final int PORT = Ports.run(1);
    private static final String TOPIC = "answers";
    private static final String COMPACTED = "compacted";
    private static final SimpleRecord RECORD =
            new SimpleRecord(System.currentTimeMillis(), "value".getBytes(StandardCharsets.UTF_8));

    @RegisterExtension
    static final RunningNode NODE = new RunningNode(files -> files.withKafka(PORT));

    @BeforeAll
    static void makeTopics() throws IOException {
        CreatableTopic compacted = topic(COMPACTED);
        compacted
                .configs()
                .add(new CreatableTopicConfig().setName("cleanup.policy").setValue("compact"));
        assertThat(ask(7, create(topic(TOPIC), compacted)).errorCounts()).containsOnlyKeys(Errors.NONE);
        ask(
                4,
                new FindCoordinatorRequestData()
                        .setCoordinatorKeys(List.of("group"))); // makes the topic that keeps groups
    }

    static Stream<Arguments> odd() {
        return Stream.of(
                odd("no batch", 11, produce(MemoryRecords.EMPTY), Errors.INVALID_RECORD),
                odd("two batches", 11, produce(twoBatches()), Errors.INVALID_RECORD),
                odd("a batch of an old format", 11, produce(oldBatch()), Errors.INVALID_RECORD),
                odd(
                        "a producer's epoch without its id",
                        4,
                        new InitProducerIdRequestData().setTransactionalId(null).setProducerEpoch((short) 1),
                        Errors.INVALID_REQUEST),
                odd(
                        "a fetch session that is not there",
                        12,
                        new FetchRequestData().setSessionEpoch(5),
                        Errors.FETCH_SESSION_ID_NOT_FOUND),
                odd("an offset of a time that means nothing", 7, offset(-7), Errors.UNSUPPORTED_VERSION),
                odd("a topic made twice at once", 7, create(topic("new"), topic("new")), Errors.INVALID_REQUEST),
                odd("a node twice in an assignment", 7, create(assigned(1, 1)), Errors.INVALID_REPLICA_ASSIGNMENT),
                odd("a topic deleted twice at once", 6, delete(named(), named()), Errors.INVALID_REQUEST),
                odd(
                        "a topic deleted by name and id",
                        6,
                        delete(named().setTopicId(Uuid.randomUuid())),
                        Errors.INVALID_REQUEST),
                odd("records deleted above the end", 2, deleteRecords(TOPIC, 1000), Errors.OFFSET_OUT_OF_RANGE),
                odd("records deleted below 0", 2, deleteRecords(TOPIC, -2), Errors.OFFSET_OUT_OF_RANGE),
                odd("records deleted of a compacted topic", 2, deleteRecords(COMPACTED, 0), Errors.POLICY_VIOLATION),
                odd("a config changed twice", 1, change(TOPIC, "1", "2"), Errors.INVALID_REQUEST),
                odd("a config without a value", 1, change(TOPIC, (String) null), Errors.INVALID_REQUEST),
                odd("configs of no topic", 1, change("", "1"), Errors.INVALID_REQUEST),
                odd(
                        "a client without a name",
                        4,
                        new ApiVersionsRequestData().setClientSoftwareVersion("1"),
                        Errors.INVALID_REQUEST),
                odd(
                        "a cluster of unknown endpoints",
                        1,
                        new DescribeClusterRequestData().setEndpointType((byte) 9),
                        Errors.UNSUPPORTED_ENDPOINT_TYPE),
                odd("the quorum of a topic", 1, quorum(), Errors.UNKNOWN_TOPIC_OR_PARTITION),
                odd(
                        "an unknown kind of election",
                        2,
                        new ElectLeadersRequestData()
                                .setElectionType((byte) 9)
                                .setTopicPartitions(new ElectLeadersRequestData.TopicPartitionsCollection()),
                        Errors.INVALID_REQUEST),
                odd("a session too short", 5, join(5999), Errors.INVALID_SESSION_TIMEOUT),
                odd("a session too long", 5, join(1_800_001), Errors.INVALID_SESSION_TIMEOUT),
                odd("a position in no partition", 8, commit(), Errors.UNKNOWN_TOPIC_OR_PARTITION));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("odd")
    void shouldRefuseWhatKafkaRefuses(String what, int version, ApiMessage request, Errors why) throws IOException {
        AbstractResponse answer = ask(version, request);
        while (answer.errorCounts().keySet().stream()
                .anyMatch(error -> error.name().contains("COORDINATOR"))) {
            answer = ask(version, request); // its groups are being read
        }
        assertThat(answer.errorCounts()).as("%s: %s", what, answer).containsKey(why);
    }

    @Test
    void shouldTellOfProducers() throws IOException {
        MemoryRecords records =
                MemoryRecords.withIdempotentRecords(Compression.NONE, 1234, (short) 3, 0, RECORD, RECORD);
        assertThat(ask(11, produce(records)).errorCounts()).containsOnlyKeys(Errors.NONE);
        var told = (DescribeProducersResponseData) ask(
                        0,
                        new DescribeProducersRequestData()
                                .setTopics(new DescribeProducersRequestData.TopicRequestCollection(
                                        List.of(new DescribeProducersRequestData.TopicRequest()
                                                .setName(TOPIC)
                                                .setPartitionIndexes(List.of(0))))))
                .data();
        assertThat(told.topics().get(0).partitions().get(0).activeProducers())
                .singleElement()
                .satisfies(producer -> {
                    assertThat(producer.producerId()).isEqualTo(1234);
                    assertThat(producer.producerEpoch()).isEqualTo(3);
                    assertThat(producer.lastSequence()).isEqualTo(1);
                });
    }

    private static Arguments odd(String what, int version, ApiMessage request, Errors why) {
        return Arguments.of(what, version, request, why);
    }

    private static AbstractResponse ask(int version, ApiMessage request) throws IOException {
        try (TestConnection talk = new TestConnection(PORT)) {
            return talk.ask((short) version, request);
        }
    }

    private static ApiMessage produce(MemoryRecords records) {
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(10_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(TOPIC)
                        .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
        return request;
    }

    private static MemoryRecords twoBatches() {
        MemoryRecords one = MemoryRecords.withRecords(Compression.NONE, RECORD);
        return MemoryRecords.readableRecords(ByteBuffer.allocate(2 * one.sizeInBytes())
                .put(one.buffer())
                .put(one.buffer())
                .flip());
    }

    private static MemoryRecords oldBatch() {
        return MemoryRecords.withRecords(RecordBatch.MAGIC_VALUE_V1, Compression.NONE, RECORD);
    }

    private static ApiMessage offset(long time) {
        return new ListOffsetsRequestData()
                .setTopics(List.of(new ListOffsetsTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(time)))));
    }

    private static CreatableTopic topic(String name) {
        return new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 1);
    }

    private static CreatableTopic assigned(Integer... nodes) {
        CreatableTopic topic = topic("assigned").setNumPartitions(-1).setReplicationFactor((short) -1);
        topic.assignments().add(new CreatableReplicaAssignment().setBrokerIds(List.of(nodes)));
        return topic;
    }

    private static ApiMessage create(CreatableTopic... topics) {
        CreateTopicsRequestData request = new CreateTopicsRequestData();
        request.topics().addAll(List.of(topics));
        return request;
    }

    private static DeleteTopicState named() {
        return new DeleteTopicState().setName(TOPIC);
    }

    private static ApiMessage delete(DeleteTopicState... topics) {
        return new DeleteTopicsRequestData().setTopics(List.of(topics));
    }

    private static ApiMessage deleteRecords(String topic, long before) {
        return new DeleteRecordsRequestData()
                .setTopics(List.of(new DeleteRecordsTopic()
                        .setName(topic)
                        .setPartitions(List.of(new DeleteRecordsPartition().setOffset(before)))));
    }

    private static ApiMessage change(String topic, @Nullable String... values) {
        AlterConfigsResource resource =
                new AlterConfigsResource().setResourceType((byte) 2).setResourceName(topic);
        for (@Nullable String value : values) {
            resource.configs()
                    .mustAdd(new AlterableConfig().setName("retention.ms").setValue(value));
        }
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        return request;
    }

    private static ApiMessage quorum() {
        return new DescribeQuorumRequestData()
                .setTopics(List.of(new DescribeQuorumRequestData.TopicData()
                        .setTopicName(TOPIC)
                        .setPartitions(List.of(new DescribeQuorumRequestData.PartitionData()))));
    }

    private static ApiMessage join(int sessionMillis) {
        return new JoinGroupRequestData()
                .setGroupId("group")
                .setProtocolType("consumer")
                .setSessionTimeoutMs(sessionMillis);
    }

    private static ApiMessage commit() {
        return new OffsetCommitRequestData()
                .setGroupId("group")
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(new OffsetCommitRequestPartition().setPartitionIndex(7)))));
    }
}
