// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.record.BatchHeader;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.WriteMode;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.SequenceVerdict;
import io.varve.replication.producer.Transaction;
import io.varve.storage.Chunk;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The leader's append path. It rejects a batch, recognizes it as a duplicate, holds it for the transaction coordinator, or assigns its offset
 * and stages it in the log. A staged batch then waits in {@link PendingAppends} for its acks level. <i>Confined to the partition loop.</i>
 */
final class LeaderAppends {
    private final LedEpoch epoch;
    private final ReplicaLog log;
    private final ProducerStates producers;
    private final InFlight uncommitted;
    private final PendingAppends pendingAppends;
    private final AppendChecks checks;
    private final KeyConditions keyConditions;
    private ReplicaSettings settings;
    private @Nullable HeldAppends held; // Most partitions never see a transaction.

    // The coordinator's answer carries no time, so a held batch is appended at the time of the last event that did.
    private long latestNanos;
    private long latestMillis;

    LeaderAppends(
            LedEpoch epoch,
            ReplicaSettings settings,
            ProducerStates producers,
            InFlight uncommitted,
            PendingAppends pendingAppends) {
        this.epoch = epoch;
        this.log = epoch.log;
        this.settings = settings;
        this.producers = producers;
        this.uncommitted = uncommitted;
        this.pendingAppends = pendingAppends;
        this.checks = new AppendChecks(epoch, uncommitted);
        this.keyConditions = new KeyConditions(epoch, producers);
    }

    void configure(ReplicaSettings changed) {
        settings = changed;
    }

    void append(Append append, long nowNanos, long nowMillis) {
        latestNanos = nowNanos;
        latestMillis = nowMillis;
        process(append, null);
    }

    void appendAll(List<Append> appends, long nowNanos, long nowMillis) {
        AppendResult.Rejected refusal = refusal(appends.get(0), nowNanos);
        for (Append append : appends) {
            if (refusal != null) {
                append.reject(refusal);
            } else {
                assignAndStage(append, nowMillis);
            }
        }
    }

    /** @param isCommitted whether every batch that could open a local transaction is committed */
    void appendMarker(
            Append append,
            @Nullable CoordinatorPosition decision,
            BooleanSupplier isCommitted,
            long nowNanos,
            long nowMillis) {
        AppendResult.Rejected refusal = checks.refusal(append, epoch.isolated, nowNanos);
        if (refusal == null && decision == null) {
            // An operator's marker would make a mirror diverge from its source (X4).
            refusal = ModeChecks.ofOperator(epoch, "abort the transaction");
        }
        if (refusal != null) {
            append.reject(refusal);
            return;
        }
        TransactionMarker marker =
                Objects.requireNonNull(TransactionMarker.decode(append.chunk().nioBuffer(), 0));
        SequenceVerdict.Refused fenced = decision == null
                ? MarkerFences.notOpen(producers, marker)
                : MarkerFences.obsolete(producers, marker, decision);
        if (fenced != null) {
            append.reject(fenced.reason(), epoch.withPartition(fenced.message()));
        } else if (epoch.mode != WriteMode.WRITABLE && producers.openTransaction(marker.producerId()) == null) {
            skipMarker(append, isCommitted.getAsBoolean());
        } else {
            assignAndStage(append, nowMillis);
            held().markerAppended(marker.producerId(), decision);
        }
    }

    /**
     * X4: writing this marker would make the log differ from its copy, and the coordinator would retry a refusal forever (T13). Until the log is
     * committed, another leader could still find the transaction open.
     */
    private void skipMarker(Append append, boolean isCommitted) {
        if (!isCommitted) {
            append.reject(epoch.rejection(
                    RejectReason.LEADER_NOT_AVAILABLE,
                    "the log of the read-only topic is not committed yet; retry the marker"));
            return;
        }
        append.chunk().release();
        append.completion()
                .onResult(new AppendResult.Appended(log.stagedEndOffset(), AppendResult.NO_TIME, log.logStartOffset()));
    }

