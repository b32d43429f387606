// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueueRecord;
import io.varve.proto.coordinator.v1.QueueRecordKey;
import io.varve.queue.core.Ack;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueSettings;
import io.varve.queue.core.Receipt;
import io.varve.record.LogRecord;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Decodes the committed records of {@code __queue_state}, and passes them and the events of queues to the invariants I39 to I44, I62, L11 and L20. */
final class QueueChecks implements QueueEvents {
    private record Granted(QueuePartition partition, Receipt receipt) {}

    private record Terms(int lockMillis, Moment at) {}

    private record StateKey(LogId shard, ByteBuffer key) {}

    private final Evidence evidence;
    private final QueueTruth truth;
    private final OneHolder holders;
    private final NothingSkipped skips;
    private final DeadOnce dead;
    private final QueuesDrain liveness;
    private final RetentionWaits retention;
    private final List<QueueInvariant> invariants;
    private final Map<Granted, Terms> grants = new HashMap<>();
    private final Map<StateKey, NavigableSet<Long>> stateOffsets = new HashMap<>();

    QueueChecks(Evidence evidence) {
        this.evidence = evidence;
        this.truth = evidence.queues;
        FailuresStay failures = new FailuresStay(evidence);
        KeyOrder order = new KeyOrder(evidence);
        this.holders = new OneHolder(evidence, failures);
        this.skips = new NothingSkipped(evidence);
        this.dead = new DeadOnce(evidence);
        this.liveness = new QueuesDrain(evidence, order);
        this.retention = new RetentionWaits(evidence);
        this.invariants = List.of(holders, new AcksStay(evidence), skips, failures, dead, order, retention);
        truth.onLoss = this::reload;
    }

    /** Returns what is missing at the end of a run (L11, L20). */
    List<Violation> missing() {
        return Stream.concat(liveness.missing().stream(), retention.missing().stream())
                .toList();
    }

    /** The last look. A core that has opened its state has had the time to store a truncation. */
    void finish() {
        for (QueueHistory history : truth.histories()) {
            QueueHistory.State state = history.state;
            if (state != null) {
                history.comparedEpoch = state.head().getLeaderEpoch();
                skips.checkAll(history, state);
                retention.check(history, state);
            }
        }
    }

    Map<String, Long> counts() {
        return new TreeMap<>(truth.counts);
    }

    // ---- committed batches

    /** The committed batches of a partition from {@code fromIndex} on are new. */
    void advanced(PartitionTruth partition, int fromIndex) {
        for (int i = fromIndex; i < partition.committed.size() && !truth.settings.isEmpty(); i++) {
            BatchSeen batch = partition.committed.at(i);
            long offset = batch.baseOffset();
            for (LogRecord record : truth.stateRecords(batch.batchId())) {
                ByteBuffer key = Objects.requireNonNull(record.key());
                stateOffsets
                        .computeIfAbsent(new StateKey(partition.id, key), absent -> new TreeSet<>())
                        .add(offset++);
                stateCommitted(partition, record, this::headCommitted);
            }
            QueueTruth.Copies copies = truth.copies.get(batch.batchId());
            if (copies != null) {
                QueueHistory history = truth.history(copies.partition());
                if (partition.deleted) {
                    history.uncountedCopies.addAll(copies.offsets());
                }
                copies.offsets().forEach(original -> dead.copied(history, original));
            }
        }
    }

    /** Rebuilds the states that a partition stores from the records that a loss has left. */
    private void reload(PartitionTruth shard) {
        for (QueueHistory history : truth.histories()) {
            if (history.shard == shard) {
                history.checkedFromOffset = PartitionTruth.NEVER;
                history.clearState();
                truth.count("states lost", 1);
            }
        }
        for (int i = 0; i < shard.committed.size(); i++) {
            truth.stateRecords(shard.committed.at(i).batchId())
                    .forEach(record -> stateCommitted(shard, record, QueueHistory::headCommitted));
        }
    }

