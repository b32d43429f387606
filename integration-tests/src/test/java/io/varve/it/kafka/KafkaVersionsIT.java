// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewTopic;
import io.varve.client.VarveClient;
import io.varve.it.process.ClusterProcesses;
import io.varve.kafka.fixture.TestConnection;
import io.varve.proto.Ports;
import io.varve.proto.Uuids;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopicCollection;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Every version that a node says it has: some client asks with it. */
@Timeout(180)
class KafkaVersionsIT {
    private static final int PORT = Ports.run(1);
    private static final String TOPIC = "versions";
    private static final String MISSING = "missing";
    private static final Uuid MISSING_ID = new Uuid(7, 7);
    private static final byte[] VALUE = "value".getBytes(StandardCharsets.UTF_8);

    @TempDir
    static Path directory;

    private static ClusterProcesses nodes;
    private static List<ApiVersion> served;
    private static Uuid topicId;

    @BeforeAll
    static void start() throws IOException {
        nodes = ClusterProcesses.format(directory, 1, (id, files) -> files.withKafka(PORT));
        nodes.startAll();
        try (VarveClient client = nodes.client()) {
            client.admin().createTopic(NewTopic.of(TOPIC, 2)).join();
            UUID id = Uuids.fromText(client.admin().describeTopic(TOPIC).join().topicId());
            topicId = new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
        }
        try (TestConnection talk = new TestConnection(PORT)) {
            AbstractResponse answer = talk.ask((short) 0, new ApiVersionsRequestData());
            served = List.copyOf(((ApiVersionsResponseData) answer.data()).apiKeys());
        }
    }

    @AfterAll
    static void stop() throws IOException {
        try (ClusterProcesses ending = nodes) {
            ending.stopAll();
            assertThat(ending.errorLines()).isEmpty();
        }
    }

    @Test
    void shouldTellWhatItHasInEveryVersion() throws IOException {
        expect(
                version -> new ApiVersionsRequestData()
                        .setClientSoftwareName("varve")
                        .setClientSoftwareVersion("1"),
                Errors.NONE);
    }

    @Test
    void shouldSendAwayAClientThatExpectsAnotherNodeOrCluster() throws IOException {
        try (TestConnection talk = new TestConnection(PORT)) {
            String cluster = ((MetadataResponseData)
                            talk.ask((short) 12, new MetadataRequestData()).data())
                    .clusterId();

            assertThat(greet(talk, cluster, 1)).isEqualTo(Errors.NONE);
            assertThat(greet(talk, cluster, 2)).isEqualTo(Errors.REBOOTSTRAP_REQUIRED);
            assertThat(greet(talk, MISSING_ID.toString(), 1)).isEqualTo(Errors.REBOOTSTRAP_REQUIRED);
            assertThat(greet(talk, cluster, -1)).isEqualTo(Errors.INVALID_REQUEST);
        }
    }

    private static Errors greet(TestConnection talk, String cluster, int node) throws IOException {
        var request = new ApiVersionsRequestData()
                .setClientSoftwareName("varve")
                .setClientSoftwareVersion("1")
                .setClusterId(cluster)
                .setNodeId(node);
        return Errors.forCode(
                ((ApiVersionsResponseData) talk.ask((short) 5, request).data()).errorCode());
    }

    @Test
    void shouldTellWhatItHasToClientsOfTheFuture() throws IOException {
        try (TestConnection talk = new TestConnection(PORT)) {
            talk.send(Short.MAX_VALUE, (short) 4, new ApiVersionsRequestData());
            AbstractResponse answer = talk.answer(ApiKeys.API_VERSIONS, (short) 0);
            assertThat(answer.errorCounts()).containsOnlyKeys(Errors.UNSUPPORTED_VERSION);
            assertThat(((ApiVersionsResponseData) answer.data()).apiKeys()).hasSameSizeAs(served);
        }
    }

    @Test
    void shouldFindTopicsInEveryVersion() throws IOException {
        expect(
                version -> new MetadataRequestData()
                        .setTopics(List.of(
                                new MetadataRequestTopic().setName(TOPIC),
                                new MetadataRequestTopic().setName(MISSING))),
                Errors.NONE,
                Errors.UNKNOWN_TOPIC_OR_PARTITION);
        expect(version -> new MetadataRequestData().setTopics(version == 0 ? List.of() : null), Errors.NONE);
        expect(
                version -> new MetadataRequestData()
                        .setTopics(
                                version < 12
                                        ? List.of()
                                        : List.of(
                                                new MetadataRequestTopic()
                                                        .setName(null)
                                                        .setTopicId(topicId),
                                                new MetadataRequestTopic()
                                                        .setName("") // as Java's clients do
                                                        .setTopicId(topicId),
                                                new MetadataRequestTopic()
                                                        .setName(null)
                                                        .setTopicId(MISSING_ID))),
                Errors.NONE,
                Errors.UNKNOWN_TOPIC_ID);
    }

