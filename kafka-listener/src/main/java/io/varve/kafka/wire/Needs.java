// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.kafka.port.Entrance.Permissions;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * What a request needs of its caller, by its key. Those that are about several topics, each by itself, look in their handlers:
 * their entries are empty. A key without an entry cannot be served.
 */
final class Needs {

    /** What Kafka calls the cluster in its rules. */
    static final String CLUSTER = "kafka-cluster";

    private static final Map<ApiKeys, List<Need<?>>> ALL = new EnumMap<>(ApiKeys.class);

    /** @param names of the things that a request is about; ids of topics are looked up */
    private record Need<Q>(Operation operation, Resource resource, Names<Q> names) {}

    private interface Names<Q> {
        Stream<String> of(Q request, Function<Uuid, String> topicNames);
    }

    static {
        // Everybody, or each topic by itself in the handler.
        Stream.of(
                        ApiKeys.API_VERSIONS,
                        ApiKeys.SASL_HANDSHAKE,
                        ApiKeys.SASL_AUTHENTICATE,
                        ApiKeys.METADATA,
                        ApiKeys.DESCRIBE_CLUSTER,
                        ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
                        ApiKeys.PRODUCE,
                        ApiKeys.FETCH,
                        ApiKeys.LIST_OFFSETS,
                        ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                        ApiKeys.DESCRIBE_PRODUCERS,
                        ApiKeys.LIST_GROUPS)
                .forEach(key -> ALL.put(key, List.of()));
        cluster(Operation.OPERATION_IDEMPOTENT_WRITE, ApiKeys.INIT_PRODUCER_ID);
        cluster(Operation.OPERATION_DESCRIBE, ApiKeys.DESCRIBE_LOG_DIRS);
        cluster(Operation.OPERATION_DESCRIBE, ApiKeys.DESCRIBE_QUORUM);
        cluster(Operation.OPERATION_DESCRIBE, ApiKeys.LIST_PARTITION_REASSIGNMENTS);
        cluster(Operation.OPERATION_ALTER, ApiKeys.ALTER_PARTITION_REASSIGNMENTS);
        cluster(Operation.OPERATION_ALTER, ApiKeys.ELECT_LEADERS);
        cluster(Operation.OPERATION_DESCRIBE_CONFIGS, ApiKeys.LIST_CONFIG_RESOURCES);
        cluster(Operation.OPERATION_DESCRIBE, ApiKeys.DESCRIBE_ACLS);
        cluster(Operation.OPERATION_ALTER, ApiKeys.CREATE_ACLS);
        cluster(Operation.OPERATION_ALTER, ApiKeys.DELETE_ACLS);
        cluster(Operation.OPERATION_DESCRIBE, ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS);
        cluster(Operation.OPERATION_ALTER, ApiKeys.ALTER_USER_SCRAM_CREDENTIALS);
        cluster(Operation.OPERATION_DESCRIBE_CONFIGS, ApiKeys.DESCRIBE_CLIENT_QUOTAS);
        cluster(Operation.OPERATION_ALTER_CONFIGS, ApiKeys.ALTER_CLIENT_QUOTAS);
        groups();
        topics();
        configs();
    }

    private Needs() {}

    private static void cluster(Operation operation, ApiKeys key) {
        ALL.put(key, List.of(new Need<>(operation, Resource.RESOURCE_CLUSTER, (request, ids) -> Stream.of(CLUSTER))));
    }

    private static <Q> Need<Q> group(Operation operation, Function<Q, Stream<String>> names) {
        return new Need<>(operation, Resource.RESOURCE_GROUP, (request, ids) -> names.apply(request));
    }

    private static <Q> Need<Q> topic(Operation operation, Names<Q> names) {
        return new Need<>(operation, Resource.RESOURCE_TOPIC, names);
    }