    private void stateCommitted(PartitionTruth shard, LogRecord record, BiConsumer<QueueHistory, QueueHead> onHead) {
        ByteBuffer keyBytes = Objects.requireNonNull(record.key());
        ByteBuffer valueBytes = record.value();
        QueueRecordKey key;
        QueueRecord value;
        try {
            key = QueueRecordKey.parseFrom(keyBytes.duplicate());
            value = valueBytes == null ? null : QueueRecord.parseFrom(valueBytes.duplicate());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a coordinator wrote something other than a queue record", e);
        }
        if (key.getPartition() < 0) {
            return; // It only names a deleted topic.
        }
        QueueHistory history = truth.history(
                new QueuePartition(key.getQueue(), Uuids.fromBytes(key.getTopicId()), key.getPartition()));
        if (shard.deleted) { // Its coordinator has not heard of the deletion yet.
            if (history.state == null) {
                history.checkedFromOffset = PartitionTruth.NEVER;
            }
            return;
        }
        history.shard = shard;
        if (key.hasPage()) {
            history.pageCommitted(key.getPage(), value == null ? null : value.getPage());
        } else if (value != null) {
            onHead.accept(history, value.getHead());
        } else {
            if (!truth.isStateLost(history)) {
                evidence.report(
                        "I40", history.log, "the state of queue " + key.getQueue() + " is deleted, but not its topic");
            }
            history.clearState();
        }
    }

    private void headCommitted(QueueHistory history, QueueHead head) {
        QueueHistory.State before = history.state;
        QueueHistory.State after = history.headCommitted(head);
        truth.count(head.getSequence() == 0 ? "opens" : "writes", 1);
        if (before != null) {
            checkChange(history, before, after);
            if (head.getSequence() > 0 && head.getLeaderEpoch() > history.comparedEpoch) {
                compared(history, before, after);
            }
        }
        history.comparedEpochs.put(head.getStateEpoch(), history.comparedEpoch);
        if (head.getSequence() == 0 && history.checkedFromOffset == PartitionTruth.NEVER) {
            history.checkedFromOffset =
                    evidence.partition(history.log).committed.endOffset();
            invariants.forEach(invariant -> invariant.reopened(history));
        }
    }

    /** A new leader's first write must have dropped the state of lost records (Q18). That ends the exemption of their offsets. */
    private void compared(QueueHistory history, QueueHistory.State before, QueueHistory.State after) {
        long reused = truth.firstReusedOffset(history.log, history.comparedEpoch);
        history.comparedEpoch = after.head().getLeaderEpoch();
        if (reused < before.head().getEndOffset()) {
            history.exemptCopiesInFlight(before);
            history.copies.keySet().removeIf(offset -> offset >= reused);
            history.everDead.removeIf(offset -> offset >= reused && !after.isDead(offset));
        }
        if (reused != PartitionTruth.NEVER) {
            skips.checkAll(history, after);
        }
    }

    private void checkChange(QueueHistory history, QueueHistory.State before, QueueHistory.State after) {
        QueueHead head = after.head();
        if (head.getLeaderEpoch() > before.head().getLeaderEpoch()) {
            truth.count("leader changes", 1);
            truth.count("leader changes with stored locks", after.hasLocks() ? 1 : 0);
        }
        invariants.forEach(invariant -> invariant.stored(history, before, after));
        LongStream.concat(
                        before.unfinished().keySet().stream().mapToLong(Long::longValue),
                        truth.offsets(history.log, before.head().getEndOffset(), head.getEndOffset()))
                .filter(after::isDone)
                .forEach(offset -> invariants.forEach(invariant -> invariant.finished(history, offset, before)));
    }

    // ---- events

    @Override
    public void declare(String queue, QueueSettings settings) {
        truth.settings.put(queue, settings);
    }

    @Override
    public void expectsProgress(String queue, String topic, int partition) {
        liveness.expectsProgress(queue, topic, partition);
    }

    @Override
    public void wallClocks(IntToLongFunction millisByNode) {
        liveness.wallClocks(millisByNode);
    }

    @Override
    public void count(String what, long times) {
        truth.count(what, times);
    }

    @Override
    public void staged(long batchId, ByteBuffer batch, boolean isState) {
        truth.staged(batchId, batch, isState);
    }

    @Override
    public void copying(long batchId, QueuePartition partition, List<Long> offsets) {
        truth.copies.put(batchId, new QueueTruth.Copies(partition, offsets));
    }

    @Override
    public void startSeen(LogId id, long offset) {
        truth.startSeen(id, offset);
    }

    @Override
    public void mayDelete(LogId id, long offset) {
        retention.mayDelete(id, offset);
    }

    @Override
    public void retaining(LogId id, long expiredOffset) {
        retention.retaining(id, expiredOffset);
    }

    @Override
    public void compacted(LogId id, long offset) {
        truth.compacted.computeIfAbsent(id, absent -> new HashSet<>()).add(offset);
    }

