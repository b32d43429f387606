// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;

/** Adapts the requests that the tests send, and the responses that they receive. */
final class Messages {
    private static final Set<String> NUMBERED_FIELDS = Set.of(
            "committedLeaderEpoch",
            "currentLeaderEpoch",
            "epoch",
            "lastFetchedEpoch",
            "leaderEpoch",
            "addingReplicas",
            "brokerId",
            "brokerIds",
            "controllerId",
            "eligibleLeaderReplicas",
            "isrNodes",
            "lastKnownElr",
            "leaderId",
            "nodeId",
            "offlineReplicas",
            "preferredReadReplica",
            "removingReplicas",
            "replicaId",
            "replicaNodes",
            "replicas");
    private static final Pattern LISTED_BROKER = Pattern.compile("(?<=:)\\d{1,9}");
    /** Varve's highest versions, where they are below Kafka's. Most tests send the highest version that they know, without negotiation. */
    private static final Map<ApiMessageType, Integer> HIGHEST_VERSIONS = Map.of(
            ApiMessageType.FETCH, 17, ApiMessageType.ADD_PARTITIONS_TO_TXN, 3, ApiMessageType.INIT_PRODUCER_ID, 5);

    private Messages() {}

    static void capVersions() throws ReflectiveOperationException {
        Field highest = ApiMessageType.class.getDeclaredField("highestSupportedVersion");
        Field unstable = ApiMessageType.class.getDeclaredField("latestVersionUnstable");
        Field.setAccessible(new Field[] {highest, unstable}, true);
        for (ApiMessageType type : ApiMessageType.values()) {
            short stable = type.highestSupportedVersion(false);
            highest.setShort(
                    type, HIGHEST_VERSIONS.getOrDefault(type, (int) stable).shortValue());
            unstable.setBoolean(type, false);
        }
    }

    /** Kafka counts leader epochs from 0, and its tests their brokers too. Varve counts both from 1. */
    static void shiftNumbers() {
        Patch.before(
                "org.apache.kafka.common.protocol.SendBuilder",
                "buildRequestSend",
                (self, arguments) -> arguments[1] = outgoing(arguments[1]));
        Patch.before(
                "org.apache.kafka.common.requests.RequestUtils",
                "serialize",
                (self, arguments) -> arguments[2] = outgoing(arguments[2]));
        Patch.after("org.apache.kafka.common.requests.AbstractResponse", "parseResponse", (response, arguments) -> {
            // The other overload calls this one. A Raft term begins at 1 in both systems.
            if (arguments.length == 3 && arguments[0] != ApiKeys.DESCRIBE_QUORUM) {
                shift(((AbstractResponse) response).data(), -1);
            }
            return null;
        });
    }

    private static Message outgoing(Object request) throws IllegalAccessException {
        if (request instanceof ShareGroupHeartbeatRequestData heartbeat) {
            Case.runningCluster().ifPresent(cluster -> cluster.configureShareGroup(heartbeat.groupId()));
        }
        Message copy = ((Message) request).duplicate();
        shift(copy, 1);
        return copy;
    }

    private static void shift(Message message, int by) throws IllegalAccessException {
        if (message.getClass().getName().contains("StreamsGroup")) {
            return; // Its epochs are those of topologies.
        }
        boolean isBrokerResource = false;
        boolean isReplicaList = false;
        for (Field field : message.getClass().getDeclaredFields()) {
            if (Modifier.isStatic(field.getModifiers())) {
                continue;
            }
            field.setAccessible(true);
            Object value = field.get(message);
            if (NUMBERED_FIELDS.contains(field.getName()) && value instanceof Integer id) {
                field.set(message, shifted(id, by));
            } else if (NUMBERED_FIELDS.contains(field.getName()) && value instanceof List<?> ids) {
                field.set(
                        message,
                        new ArrayList<>(ids.stream()
                                .map(id -> shifted((Integer) id, by))
                                .toList()));
            } else if (field.getName().equals("resourceType")) {
                isBrokerResource = message.getClass().getName().contains("Config")
                        && Set.of(ConfigResource.Type.BROKER, ConfigResource.Type.BROKER_LOGGER)
                                .contains(ConfigResource.Type.forId((Byte) value));
            } else if (isBrokerResource
                    && field.getName().equals("resourceName")
                    && value instanceof String name
                    && name.matches("\\d{1,9}")) {
                field.set(message, String.valueOf(shifted(Integer.parseInt(name), by)));
            } else if (field.getName().equals("name")) {
                isReplicaList = String.valueOf(value).endsWith(".replication.throttled.replicas");
            } else if (isReplicaList && field.getName().equals("value") && value instanceof String list) {
                field.set(
                        message,
                        LISTED_BROKER
                                .matcher(list)
                                .replaceAll(id -> String.valueOf(shifted(Integer.parseInt(id.group()), by))));
            } else if (value instanceof MemoryRecords records && by < 0) {
                records.batches()
                        .forEach(batch -> batch.setPartitionLeaderEpoch(shifted(batch.partitionLeaderEpoch(), by)));
            } else if (value instanceof Message part) {
                shift(part, by);
            } else if (value instanceof Collection<?> parts) {
                shiftAll(parts, by);
            }
        }
    }

    private static <T> void shiftAll(Collection<T> parts, int by) throws IllegalAccessException {
        List<T> all = new ArrayList<>(parts);
        boolean isKeyed = parts instanceof ImplicitLinkedHashCollection; // An id can be part of the key.
        if (isKeyed) {
            parts.removeIf(part -> true);
        }
        for (T part : all) {
            if (part instanceof Message message) {
                shift(message, by);
            }
        }
        if (isKeyed) {
            parts.addAll(all);
        }
    }

    private static int shifted(int id, int by) {
        return id < 0 || id == Integer.MAX_VALUE ? id : id + by;
    }
}
