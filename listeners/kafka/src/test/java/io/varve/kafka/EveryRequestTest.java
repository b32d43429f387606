// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicCollection;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Every version of every admin request is answered, and every key that is served checks a permission. */
@Timeout(60)
class EveryRequestTest {

    private static final byte ANY = 1;
    private static final byte TOPIC = 2;

    /** These need no permission, or leave out what the client may not see. */
    private static final Set<ApiKeys> FILTERED = Set.of(
            ApiKeys.API_VERSIONS,
            ApiKeys.SASL_HANDSHAKE,
            ApiKeys.SASL_AUTHENTICATE,
            ApiKeys.METADATA,
            ApiKeys.DESCRIBE_CLUSTER,
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
            ApiKeys.LIST_GROUPS,
            ApiKeys.LIST_TRANSACTIONS);

    /** The tests of the data path cover these. */
    private static final Set<ApiKeys> DATA = Set.of(
            ApiKeys.PRODUCE,
            ApiKeys.FETCH,
            ApiKeys.LIST_OFFSETS,
            ApiKeys.OFFSET_FOR_LEADER_EPOCH,
            ApiKeys.DESCRIBE_PRODUCERS);

    /** An admin request by key and version. Where it can, it names one thing that exists and one that does not. */
    private static final Map<ApiKeys, IntFunction<ApiMessage>> REQUESTS = Map.ofEntries(
            Map.entry(
                    ApiKeys.CREATE_TOPICS,
                    version -> new CreateTopicsRequestData().setTopics(topics("made-" + version, "there", "a b"))),
            Map.entry(
                    ApiKeys.DELETE_TOPICS,
                    version -> version < 6
                            ? new DeleteTopicsRequestData().setTopicNames(List.of("made-" + version, "missing"))
                            : new DeleteTopicsRequestData()
                                    .setTopics(List.of(
                                            new DeleteTopicsRequestData.DeleteTopicState().setName("made-" + version),
                                            new DeleteTopicsRequestData.DeleteTopicState()
                                                    .setTopicId(Uuid.randomUuid())))),
            Map.entry(ApiKeys.CREATE_PARTITIONS, version -> morePartitions(2 + version)),
            Map.entry(ApiKeys.DELETE_RECORDS, version -> recordsToDelete()),
            Map.entry(ApiKeys.DESCRIBE_CONFIGS, EveryRequestTest::describeConfigs),
            Map.entry(ApiKeys.ALTER_CONFIGS, version -> alterConfigs()),
            Map.entry(ApiKeys.INCREMENTAL_ALTER_CONFIGS, version -> changeConfigs()),
            Map.entry(ApiKeys.LIST_CONFIG_RESOURCES, version -> new ListConfigResourcesRequestData()),
            Map.entry(ApiKeys.DESCRIBE_CLUSTER, version -> new DescribeClusterRequestData()),
            Map.entry(ApiKeys.DESCRIBE_LOG_DIRS, version -> new DescribeLogDirsRequestData().setTopics(null)),
            Map.entry(ApiKeys.DESCRIBE_TOPIC_PARTITIONS, version -> new DescribeTopicPartitionsRequestData()),
            Map.entry(ApiKeys.DESCRIBE_QUORUM, version -> new DescribeQuorumRequestData()),
            Map.entry(ApiKeys.ELECT_LEADERS, version -> new ElectLeadersRequestData().setTopicPartitions(elections())),
            Map.entry(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, version -> reassignments()),
            Map.entry(ApiKeys.LIST_PARTITION_REASSIGNMENTS, version -> new ListPartitionReassignmentsRequestData()));

