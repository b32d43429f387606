// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.broker.security.Caller;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * The permissions that a request needs as a whole, by its key. A request that names several topics or groups is authorized item by
 * item in its handler, as in Kafka. A key without an entry cannot be served.
 */
final class Needs {

    /** What Kafka calls the cluster in its rules. */
    static final String CLUSTER = "kafka-cluster";

    private static final Map<ApiKeys, List<Need<?>>> ALL = new EnumMap<>(ApiKeys.class);

    /** @param names of the resources that a request is about */
    private record Need<Q>(Operation operation, Resource resource, Function<Q, Stream<String>> names) {}

    static {
        // Open to every client, or authorized item by item in the handler.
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
                        ApiKeys.CREATE_TOPICS,
                        ApiKeys.DELETE_TOPICS,
                        ApiKeys.CREATE_PARTITIONS,
                        ApiKeys.DELETE_RECORDS,
                        ApiKeys.DESCRIBE_CONFIGS,
                        ApiKeys.ALTER_CONFIGS,
                        ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                        ApiKeys.FIND_COORDINATOR,
                        ApiKeys.OFFSET_FETCH,
                        ApiKeys.DESCRIBE_GROUPS,
                        ApiKeys.CONSUMER_GROUP_DESCRIBE,
                        ApiKeys.DELETE_GROUPS,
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
    }

    private Needs() {}

    private static void cluster(Operation operation, ApiKeys key) {
        ALL.put(key, List.of(new Need<>(operation, Resource.RESOURCE_CLUSTER, request -> Stream.of(CLUSTER))));
    }

    private static <Q> Need<Q> group(Operation operation, Function<Q, String> id) {
        return new Need<>(operation, Resource.RESOURCE_GROUP, request -> Stream.of(id.apply(request)));
    }

    private static void groups() {
        Operation read = Operation.OPERATION_READ;
        ALL.put(ApiKeys.JOIN_GROUP, List.of(group(read, JoinGroupRequestData::groupId)));
        ALL.put(ApiKeys.SYNC_GROUP, List.of(group(read, SyncGroupRequestData::groupId)));
        ALL.put(ApiKeys.HEARTBEAT, List.of(group(read, HeartbeatRequestData::groupId)));
        ALL.put(ApiKeys.LEAVE_GROUP, List.of(group(read, LeaveGroupRequestData::groupId)));
        ALL.put(
                ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                List.of(
                        group(read, ConsumerGroupHeartbeatRequestData::groupId),
                        new Need<ConsumerGroupHeartbeatRequestData>(
                                read,
                                Resource.RESOURCE_TOPIC,
                                q -> Stream.ofNullable(q.subscribedTopicNames()).flatMap(List::stream))));
        // The handlers of these two authorize each topic.
        ALL.put(ApiKeys.OFFSET_COMMIT, List.of(group(read, OffsetCommitRequestData::groupId)));
        ALL.put(ApiKeys.OFFSET_DELETE, List.of(group(Operation.OPERATION_DELETE, OffsetDeleteRequestData::groupId)));
    }

    static boolean isKnown(ApiKeys key) {
        return ALL.containsKey(key);
    }

    /** Why not, for the whole request; {@code NONE} if the caller may. */
    @SuppressWarnings("unchecked") // a key's requests are all of one class
    static Errors refusal(ApiKeys key, ApiMessage request, Caller permissions) {
        for (Need<?> need : Objects.requireNonNull(ALL.get(key))) {
            boolean mayAll = ((Need<ApiMessage>) need)
                    .names()
                    .apply(request)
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
