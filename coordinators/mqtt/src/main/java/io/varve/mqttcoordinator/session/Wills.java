// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.coordinator.core.Entry;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.proto.coordinator.v1.MqttRecord;
import io.varve.proto.coordinator.v1.MqttRecordKey;
import io.varve.proto.coordinator.v1.StoredWill;
import io.varve.proto.v1.MqttMessage;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The wills that are due. Each has a record of its own, which outlives its session, and is appended exactly once (M8). */
final class Wills {
    private record Will(MqttMessage message, Intent intent) {}

    /** The number of a client's due wills, which may go to different partitions, and the task that waits for all of them. */
    private static final class OfClient {
        Runnable waiting = () -> {};
        int due;
    }

    long heapBytes;
    private final Shard shard;
    private final Map<String, Will> due = new LinkedHashMap<>();
    private final Map<String, OfClient> byClient = new HashMap<>();
    private final Map<String, Set<String>> changedByClient = new HashMap<>();

    Wills(Shard shard) {
        this.shard = shard;
    }

    int count() {
        return due.size();
    }

    void load(String id, @Nullable StoredWill stored) {
        if (stored == null) {
            due.remove(id);
        } else {
            due.put(
                    id,
                    new Will(stored.getMessage(), stored.hasIntent() ? Intent.of(stored.getIntent()) : new Intent(id)));
        }
    }

    void begin() {
        List.copyOf(due.values()).forEach(this::start);
    }

    void publish(String id, MqttMessage message) {
        Will will = new Will(
                message.toBuilder().setTimestampMs(shard.cores.wallMillis()).build(), new Intent(id));
        due.put(id, will);
        commit(will, () -> {});
        start(will);
    }

    /** Runs a task when the client's due wills are in the log. It replaces the waiting task of an earlier connection. */
    void afterWillsOf(String clientId, Runnable then) {
        OfClient client = byClient.get(clientId);
        if (client == null) {
            then.run();
        } else {
            client.waiting = then;
        }
    }

    private void start(Will will) {
        byClient.computeIfAbsent(will.message.getClientId(), unused -> new OfClient()).due++;
        heapBytes += HeapSizes.of(will.message);
        Publishes.Target target = shard.publishes.target(will.message, will.intent);
        if (target == null) {
            finish(will, ReasonCodes.TOPIC_NAME_INVALID);
            return;
        }
        shard.publishes.prepare(will.intent, target.lane(), then -> commit(will, then));
        target.lane()
                .add(new PublishLane.Item(
                        will.message,
                        target.key(),
                        will.intent,
                        null,
                        null,
                        Long.MAX_VALUE,
                        reason -> finish(will, reason)));
    }

    private void finish(Will will, int reason) {
        if (reason != ReasonCodes.SUCCESS) {
            shard.cores.observer().dropped(MqttObserver.Drop.WILL_REFUSED, 1);
        }
        due.remove(will.intent.id);
        heapBytes -= HeapSizes.of(will.message);
        commit(will, () -> {});
        OfClient client = Objects.requireNonNull(byClient.get(will.message.getClientId()));
        if (--client.due == 0) {
            byClient.remove(will.message.getClientId());
            client.waiting.run();
        }
    }

    private void commit(Will will, Runnable then) {
        changedByClient
                .computeIfAbsent(will.message.getClientId(), unused -> new LinkedHashSet<>())
                .add(will.intent.id);
        shard.writer.commit(shard.session(will.message.getClientId()), then);
    }

    List<Entry> takeChanges(String clientId) {
        Set<String> ids = changedByClient.remove(clientId);
        return ids == null ? List.of() : ids.stream().map(this::entry).toList();
    }

    private Entry entry(String id) {
        Will will = due.get(id);
        if (will == null) {
            return SessionRecords.entry(MqttRecordKey.newBuilder().setWill(id), null);
        }
        StoredWill.Builder stored = StoredWill.newBuilder().setMessage(will.message);
        if (will.intent.from != null) {
            stored.setIntent(will.intent.encode(0));
        }
        return SessionRecords.entry(
                MqttRecordKey.newBuilder().setWill(id), MqttRecord.newBuilder().setWill(stored));
    }
}