    /** The other requests, in their newest version. */
    private static final List<ApiMessage> OTHERS = List.of(
            new JoinGroupRequestData().setGroupId("g"),
            new SyncGroupRequestData().setGroupId("g"),
            new HeartbeatRequestData().setGroupId("g"),
            new LeaveGroupRequestData().setGroupId("g"),
            new ConsumerGroupHeartbeatRequestData().setGroupId("g"),
            new StreamsGroupHeartbeatRequestData().setGroupId("g"),
            new StreamsGroupDescribeRequestData().setGroupIds(List.of("g")),
            new OffsetCommitRequestData()
                    .setGroupId("g")
                    .setTopics(List.of(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                            .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition())))),
            new OffsetFetchRequestData()
                    .setGroups(List.of(new OffsetFetchRequestData.OffsetFetchRequestGroup().setGroupId("g"))),
            new OffsetDeleteRequestData().setGroupId("g"),
            new TxnOffsetCommitRequestData()
                    .setTransactionalId("t")
                    .setGroupId("g")
                    .setTopics(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
                            .setPartitions(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition())))),
            new DescribeGroupsRequestData().setGroups(List.of("g")),
            new ConsumerGroupDescribeRequestData().setGroupIds(List.of("g")),
            new DeleteGroupsRequestData().setGroupsNames(List.of("g")),
            new ShareGroupHeartbeatRequestData().setGroupId("g"),
            new ShareGroupDescribeRequestData().setGroupIds(List.of("g")),
            new ShareFetchRequestData().setGroupId("g"),
            new ShareAcknowledgeRequestData().setGroupId("g"),
            new DescribeShareGroupOffsetsRequestData()
                    .setGroups(List.of(new DescribeShareGroupOffsetsRequestGroup().setGroupId("g"))),
            new AlterShareGroupOffsetsRequestData().setGroupId("g"),
            new DeleteShareGroupOffsetsRequestData().setGroupId("g"),
            new FindCoordinatorRequestData().setCoordinatorKeys(List.of("g")),
            new DescribeAclsRequestData()
                    .setResourceTypeFilter(ANY)
                    .setPatternTypeFilter(ANY)
                    .setOperation(ANY)
                    .setPermissionType(ANY),
            new CreateAclsRequestData()
                    .setCreations(List.of(new CreateAclsRequestData.AclCreation()
                            .setResourceType(TOPIC)
                            .setResourcePatternType((byte) 3)
                            .setOperation((byte) 3)
                            .setPermissionType((byte) 3))),
            new DeleteAclsRequestData()
                    .setFilters(List.of(new DeleteAclsRequestData.DeleteAclsFilter()
                            .setResourceTypeFilter(ANY)
                            .setPatternTypeFilter(ANY)
                            .setOperation(ANY)
                            .setPermissionType(ANY))),
            new DescribeUserScramCredentialsRequestData(),
            new AlterUserScramCredentialsRequestData()
                    .setDeletions(
                            List.of(new AlterUserScramCredentialsRequestData.ScramCredentialDeletion().setName("u"))),
            new DescribeClientQuotasRequestData(),
            new AlterClientQuotasRequestData().setEntries(List.of(new AlterClientQuotasRequestData.EntryData())),
            new AddPartitionsToTxnRequestData()
                    .setV3AndBelowTransactionalId("t")
                    .setV3AndBelowTopics(new AddPartitionsToTxnTopicCollection(List.of(new AddPartitionsToTxnTopic()
                                    .setName("there")
                                    .setPartitions(List.of(0)))
                            .iterator())),
            new AddOffsetsToTxnRequestData().setTransactionalId("t").setGroupId("g"),
            new EndTxnRequestData().setTransactionalId("t"),
            new DescribeTransactionsRequestData().setTransactionalIds(List.of("t")),
            new WriteTxnMarkersRequestData()
                    .setMarkers(List.of(new WritableTxnMarker()
                            .setTopics(List.of(new WritableTxnMarkerTopic()
                                    .setName("there")
                                    .setPartitionIndexes(List.of(0)))))),
            new InitProducerIdRequestData().setTransactionalId(null));

    @AutoClose
    private final TestListener listener = new TestListener();

    @Test
    void shouldAnswerEveryVersionThatItAdvertises() throws IOException {
        listener.node.topics("there");
        for (ApiKeys key : new TreeSet<>(REQUESTS.keySet())) { // Topics are created before they are deleted.
            ApiVersion range = served().apiKeys().find(key.id);
            assertThat(range).as(key.toString()).isNotNull();
            for (short version = range.minVersion(); version <= range.maxVersion(); version++) {
                assertThat(listener.ask(version, REQUESTS.get(key).apply(version))
                                .data()
                                .toString())
                        .as("%s version %d", key, version)
                        .doesNotContain("errorCode=-1");
            }
        }
    }

    @Test
    void shouldRefuseEveryRequestOfAClientWithoutPermissions() throws IOException {
        listener.node.topics("there").withGroups().security.enforce();
        int commands = listener.node.commands.size();
        for (ApiVersion range : served().apiKeys()) {
            ApiKeys key = ApiKeys.forId(range.apiKey());
            if (FILTERED.contains(key) || DATA.contains(key)) {
                continue;
            }
            ApiMessage request = REQUESTS.containsKey(key)
                    ? REQUESTS.get(key).apply(range.maxVersion())
                    : OTHERS.stream()
                            .filter(one -> one.apiKey() == key.id)
                            .findFirst()
                            .orElseThrow(() -> new AssertionError(key + " needs a sample request"));
            assertThat(listener.ask(range.maxVersion(), request).data().toString())
                    .as(key.toString())
                    .containsPattern("[eE]rrorCode=(29|30|31|53)\\b");
        }
        assertThat(listener.node.commands).hasSize(commands);
    }

    @Test
    void shouldLeaveHiddenTopicsOutOfListings() throws IOException {
        listener.node.topics("secret");
        List<ApiMessage> listings =
                List.of(new MetadataRequestData().setTopics(null), new DescribeTopicPartitionsRequestData());
        for (ApiMessage request : listings) {
            assertThat(listener.ask(request.highestSupportedVersion(), request)
                            .data()
                            .toString())
                    .contains("secret");
        }
        listener.node.security.enforce();
        for (ApiMessage request : listings) {
            assertThat(listener.ask(request.highestSupportedVersion(), request)
                            .data()
                            .toString())
                    .doesNotContain("secret");
        }
    }

    private ApiVersionsResponseData served() throws IOException {
        return (ApiVersionsResponseData)
                listener.ask(0, new ApiVersionsRequestData()).data();
    }

    private static CreatableTopicCollection topics(String... names) {
        CreatableTopicCollection topics = new CreatableTopicCollection();
        for (String name : names) {
            topics.add(new CreatableTopic().setName(name).setNumPartitions(-1).setReplicationFactor((short) -1));
        }
        return topics;
    }

    private static ApiMessage morePartitions(int count) {
        CreatePartitionsRequestData request = new CreatePartitionsRequestData();
        for (String name : List.of("there", "missing")) {
            request.topics()
                    .add(new CreatePartitionsRequestData.CreatePartitionsTopic()
                            .setName(name)
                            .setCount(count)
                            .setAssignments(null));
        }
        return request;
    }

    private static ApiMessage recordsToDelete() {
        return new DeleteRecordsRequestData()
                .setTopics(List.of("there", "missing").stream()
                        .map(name -> new DeleteRecordsRequestData.DeleteRecordsTopic()
                                .setName(name)
                                .setPartitions(
                                        List.of(new DeleteRecordsRequestData.DeleteRecordsPartition().setOffset(-1))))
                        .toList());
    }

    private static ApiMessage describeConfigs(int version) {
        return new DescribeConfigsRequestData()
                .setIncludeSynonyms(true)
                .setIncludeDocumentation(version >= 3)
                .setResources(List.of("there", "missing").stream()
                        .map(name -> new DescribeConfigsRequestData.DescribeConfigsResource()
                                .setResourceType(TOPIC)
                                .setResourceName(name)
                                .setConfigurationKeys(null))
                        .toList());
    }

    private static ApiMessage alterConfigs() {
        AlterConfigsRequestData request = new AlterConfigsRequestData();
        for (String name : List.of("there", "missing")) {
            AlterConfigsRequestData.AlterConfigsResource resource = new AlterConfigsRequestData.AlterConfigsResource()
                    .setResourceType(TOPIC)
                    .setResourceName(name);
            resource.configs()
                    .add(new AlterConfigsRequestData.AlterableConfig()
                            .setName("retention.ms")
                            .setValue("1000000"));
            request.resources().add(resource);
        }
        return request;
    }

    private static ApiMessage changeConfigs() {
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        for (String name : List.of("there", "missing")) {
            IncrementalAlterConfigsRequestData.AlterConfigsResource resource =
                    new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                            .setResourceType(TOPIC)
                            .setResourceName(name);
            resource.configs()
                    .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                            .setName("retention.ms")
                            .setValue("2000000"));
            request.resources().add(resource);
        }
        return request;
    }

    private static ApiMessage reassignments() {
        List<AlterPartitionReassignmentsRequestData.ReassignablePartition> partitions = List.of(
                new AlterPartitionReassignmentsRequestData.ReassignablePartition().setReplicas(List.of(1)),
                new AlterPartitionReassignmentsRequestData.ReassignablePartition().setReplicas(null));
        return new AlterPartitionReassignmentsRequestData()
                .setTopics(Stream.of("there", "missing")
                        .map(name -> new AlterPartitionReassignmentsRequestData.ReassignableTopic()
                                .setName(name)
                                .setPartitions(partitions))
                        .toList());
    }

    private static ElectLeadersRequestData.TopicPartitionsCollection elections() {
        ElectLeadersRequestData.TopicPartitionsCollection topics =
                new ElectLeadersRequestData.TopicPartitionsCollection();
        for (String name : List.of("there", "missing")) {
            topics.add(
                    new ElectLeadersRequestData.TopicPartitions().setTopic(name).setPartitions(List.of(0)));
        }
        return topics;
    }
}