    private AppendResult.@Nullable Rejected refusal(Append append, long nowNanos) {
        AppendResult.Rejected refusal = checks.refusal(append, epoch.isolated, nowNanos);
        return refusal != null ? refusal : checks.backpressure(append, settings);
    }

    /** Appends, holds or refuses a batch that has just arrived or was held until now; see {@link HeldAppends.Release}. */
    private AppendResult.@Nullable Rejected process(Append append, @Nullable CoordinatorPosition admission) {
        AppendResult.Rejected refusal = refusal(append, latestNanos);
        if (refusal != null) {
            append.reject(refusal);
            return refusal;
        }
        Chunk chunk = append.chunk();
        SequenceVerdict verdict = AppendChecks.sequenceOf(append, producers);
        if (verdict instanceof SequenceVerdict.Duplicate duplicate) { // one that was taken before is not judged again
            acknowledgeDuplicate(append, duplicate);
        } else if (verdict instanceof SequenceVerdict.Forgotten forgotten) {
            chunk.release();
            append.completion()
                    .onResult(new AppendResult.Indeterminate(
                            RejectReason.DUPLICATE_SEQUENCE_NUMBER, epoch.withPartition(forgotten.message())));
        } else if (epoch.mode != WriteMode.WRITABLE) {
            // This follows the duplicate check, so a retry from before the change of mode still succeeds (X4).
            append.reject(ModeChecks.ofProducer(epoch));
        } else if (admission == null && append.coordinatorCheck() != null && held().takeIfBehind(append)) {
            // An earlier batch of this producer waits for the coordinator, and must not be overtaken (T10).
            return null;
        } else if (verdict instanceof SequenceVerdict.Refused refused) {
            CoordinatorCheck check = admission == null ? append.coordinatorCheck() : null;
            if (check != null && AppendChecks.mayBeFenced(chunk, refused, producers)) {
                // A fenced producer must learn that it is fenced, not that its sequence is wrong (T10).
                held().hold(append, check);
            } else {
                append.reject(refused.reason(), epoch.withPartition(refused.message()));
            }
        } else {
            return appendNext(append, admission);
        }
        return null;
    }

    /** Takes a batch that is the next of its producer. */
    private AppendResult.@Nullable Rejected appendNext(Append append, @Nullable CoordinatorPosition admission) {
        Chunk chunk = append.chunk();
        long producerId = chunk.producerId();
        CoordinatorCheck check = append.coordinatorCheck();
        Transaction open = producerId < 0 ? null : producers.openTransaction(producerId);
        boolean continues = open != null && open.producerEpoch() == chunk.producerEpoch();
        AppendResult.Rejected refusal = checks.refusalOfNewBatch(append, settings, producers, latestMillis);
        // A plain batch would take sequence numbers from the middle of the open transaction (T4).
        if (refusal == null && open != null && !chunk.isTransactional()) {
            refusal = epoch.rejection(
                    RejectReason.INVALID_TXN_STATE,
                    "producer " + producerId + " has an open transaction from offset " + open.firstOffset()
                            + ", so its batches must be transactional");
        } else if (refusal == null
                && open != null
                && admission != null
                && !continues) { // The two would share an outcome (I31).
            refusal = epoch.rejection(
                    RejectReason.CONCURRENT_TRANSACTIONS,
                    "producer " + producerId + " still has an open transaction of epoch " + open.producerEpoch()
                            + " from offset " + open.firstOffset());
        }
        if (refusal != null) {
            append.reject(refusal);
        } else if (check != null && admission == null && !continues) {
            // The batch would open a transaction here, which the coordinator may already have ended (T10).
            held().hold(append, check);
        } else if (append.expectedEndOffset() != Append.ANY_OFFSET
                && append.expectedEndOffset() != log.stagedEndOffset()) {
            // Another writer has appended since this one read the end of the log (T25).
            checks.refuseConditional(append, pendingAppends, epoch.mayBeDeposed());
        } else if (keyConditions.refusal(append.keys()) instanceof AppendResult.Rejected conflict) {
            checks.refuseWhenCommitted(append, conflict, pendingAppends);
        } else {
            assignAndStage(append, latestMillis);
            Transaction opened = admission == null ? null : producers.openTransaction(producerId);
            if (opened != null && admission != null) {
                // A late marker of an earlier decision must not end this transaction (T11).
                opened.admittedAt(admission);
            }
        }
        return refusal;
    }