    private static void groups() {
        Operation read = Operation.OPERATION_READ;
        Operation describe = Operation.OPERATION_DESCRIBE;
        ALL.put(
                ApiKeys.FIND_COORDINATOR,
                List.of(Needs.<FindCoordinatorRequestData>group(
                        describe,
                        q -> q.coordinatorKeys().isEmpty() ? Stream.of(q.key()) : q.coordinatorKeys().stream())));
        ALL.put(ApiKeys.JOIN_GROUP, List.of(Needs.<JoinGroupRequestData>group(read, q -> Stream.of(q.groupId()))));
        ALL.put(ApiKeys.SYNC_GROUP, List.of(Needs.<SyncGroupRequestData>group(read, q -> Stream.of(q.groupId()))));
        ALL.put(ApiKeys.HEARTBEAT, List.of(Needs.<HeartbeatRequestData>group(read, q -> Stream.of(q.groupId()))));
        ALL.put(ApiKeys.LEAVE_GROUP, List.of(Needs.<LeaveGroupRequestData>group(read, q -> Stream.of(q.groupId()))));
        ALL.put(
                ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                List.of(
                        Needs.<ConsumerGroupHeartbeatRequestData>group(read, q -> Stream.of(q.groupId())),
                        Needs.<ConsumerGroupHeartbeatRequestData>topic(
                                read, (q, ids) -> all(q.subscribedTopicNames()))));
        ALL.put(
                ApiKeys.OFFSET_COMMIT,
                List.of(
                        Needs.<OffsetCommitRequestData>group(read, q -> Stream.of(q.groupId())),
                        Needs.<OffsetCommitRequestData>topic(
                                read, (q, ids) -> q.topics().stream().map(t -> name(t.name(), t.topicId(), ids)))));
        ALL.put(
                ApiKeys.OFFSET_FETCH,
                List.of(
                        Needs.<OffsetFetchRequestData>group(
                                describe,
                                q -> q.groups().isEmpty()
                                        ? Stream.of(q.groupId())
                                        : q.groups().stream().map(g -> g.groupId())),
                        Needs.<OffsetFetchRequestData>topic(
                                describe,
                                (q, ids) -> Stream.concat(
                                        all(q.topics()).map(t -> t.name()),
                                        q.groups().stream()
                                                .flatMap(g -> all(g.topics()))
                                                .map(t -> name(t.name(), t.topicId(), ids))))));
        ALL.put(
                ApiKeys.OFFSET_DELETE,
                List.of(
                        Needs.<OffsetDeleteRequestData>group(Operation.OPERATION_DELETE, q -> Stream.of(q.groupId())),
                        Needs.<OffsetDeleteRequestData>topic(
                                read, (q, ids) -> q.topics().stream().map(t -> t.name()))));
        ALL.put(
                ApiKeys.DESCRIBE_GROUPS,
                List.of(Needs.<DescribeGroupsRequestData>group(describe, q -> q.groups().stream())));
        ALL.put(
                ApiKeys.CONSUMER_GROUP_DESCRIBE,
                List.of(Needs.<ConsumerGroupDescribeRequestData>group(describe, q -> q.groupIds().stream())));
        ALL.put(
                ApiKeys.DELETE_GROUPS,
                List.of(Needs.<DeleteGroupsRequestData>group(
                        Operation.OPERATION_DELETE, q -> q.groupsNames().stream())));
    }

