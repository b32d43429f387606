// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.record.BatchHeader;
import io.varve.record.Sizes;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendCompletion;
import io.varve.replication.AppendResult;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.TimestampBounds;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.SequenceVerdict;
import io.varve.replication.producer.Transaction;
import io.varve.storage.Chunk;
import org.jspecify.annotations.Nullable;

/** The checks of an append that need no answer from a coordinator. <i>Confined to the partition loop.</i> */
final class AppendChecks {
    private final LedEpoch epoch;
    private final InFlight uncommitted;

    AppendChecks(LedEpoch epoch, InFlight uncommitted) {
        this.epoch = epoch;
        this.uncommitted = uncommitted;
    }

    /** Returns why the leader cannot take this request now, or null. */
    AppendResult.@Nullable Rejected refusal(Append append, boolean isolated, long nowNanos) {
        int wanted = append.leaderEpoch();
        if (wanted != Append.ANY_EPOCH && wanted < epoch.leaderEpoch) {
            return epoch.rejection(
                    RejectReason.FENCED_LEADER_EPOCH,
                    "leader epoch " + wanted + " is stale; the current one is " + epoch.leaderEpoch);
        }
        if (wanted != Append.ANY_EPOCH && wanted > epoch.leaderEpoch) { // P2: never adopted from a peer
            return epoch.rejection(
                    RejectReason.UNKNOWN_LEADER_EPOCH,
                    "leader epoch " + wanted + " is not known on this node yet; the current one is "
                            + epoch.leaderEpoch);
        }
        if (append.deadlineNanos() - nowNanos <= 0) {
            return epoch.rejection(
                    RejectReason.REQUEST_TIMED_OUT, "the request timed out before the batch was appended");
        }
        if (append.acks() != AckLevel.ALL && append.chunk().producerId() >= 0) { // Deduplication needs acks=all.
            return epoch.rejection(
                    RejectReason.INVALID_REQUIRED_ACKS, "an idempotent producer needs acks=all, not " + append.acks());
        }
        if (append.acks() != AckLevel.ALL && append.expectedEndOffset() != Append.ANY_OFFSET) {
            return epoch.rejection(
                    RejectReason.INVALID_REQUIRED_ACKS, "a conditional append needs acks=all, not " + append.acks());
        }
        if (append.chunk().isTransactional() && append.expectedEndOffset() != Append.ANY_OFFSET) {
            return epoch.rejection(
                    RejectReason.INVALID_REQUEST, "a batch in a transaction cannot have an expected end offset");
        }
        // No follower can be reached, so the producer should look for a new leader instead of timing out (P69).
        if (epoch.isCutOff()) {
            return epoch.rejection(RejectReason.NOT_LEADER_OR_FOLLOWER, LedEpoch.CUT_OFF);
        }
        if (append.acks() != AckLevel.ALL && isolated) { // Another leader may be elected at any moment.
            return epoch.rejection(
                    RejectReason.NOT_LEADER_OR_FOLLOWER, "this node has lost contact with the controller");
        }
        // The batch could not commit. Rejected before it is written, it is safe to send again (P26).
        if (append.acks() == AckLevel.ALL && !epoch.acks.hasEnoughReplicas()) {
            return notEnoughReplicas(epoch);
        }
        return null;
    }

    static AppendResult.Rejected notEnoughReplicas(LedEpoch epoch) {
        return epoch.rejection(
                RejectReason.NOT_ENOUGH_REPLICAS,
                "the number of in-sync replicas is " + epoch.acks.isrSize() + ", but min.insync.replicas requires "
                        + epoch.acks.minIsr());
    }

    /** Returns why the disk or the followers cannot take more now, or null. */
    AppendResult.@Nullable Rejected backpressure(Append append, ReplicaSettings settings) {
        // The rest of the disk is reserved for the deletions that free space (H14).
        if (epoch.diskFull != null) {
            return new AppendResult.Rejected(RejectReason.DISK_FULL, epoch.diskFull);
        }
        if (epoch.log.stagedBytes() >= settings.stagedBytesMax()) {
            return epoch.rejection(
                    RejectReason.THROTTLING_QUOTA_EXCEEDED,
                    Sizes.of(epoch.log.stagedBytes(), settings.stagedBytesMax())
                            + " are waiting to be written to disk, and the limit is "
                            + Sizes.of(settings.stagedBytesMax(), epoch.log.stagedBytes()));
        }
        long uncommittedMax = epoch.bounds.uncommittedBytesMax();
        if (append.acks() == AckLevel.ALL && uncommitted.bytes() >= uncommittedMax) {
            return epoch.rejection(
                    RejectReason.THROTTLING_QUOTA_EXCEEDED,
                    Sizes.of(uncommitted.bytes(), uncommittedMax) + " are waiting to be replicated, and the limit is "
                            + Sizes.of(uncommittedMax, uncommitted.bytes()));
        }
        return null;
    }