    @Test
    void shouldTakeAndGiveRecordsInEveryVersion() throws IOException {
        expect(version -> produce(TOPIC, topicId), Errors.NONE);
        expect(version -> produce(MISSING, MISSING_ID), Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.UNKNOWN_TOPIC_ID);
        for (AbstractResponse answer : expect(version -> fetch(TOPIC, topicId, 0), Errors.NONE)) {
            FetchResponseData data = (FetchResponseData) answer.data();
            MemoryRecords records =
                    (MemoryRecords) data.responses().get(0).partitions().get(0).records();
            assertThat(records.records().iterator().next().value().remaining()).isEqualTo(VALUE.length);
        }
        expect(version -> fetch(TOPIC, topicId, 1_000_000), Errors.OFFSET_OUT_OF_RANGE);
        expect(version -> fetch(MISSING, MISSING_ID, 0), Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.UNKNOWN_TOPIC_ID);
        expect(
                version ->
                        new InitProducerIdRequestData().setTransactionalId(null).setTransactionTimeoutMs(1),
                Errors.NONE);
    }

    @Test
    void shouldTellOffsetsInEveryVersion() throws IOException {
        for (long time : new long[] {
            0, ListOffsetsRequest.EARLIEST_TIMESTAMP, ListOffsetsRequest.LATEST_TIMESTAMP, Long.MAX_VALUE
        }) {
            expect(version -> offsets(TOPIC, time), Errors.NONE);
        }
        expect(version -> offsets(MISSING, 0), Errors.UNKNOWN_TOPIC_OR_PARTITION);
        expect(version -> epochs(TOPIC), Errors.NONE);
        expect(version -> epochs(MISSING), Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void shouldTellAboutGroupsInEveryVersion() throws IOException {
        expect(version -> coordinator(version, (byte) 0, "group"), Errors.NONE);
        expect(version -> new ListGroupsRequestData(), Errors.NONE);
        expect(
                version -> new DescribeGroupsRequestData().setGroups(List.of(MISSING)),
                Errors.NONE,
                Errors.GROUP_ID_NOT_FOUND);
        expect(
                version -> new ConsumerGroupDescribeRequestData().setGroupIds(List.of(MISSING)),
                Errors.GROUP_ID_NOT_FOUND);
        expect(version -> new DeleteGroupsRequestData().setGroupsNames(List.of(MISSING)), Errors.GROUP_ID_NOT_FOUND);
        expect(version -> new OffsetDeleteRequestData().setGroupId(MISSING), Errors.GROUP_ID_NOT_FOUND);
        expect(
                version -> new ConsumerGroupHeartbeatRequestData()
                        .setGroupId("new-" + version)
                        .setMemberId(version == 0 ? "" : Uuid.randomUuid().toString())
                        .setRebalanceTimeoutMs(1000)
                        .setSubscribedTopicNames(List.of(TOPIC))
                        .setTopicPartitions(List.of()),
                Errors.NONE);
    }

    @Test
    void shouldAnswerTransactionRequestsInEveryVersion() throws IOException {
        expect(version -> coordinator(version, (byte) (version == 0 ? 0 : 1), "transaction"), Errors.NONE);
        expect(
                version -> new InitProducerIdRequestData()
                        .setTransactionalId("transaction")
                        .setTransactionTimeoutMs(60_000),
                Errors.NONE);
        expect(
                version -> new DescribeTransactionsRequestData().setTransactionalIds(List.of("transaction")),
                Errors.NONE);
        expect(version -> new ListTransactionsRequestData(), Errors.NONE);
        expect(
                version -> new AddOffsetsToTxnRequestData()
                        .setTransactionalId(MISSING)
                        .setGroupId("group"),
                Errors.INVALID_PRODUCER_ID_MAPPING);
        expect(version -> new EndTxnRequestData().setTransactionalId(MISSING), Errors.INVALID_PRODUCER_ID_MAPPING);
    }

    @Test
    void shouldAnswerShareRequestsInEveryVersion() throws IOException {
        expect(version -> coordinator(version, (byte) 0, "queue"), Errors.NONE);
        expect(version -> new AlterShareGroupOffsetsRequestData().setGroupId("queue"), Errors.NONE);
        expect(version -> new DeleteShareGroupOffsetsRequestData().setGroupId("queue"), Errors.NONE);
        expect(
                version -> new DescribeShareGroupOffsetsRequestData()
                        .setGroups(List.of(new DescribeShareGroupOffsetsRequestGroup().setGroupId("queue"))),
                Errors.NONE);
        expect(
                version -> new ShareGroupHeartbeatRequestData()
                        .setGroupId("queue")
                        .setMemberId("member")
                        .setSubscribedTopicNames(List.of(TOPIC)),
                Errors.NONE);
        expect(version -> new ShareGroupDescribeRequestData().setGroupIds(List.of("queue")), Errors.NONE);
        expect(version -> new ShareFetchRequestData().setGroupId("queue").setMemberId("member"), Errors.NONE);
        expect(
                version -> new ShareAcknowledgeRequestData()
                        .setGroupId("queue")
                        .setMemberId("member")
                        .setShareSessionEpoch(1),
                Errors.SHARE_SESSION_NOT_FOUND);
    }

    @Test
    void shouldHaveMembersOfEveryAge() throws Exception {
        expect(version -> coordinator(version, (byte) 0, "group"), Errors.NONE); // makes the topic that keeps groups
        expect(version -> new ListGroupsRequestData(), Errors.NONE); // all of it is read
        // The first rebalance of each group waits for 3 s, so the members run concurrently.
        List<FutureTask<Integer>> members = IntStream.rangeClosed(0, 10)
                .mapToObj(age -> new FutureTask<>(() -> commitAsMember(age)))
                .toList();
        members.forEach(member -> new Thread(member).start());
        for (int age = 0; age < members.size(); age++) {
            assertThat(members.get(age).get()).isEqualTo(age);
        }
    }

    /** Commits its age as the offset, and returns the offset that it reads back. */
    private static int commitAsMember(int age) throws IOException {
        try (TestConnection talk = new TestConnection(PORT)) {
            KafkaMember member = new KafkaMember(talk, age);
            member.joinAndSync();
            member.beat();
            member.commit(TOPIC, topicId, age);
            int committed = Math.toIntExact(member.committed(TOPIC, topicId));
            member.leave();
            return committed;
        }
    }

    /** Asks in each version that is served, and returns the answers. */
    private static List<AbstractResponse> expect(IntFunction<ApiMessage> request, Errors... allowed)
            throws IOException {
        ApiKeys key = ApiKeys.forId(request.apply(0).apiKey());
        ApiVersion range = served.stream()
                .filter(one -> one.apiKey() == key.id)
                .findFirst()
                .orElseThrow();
        List<AbstractResponse> answers = new ArrayList<>();
        for (short version = (short) Math.max(range.minVersion(), key.oldestVersion());
                version <= range.maxVersion();
                version++) {
            AbstractResponse answer = ask(version, request.apply(version));
            Set<Errors> errors = EnumSet.noneOf(Errors.class);
            errors.addAll(answer.errorCounts().keySet());
            if (errors.size() > 1) {
                errors.remove(Errors.NONE); // of the answer as a whole
            }
            assertThat(errors).as("%s version %d: %s", key, version, answer).isSubsetOf(allowed);
            answers.add(answer);
        }
        return answers;
    }

    /** Retries while the node loads a coordinator, as clients do. */
    private static AbstractResponse ask(short version, ApiMessage request) throws IOException {
        try (TestConnection talk = new TestConnection(PORT)) {
            AbstractResponse answer = talk.ask(version, request);
            while (answer.errorCounts().containsKey(Errors.COORDINATOR_LOAD_IN_PROGRESS)
                    || answer.errorCounts().containsKey(Errors.NOT_COORDINATOR)
                    || answer.errorCounts().containsKey(Errors.COORDINATOR_NOT_AVAILABLE)) {
                answer = talk.ask(version, request);
            }
            return answer;
        }
    }

    private static ProduceRequestData produce(String topic, Uuid id) {
        TopicProduceDataCollection topics = new TopicProduceDataCollection();
        topics.add(new TopicProduceData()
                .setName(topic)
                .setTopicId(id)
                .setPartitionData(List.of(new PartitionProduceData()
                        .setIndex(0)
                        .setRecords(MemoryRecords.withRecords(
                                Compression.NONE, new SimpleRecord(System.currentTimeMillis(), VALUE))))));
        return new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000).setTopicData(topics);
    }

    private static FetchRequestData fetch(String topic, Uuid id, long offset) {
        return new FetchRequestData()
                .setMaxWaitMs(10_000)
                .setMinBytes(1)
                .setMaxBytes(1 << 20)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(topic)
                        .setTopicId(id)
                        .setPartitions(List.of(new FetchPartition()
                                .setPartition(0)
                                .setFetchOffset(offset)
                                .setPartitionMaxBytes(1 << 20)))));
    }

    private static ListOffsetsRequestData offsets(String topic, long time) {
        return new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setTopics(List.of(new ListOffsetsTopic()
                        .setName(topic)
                        .setPartitions(List.of(
                                new ListOffsetsPartition().setPartitionIndex(0).setTimestamp(time)))));
    }

    private static OffsetForLeaderEpochRequestData epochs(String topic) {
        OffsetForLeaderTopicCollection topics = new OffsetForLeaderTopicCollection();
        topics.add(new OffsetForLeaderTopic()
                .setTopic(topic)
                .setPartitions(
                        List.of(new OffsetForLeaderPartition().setPartition(0).setLeaderEpoch(1))));
        return new OffsetForLeaderEpochRequestData().setTopics(topics);
    }

    private static FindCoordinatorRequestData coordinator(int version, byte type, String key) {
        FindCoordinatorRequestData request = new FindCoordinatorRequestData().setKeyType(type);
        return version < 4 ? request.setKey(key) : request.setCoordinatorKeys(List.of(key));
    }
}