    private static void topics() {
        ALL.put(
                ApiKeys.CREATE_TOPICS,
                List.of(Needs.<CreateTopicsRequestData>topic(
                        Operation.OPERATION_CREATE,
                        (q, ids) -> q.topics().stream().map(t -> t.name()))));
        ALL.put(
                ApiKeys.DELETE_TOPICS,
                List.of(Needs.<DeleteTopicsRequestData>topic(
                        Operation.OPERATION_DELETE,
                        (q, ids) -> Stream.concat(
                                q.topicNames().stream(),
                                q.topics().stream().map(t -> name(t.name(), t.topicId(), ids))))));
        ALL.put(
                ApiKeys.CREATE_PARTITIONS,
                List.of(Needs.<CreatePartitionsRequestData>topic(
                        Operation.OPERATION_ALTER,
                        (q, ids) -> q.topics().stream().map(t -> t.name()))));
        ALL.put(
                ApiKeys.DELETE_RECORDS,
                List.of(Needs.<DeleteRecordsRequestData>topic(
                        Operation.OPERATION_DELETE,
                        (q, ids) -> q.topics().stream().map(t -> t.name()))));
    }

    private record Thing(byte type, String name) {}

    private static void configs() {
        ALL.put(
                ApiKeys.DESCRIBE_CONFIGS,
                Needs.<DescribeConfigsRequestData>ofConfigs(
                        Operation.OPERATION_DESCRIBE_CONFIGS,
                        q -> q.resources().stream().map(r -> new Thing(r.resourceType(), r.resourceName()))));
        ALL.put(
                ApiKeys.ALTER_CONFIGS,
                Needs.<AlterConfigsRequestData>ofConfigs(
                        Operation.OPERATION_ALTER_CONFIGS,
                        q -> q.resources().stream().map(r -> new Thing(r.resourceType(), r.resourceName()))));
        ALL.put(
                ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                Needs.<IncrementalAlterConfigsRequestData>ofConfigs(
                        Operation.OPERATION_ALTER_CONFIGS,
                        q -> q.resources().stream().map(r -> new Thing(r.resourceType(), r.resourceName()))));
    }

    private static <Q> List<Need<?>> ofConfigs(Operation operation, Function<Q, Stream<Thing>> things) {
        byte topic = ConfigResource.Type.TOPIC.id();
        byte group = ConfigResource.Type.GROUP.id();
        return List.of(
                Needs.<Q>topic(operation, (q, ids) -> named(things.apply(q), topic)),
                Needs.<Q>group(operation, q -> named(things.apply(q), group)),
                new Need<Q>(
                        operation,
                        Resource.RESOURCE_CLUSTER,
                        (q, ids) -> things.apply(q)
                                .filter(t -> t.type() != topic && t.type() != group)
                                .map(t -> CLUSTER)));
    }

    private static Stream<String> named(Stream<Thing> things, byte type) {
        return things.filter(t -> t.type() == type).map(Thing::name);
    }

    private static <T> Stream<T> all(@Nullable Collection<T> some) {
        return some == null ? Stream.empty() : some.stream();
    }

    /** Of an id that nobody has: the answer says so. */
    private static String name(@Nullable String name, Uuid id, Function<Uuid, String> topicNames) {
        return name == null || name.isEmpty() ? topicNames.apply(id) : name;
    }

    static boolean isKnown(ApiKeys key) {
        return ALL.containsKey(key);
    }

    /** Why not, for the whole request; {@code NONE} if the caller may. */
    @SuppressWarnings("unchecked") // a key's requests are all of one class
    static Errors refusal(ApiKeys key, ApiMessage request, Permissions permissions, Function<Uuid, String> topicNames) {
        for (Need<?> need : Objects.requireNonNull(ALL.get(key))) {
            boolean mayAll = ((Need<ApiMessage>) need)
                    .names()
                    .of(request, topicNames)
                    .filter(name -> name != null && !name.isEmpty())
                    .distinct()
                    .allMatch(name -> permissions.may(need.operation(), need.resource(), name));
            if (!mayAll) {
                return switch (need.resource()) {
                    case RESOURCE_TOPIC -> Errors.TOPIC_AUTHORIZATION_FAILED;
                    case RESOURCE_GROUP -> Errors.GROUP_AUTHORIZATION_FAILED;
                    default -> Errors.CLUSTER_AUTHORIZATION_FAILED;
                };
            }
        }
        return Errors.NONE;
    }
}