    /** Returns why a batch that is the next of its producer cannot be taken, or null. */
    AppendResult.@Nullable Rejected refusalOfNewBatch(
            Append append, ReplicaSettings settings, ProducerStates producers, long nowMillis) {
        AppendResult.Rejected refusal = badTimestamp(append.chunk(), settings, nowMillis);
        // A coordinator's batch has no sequence (T21). Refusing it would fail the other writes of its shard.
        if (refusal != null || append.chunk().baseSequence() == BatchHeader.NO_SEQUENCE) {
            return refusal;
        }
        // A new producer is refused if its entry needs memory and no idle one can be evicted (P57).
        String full = producers.refusal(
                append.chunk().producerId(), append.completion().client(), nowMillis);
        return full == null ? null : epoch.rejection(RejectReason.THROTTLING_QUOTA_EXCEEDED, full);
    }

    /** Returns why the topic does not take the batch's newest or first timestamp, or null. */
    private AppendResult.@Nullable Rejected badTimestamp(Chunk chunk, ReplicaSettings settings, long nowMillis) {
        if (settings.logAppendTime() || settings.timestamps() == TimestampBounds.NONE) {
            return null;
        }
        long timestamp = chunk.maxTimestamp();
        String problem = problem(settings.timestamps(), timestamp, nowMillis);
        if (problem == null) {
            timestamp = BatchHeader.baseTimestamp(chunk.nioBuffer(), 0);
            problem = problem(settings.timestamps(), timestamp, nowMillis);
        }
        return problem == null
                ? null
                : new AppendResult.Rejected(RejectReason.INVALID_TIMESTAMP, epoch.withPartition(problem), timestamp);
    }

    /** K8: a timestamp is refused only if it is out of bounds for every time that could be the right one. */
    private @Nullable String problem(TimestampBounds bounds, long timestamp, long nowMillis) {
        return bounds.problem(timestamp, nowMillis) == null
                ? null
                : bounds.problem(timestamp, epoch.port.nearestMillis(timestamp, nowMillis));
    }

    static SequenceVerdict sequenceOf(Append append, ProducerStates producers) {
        Chunk chunk = append.chunk();
        // A group's shard writes transactional offsets for a producer, outside that producer's sequence (T21).
        boolean hasNoSequence = chunk.isTransactional() && chunk.baseSequence() == BatchHeader.NO_SEQUENCE;
        // A producer that was evicted, or is older than this topic, continues its own sequence (P40).
        boolean resumes = append.resumesSequence() && !producers.knows(chunk.producerId(), chunk.producerEpoch());
        return hasNoSequence || resumes
                ? SequenceVerdict.NEXT
                : producers.check(chunk.producerId(), chunk.producerEpoch(), chunk.baseSequence(), chunk.recordCount());
    }

    /**
     * Whether only the coordinator can tell if a batch with a wrong sequence is from a fenced producer. Such a producer must learn that it is fenced,
     * because it would try to recover from an error about its sequence.
     */
    static boolean mayBeFenced(Chunk chunk, SequenceVerdict.Refused refused, ProducerStates producers) {
        Transaction open = producers.openTransaction(chunk.producerId());
        return refused.reason() != RejectReason.INVALID_PRODUCER_EPOCH
                && (open == null || open.producerEpoch() != chunk.producerEpoch());
    }

    /** Answers a conditional append whose expected offset is not the log end offset (T25), and releases its chunk. */
    void refuseConditional(Append append, PendingAppends pendingAppends, boolean mayBeDeposed) {
        long expected = append.expectedEndOffset();
        long end = epoch.log.stagedEndOffset();
        if (expected > end && mayBeDeposed) { // The client may have read from a newer leader.
            append.reject(epoch.rejection(
                    RejectReason.NOT_LEADER_OR_FOLLOWER, "this node has lost contact with the controller"));
            return;
        }
        AppendResult.Rejected refusal = new AppendResult.Rejected(
                expected > end ? RejectReason.OFFSET_OUT_OF_RANGE : RejectReason.OFFSET_MISMATCH,
                epoch.withPartition("the append expects the end offset " + expected + ", but the log ends at " + end),
                AppendResult.NO_TIME,
                end);
        if (expected > end) {
            append.reject(refusal);
        } else {
            refuseWhenCommitted(append, refusal, pendingAppends);
        }
    }

    /** T28, T36: a refusal is final only if the records before its end offset cannot be truncated. It releases the chunk. */
    void refuseWhenCommitted(Append append, AppendResult.Rejected refusal, PendingAppends pendingAppends) {
        long end = refusal.endOffset();
        if (end <= epoch.acks.highWatermark()) {
            append.reject(refusal);
            return;
        }
        append.chunk().release();
        AppendCompletion completion = append.completion();
        pendingAppends
                .until(AckLevel.ALL)
                .add(
                        end - 1,
                        end,
                        AppendResult.NO_TIME,
                        append.deadlineNanos(),
                        result -> completion.onResult(
                                result instanceof AppendResult.Indeterminate open
                                        ? undecided(open.reason(), end - 1)
                                        : refusal));
    }

    private AppendResult.Rejected undecided(RejectReason reason, long offset) {
        return epoch.rejection(
                reason == RejectReason.NOT_ENOUGH_REPLICAS_AFTER_APPEND ? RejectReason.NOT_ENOUGH_REPLICAS : reason,
                "the condition depends on the record at offset " + offset
                        + ", which is not committed yet; retry the append");
    }
}
