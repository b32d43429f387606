// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.MqttRecord;
import io.varve.proto.coordinator.v1.MqttRecordKey;
import io.varve.proto.coordinator.v1.StoredSubscriptions;
import io.varve.proto.v1.MqttSubscription;
import io.varve.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Decodes the committed records of {@code __mqtt_state}, and compares them at rest with the log and with the shards' gauges (L12). */
final class MqttState {
    private final MqttTruth truth;
    private final MqttSessions sessions;
    private final Map<String, StoredSubscriptions> subscriptions = new TreeMap<>();
    private final Map<String, PartitionTruth> shardOfSession = new HashMap<>();
    private final Map<String, PartitionTruth> shardOfRetained = new HashMap<>();
    private final Set<Integer> subscriptionIds = new HashSet<>();
    private final Map<String, String> retained = new HashMap<>();

    MqttState(MqttTruth truth, MqttSessions sessions) {
        this.truth = truth;
        this.sessions = sessions;
    }

    void committed(PartitionTruth shard, LogRecord record) {
        MqttRecordKey key;
        MqttRecord value;
        try {
            ByteBuffer bytes = record.value();
            key = MqttRecordKey.parseFrom(Objects.requireNonNull(record.key()).duplicate());
            value = bytes == null ? MqttRecord.getDefaultInstance() : MqttRecord.parseFrom(bytes.duplicate());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a shard wrote something other than an MQTT record", e);
        }
        if (shard.deleted) { // Its leader has not heard of the deletion yet.
            if (key.hasConnection()) {
                truth.lostSessions.add(key.getConnection());
            }
        } else if (key.hasConnection()) {
            shardOfSession.put(key.getConnection(), shard);
            if (!shard.losses().isEmpty()) {
                truth.sessionsAfterLoss.add(key.getConnection());
            }
            sessions.committed(
                    key.getConnection(), value.hasConnection() ? value.getConnection() : null, record.timestampMs());
        } else if (key.hasSubscriptions()) {
            subscriptions.put(key.getSubscriptions(), value.getSubscriptions());
            shardOfSession.put(key.getSubscriptions(), shard);
            value.getSubscriptions()
                    .getSubscriptionsList()
                    .forEach(one -> subscriptionIds.add(one.getSubscription().getIdentifier()));
        } else if (key.hasRetained()) {
            shardOfRetained.put(key.getRetained(), shard);
            retained.put(key.getRetained(), MqttTruth.idOf(value.getRetained().getMessage()));
        }
    }

    /** Forgets the state of a shard that has lost records, and exempts its sessions. */
    void forget(PartitionTruth shard) {
        shardOfSession.forEach((clientId, home) -> {
            if (home == shard) {
                truth.lostSessions.add(clientId);
                subscriptions.remove(clientId);
            }
        });
        retained.keySet().removeIf(name -> shardOfRetained.get(name) == shard);
    }

    boolean wasCommitted(MqttSubscription subscription) {
        return subscriptionIds.contains(subscription.getIdentifier());
    }

    void addMissing(List<MqttStatus> shards, List<Violation> missing) {
        for (MqttTruth.Logged last : truth.lastRetained()) {
            String stored = retained.getOrDefault(last.message().getTopic(), "");
            if (stored.isEmpty() && truth.wasRetainingRefused()) {
                continue;
            }
            if (!stored.equals(last.message().getPayload().isEmpty() ? "" : MqttTruth.idOf(last.message()))) {
                missing.add(new Violation(
                        "L12", null, "the retained message is '" + stored + "', but the last in the log is " + last));
            }
        }
        subscriptions.forEach((group, stored) -> stored.getMembersList().stream()
                .filter(member -> filtersOf(member).noneMatch(group::equals))
                .forEach(member -> missing.add(new Violation("L12", null, group + " still has the member " + member))));
        for (MqttStatus shard : shards) {
            long needed = shardOfSession.entrySet().stream()
                    .filter(session -> session.getValue().id.partition() == shard.shard())
                    .map(Map.Entry::getKey)
                    .flatMap(id -> filtersOf(id).filter(filter -> filter.equals(id) || !MqttFilters.isShared(filter)))
                    .map(MqttFilters::unshared)
                    .distinct()
                    .count();
            if (shard.filters() != needed) {
                missing.add(
                        new Violation("L12", null, "the stored sessions have " + needed + " filters, unlike " + shard));
            }
        }
    }

    private Stream<String> filtersOf(String clientId) {
        return subscriptions
                .getOrDefault(clientId, StoredSubscriptions.getDefaultInstance())
                .getSubscriptionsList()
                .stream()
                .map(one -> one.getSubscription().getFilter());
    }
}