    @Override
    public boolean isObsolete(LogId shard, long offset, ByteBuffer key, boolean isTombstone, long cleanEndOffset) {
        NavigableSet<Long> offsets = stateOffsets.get(new StateKey(shard, key));
        if (offsets == null || !offsets.contains(offset) || offset >= cleanEndOffset || truth.isUnclean(shard)) {
            return false;
        }
        Long next = offsets.higher(offset);
        return isTombstone || (next != null && next < cleanEndOffset);
    }

    @Override
    public void wallRead(long millis) {
        truth.latestWallMillis = Math.max(truth.latestWallMillis, millis);
    }

    @Override
    public void acquired(Handout handout, int lockMillis, Moment now) {
        QueueHistory history = truth.history(handout.partition());
        Terms terms = new Terms(lockMillis, now);
        grants.put(new Granted(handout.partition(), handout.receipt()), terms);
        for (QueueInvariant.Acquisition one : acquisitions(handout, terms)) {
            history.decisions(one.offset(), handout.batchId(one.offset())).acquisitions++;
            if (!truth.isExempt(history, one.offset(), one.receipt())) {
                check(history, (invariant, state) -> invariant.acquired(history, state, one));
            }
        }
    }

    @Override
    public void delivered(Object session, Handout handout) {
        QueueHistory history = truth.history(handout.partition());
        Terms terms = Objects.requireNonNull(grants.get(new Granted(handout.partition(), handout.receipt())));
        for (QueueInvariant.Acquisition one : acquisitions(handout, terms)) {
            if (truth.isExempt(history, one.offset(), one.receipt())) {
                truth.count("deliveries exempted", 1);
            } else {
                countDelivery(history, one);
                holders.given(history, one, session);
                check(history, (invariant, state) -> invariant.delivered(history, state, one));
            }
        }
    }

    private void countDelivery(QueueHistory history, QueueInvariant.Acquisition delivery) {
        QueueSettings.Mode mode = history.settings.mode();
        QueueTruth.Stored record = mode.hasDelays() ? truth.record(history.log, delivery.offset()) : null;
        truth.count("deliveries checked", 1);
        if (history.checkedFromOffset > 0 || truth.isUnclean(history.log)) {
            truth.count("deliveries checked after a loss", 1);
        }
        if (delivery.deliveryCount() > 1) {
            truth.count("deliveries after a failure", 1);
        } else if (record != null && record.dueMillis() > 0) {
            truth.count("deliveries with a due time", 1);
        }
        if (mode.isOrdered()) {
            truth.count("deliveries in key order", 1);
        }
    }

    private static List<QueueInvariant.Acquisition> acquisitions(Handout handout, Terms terms) {
        List<QueueInvariant.Acquisition> all = new ArrayList<>();
        for (Grant.Range range : handout.ranges()) {
            for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                all.add(new QueueInvariant.Acquisition(
                        offset, range.deliveryCount(), handout.receipt(), terms.lockMillis(), terms.at()));
            }
        }
        return all;
    }

    @Override
    public Runnable acknowledging(Object session, QueuePartition partition, Ack ack, Supplier<Moment> clock) {
        QueueHistory history = truth.history(partition);
        List<Runnable> ofLocks = LongStream.rangeClosed(ack.firstOffset(), ack.lastOffset())
                .mapToObj(offset -> holders.acknowledging(history, session, offset, ack, clock))
                .toList();
        int comparedEpoch = history.comparedEpoch; // The confirmation may come after a later core's write.
        return () -> {
            ofLocks.forEach(Runnable::run);
            LongStream.rangeClosed(ack.firstOffset(), ack.lastOffset())
                    .filter(offset -> !truth.isExempt(history, offset, comparedEpoch))
                    .forEach(offset ->
                            check(history, (invariant, state) -> invariant.confirmed(history, state, offset, ack)));
        };
    }

    private void check(QueueHistory history, BiConsumer<QueueInvariant, QueueHistory.State> event) {
        QueueHistory.State state = history.state;
        if (state == null) { // Q2
            evidence.report(
                    "I40", history.log, "queue " + history.partition.queue() + " works without a committed head");
        } else {
            invariants.forEach(invariant -> event.accept(invariant, state));
        }
    }

    @Override
    public void disconnected(Object session) {
        holders.disconnected(session);
    }

    @Override
    public void decided(QueuePartition partition, long offset, long batchId, Ack.Action action) {
        QueueHistory.Decisions decisions = truth.history(partition).decisions(offset, batchId);
        decisions.isAccepted |= action == Ack.Action.ACCEPT;
        decisions.isRejected |= action == Ack.Action.REJECT;
    }
}
