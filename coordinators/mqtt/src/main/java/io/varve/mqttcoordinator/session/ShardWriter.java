// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.coordinator.core.Entry;
import io.varve.proto.coordinator.v1.MqttRecord;
import io.varve.proto.coordinator.v1.MqttRecordKey;
import io.varve.proto.coordinator.v1.TopicOffsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Stores a shard's changes, with one group of writes in flight: at once if a packet waits for them (M2), and otherwise at the next checkpoint. */
final class ShardWriter {
    private static final long CHECKPOINT_MILLIS = 1000;

    /** Up to this size, the records of several sessions share a batch. */
    private static final int SHARED_BATCH_BYTES = 128 << 10;

    /** The positions of the last checkpoint that has committed. */
    Offsets storedPositions = new Offsets();

    private final Shard shard;
    private final Set<Session> changed = new LinkedHashSet<>();
    private final Set<Session> urgent = new LinkedHashSet<>();
    private List<Runnable> waiting = new ArrayList<>();
    private List<Entry> batch = new ArrayList<>();
    private int batchBytes;
    private int writesInFlight;
    private List<Runnable> waitingForWrites = List.of();
    private long checkpointMillis;

    ShardWriter(Shard shard) {
        this.shard = shard;
    }

    void loadPositions(TopicOffsets positions) {
        storedPositions.load(positions);
    }

    /** The next checkpoint stores the session. */
    void changed(Session session) {
        changed.add(session);
    }

    /** Stores the session and its client's due wills atomically, and runs the task when they have committed. */
    void commit(Session session, Runnable then) {
        urgent.add(session);
        waiting.add(then);
    }

    /** Makes the next group of writes a checkpoint, and runs the task when it has committed. */
    void checkpoint(Runnable then) {
        checkpointMillis = shard.cores.steadyMillis() - CHECKPOINT_MILLIS;
        waiting.add(then);
    }

    void endTurn() {
        boolean checkpoint = shard.cores.steadyMillis() - checkpointMillis >= CHECKPOINT_MILLIS;
        if (writesInFlight > 0 || (!checkpoint && waiting.isEmpty())) {
            return;
        }
        List<Runnable> then = waiting;
        waiting = new ArrayList<>();
        waitingForWrites = then;
        writesInFlight = 1; // until all are submitted
        if (checkpoint) {
            urgent.addAll(changed);
        }
        for (Session session : urgent) {
            changed.remove(session);
            addSession(session, then);
        }
        urgent.clear();
        if (checkpoint) {
            checkpointMillis = shard.cores.steadyMillis();
            shard.retained.takeChanges().forEach(entry -> add(List.of(entry)));
            addPositions(then); // M6
        }
        submit();
        if (writesInFlight == 1 && !then.isEmpty()) {
            shard.post(this::written); // The tasks may produce work for the end of a turn.
        } else {
            written();
        }
    }

    private void addSession(Session session, List<Runnable> then) {
        List<Entry> entries = new ArrayList<>(shard.wills.takeChanges(session.clientId));
        List<Entry> later = new ArrayList<>(0);
        SessionRecords.addChanges(session, storedPositions, entries, later);
        add(entries);
        later.forEach(entry -> add(List.of(entry)));
        if (!session.cooling.isEmpty()) {
            Set<Integer> freed = Set.copyOf(session.cooling);
            then.add(() -> session.cooling.removeAll(freed));
        }
        shard.recountDeliveries(session);
        if (session.connection == null) {
            shard.sessions.remove(session.clientId, session);
        }
    }

    private void addPositions(List<Runnable> then) {
        List<TopicOffsets> positions = shard.feeds.positions().encode();
        Set<TopicOffsets> before = new HashSet<>(storedPositions.encode());
        for (TopicOffsets topic : positions) {
            if (!before.contains(topic)) {
                add(List.of(SessionRecords.entry(
                        MqttRecordKey.newBuilder().setPositions(topic.getTopicId()),
                        MqttRecord.newBuilder().setPositions(topic))));
            }
        }
        if (!before.containsAll(positions)) {
            then.add(() -> storedPositions = Offsets.of(positions));
        }
    }

    private void add(List<Entry> atomic) {
        int bytes = 0;
        for (Entry entry : atomic) {
            bytes += sizeOf(entry);
        }
        if (batchBytes + bytes > SHARED_BATCH_BYTES) {
            submit();
        }
        batch.addAll(atomic);
        batchBytes += bytes;
    }

    static int sizeOf(Entry entry) {
        byte[] value = entry.value();
        return entry.key().length + (value == null ? 0 : value.length) + 64;
    }

    private void submit() {
        if (!batch.isEmpty()) {
            writesInFlight++;
            shard.host.write(shard, batch, this::written);
            batch = new ArrayList<>();
            batchBytes = 0;
        }
    }

    private void written() {
        if (--writesInFlight == 0) {
            waitingForWrites.forEach(Runnable::run);
        }
    }
}