    private HeldAppends held() {
        if (held == null) {
            held = new HeldAppends(epoch, producers, this::process);
        }
        return held;
    }

    private void assignAndStage(Append append, long nowMillis) {
        Chunk chunk = append.chunk();
        long baseOffset = log.stagedEndOffset();
        long appendTimeMillis = AppendResult.NO_TIME;
        if (settings.logAppendTime()) {
            appendTimeMillis = nowMillis;
            chunk.assignLogAppendTime(nowMillis);
        }
        chunk.assign(baseOffset, epoch.leaderEpoch);
        long endOffset = chunk.endOffset();
        long producerId = chunk.producerId();
        short producerEpoch = chunk.producerEpoch();
        int baseSequence = chunk.baseSequence();
        int recordCount = chunk.recordCount();
        int sizeBytes = chunk.sizeBytes();
        boolean isTransactional = chunk.isTransactional();
        if (!isTransactional || !BatchHeader.isControl(chunk.nioBuffer(), 0)) { // A marker changes no key.
            keyConditions.staging(append.keys());
        }
        // The log has failed, and logFailed() will report how far it was written and flushed.
        if (!(isTransactional ? stageTransactional(chunk, nowMillis) : log.stage(chunk))) {
            append.completion()
                    .onResult(new AppendResult.Rejected(
                            RejectReason.KAFKA_STORAGE_ERROR, epoch.withPartition("the log does not accept appends")));
            return;
        }
        uncommitted.sent(endOffset, sizeBytes);
        if (!isTransactional) {
            producers.append(producerId, producerEpoch, baseSequence, recordCount, baseOffset, nowMillis);
        }
        pendingAppends
                .until(append.acks())
                .add(baseOffset, endOffset, appendTimeMillis, append.deadlineNanos(), append.completion());
    }

    /** Changes the producer state by the same code as a replay (I36), which reads the bytes that the log may already have released. */
    private boolean stageTransactional(Chunk chunk, long nowMillis) {
        chunk.retain();
        try {
            boolean staged = log.stage(chunk);
            if (staged) {
                producers.replay(chunk.nioBuffer(), 0, nowMillis);
            }
            return staged;
        } finally {
            chunk.release();
        }
    }

    /** P39: only once its original is committed in this epoch; until then it waits with it. */
    private void acknowledgeDuplicate(Append append, SequenceVerdict.Duplicate duplicate) {
        append.chunk().release();
        if (duplicate.endOffset() <= epoch.acks.highWatermark()) {
            append.completion()
                    .onResult(new AppendResult.Appended(
                            duplicate.baseOffset(), AppendResult.NO_TIME, log.logStartOffset()));
        } else {
            pendingAppends
                    .until(AckLevel.ALL)
                    .add(
                            duplicate.baseOffset(),
                            duplicate.endOffset(),
                            AppendResult.NO_TIME,
                            append.deadlineNanos(),
                            append.completion());
        }
    }

    void tick(long nowNanos) {
        latestNanos = nowNanos;
        if (held != null) {
            held.expire(nowNanos);
        }
    }

    void rejectHeld(RejectReason reason, String detail) {
        if (held != null) {
            held.rejectAll(reason, detail);
        }
    }

    void stop() {
        keyConditions.release();
    }

    boolean hasHeld() {
        return held != null && !held.isEmpty();
    }
}
