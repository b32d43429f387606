// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.replication.AckLevel;
import io.varve.replication.AppendResult;
import io.varve.replication.CopyAppend;
import io.varve.replication.OpenTransactions;
import io.varve.replication.RejectReason;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Appends the batches that a link has copied (X5), and ends their open transactions after a promotion (X22). <i>Confined to the partition loop.</i> */
record CopyAppends(LedEpoch epoch, ProducerStates producers, InFlight uncommitted, PendingAppends pendingAppends) {
    /** Each 2^31 offsets take a segment, even if a source claims them with a batch of a few bytes. */
    private static final long LOG_OFFSETS_MAX = 2 * BatchCopy.GAP_OFFSETS_MAX;

    void append(CopyAppend copy, long nowNanos, long nowMillis) {
        AppendResult.Rejected refusal = refusal(copy, nowNanos, nowMillis);
        if (refusal != null) {
            copy.reject(refusal);
            return;
        }
        List<Chunk> chunks = copy.chunks();
        long baseOffset = epoch.log.stagedEndOffset();
        for (int i = 0; i < chunks.size(); i++) {
            if (!stage(chunks.get(i), nowMillis)) { // The log has failed, which ends this epoch.
                chunks.subList(i + 1, chunks.size()).forEach(Chunk::release);
                copy.completion()
                        .onResult(new AppendResult.Indeterminate(
                                RejectReason.KAFKA_STORAGE_ERROR,
                                epoch.withPartition("the log does not accept appends")));
                return;
            }
        }
        pendingAppends
                .until(AckLevel.ALL)
                .add(
                        baseOffset,
                        epoch.log.stagedEndOffset(),
                        AppendResult.NO_TIME,
                        copy.deadlineNanos(),
                        copy.completion());
    }

    private AppendResult.@Nullable Rejected refusal(CopyAppend copy, long nowNanos, long nowMillis) {
        AppendResult.Rejected refusal = ModeChecks.ofLink(epoch, copy.leaderEpoch());
        if (refusal != null) {
            return refusal;
        }
        if (copy.deadlineNanos() - nowNanos <= 0) {
            return epoch.rejection(
                    RejectReason.REQUEST_TIMED_OUT, "the request timed out before the batches were appended");
        }
        // A copy needs acks=all, and nothing commits below min ISR (P26).
        if (!epoch.acks.hasEnoughReplicas()) {
            return AppendChecks.notEnoughReplicas(epoch);
        }
        if (copy.chunks().isEmpty()) {
            return epoch.rejection(RejectReason.INVALID_REQUEST, "a copy needs at least one batch");
        }
        long end = epoch.log.stagedEndOffset();
        long expected = end;
        long newProducerId = BatchHeader.NO_PRODUCER_ID;
        for (Chunk chunk : copy.chunks()) {
            // A mirror keeps the source's offsets, so a late or repeated response must not be appended (X5).
            if (chunk.baseOffset() != expected) {
                return new AppendResult.Rejected(
                        RejectReason.OFFSET_MISMATCH,
                        epoch.withPartition("a copied batch begins at offset " + chunk.baseOffset()
                                + ", but the next offset is " + expected),
                        AppendResult.NO_TIME,
                        end);
            }
            expected = chunk.endOffset();
            if (newProducerId < 0 && chunk.isTransactional() && producers.openTransaction(chunk.producerId()) == null) {
                newProducerId = chunk.producerId();
            }
        }
        long offsets = expected - epoch.log.logStartOffset();
        if (offsets > LOG_OFFSETS_MAX) {
            return epoch.rejection(
                    RejectReason.INVALID_REQUEST,
                    "the mirror would span " + offsets + " offsets, but the limit is " + LOG_OFFSETS_MAX
                            + "; delete old records on the source");
        }
        // P57: an open transaction cannot be evicted, so a source must not be able to open them without a limit.
        String full = producers.refusal(newProducerId, copy.completion().client(), nowMillis);
        return full == null ? null : epoch.rejection(RejectReason.THROTTLING_QUOTA_EXCEEDED, full);
    }

    /** X22: their markers will never be copied. The ISR may be too small now, so they are staged without a check and without a waiter. */
    void abortOpenTransactions() {
        for (OpenTransactions.Open open : producers.openTransactions()) {
            if (BatchCopy.isCopiedProducer(open.producerId())) {
                TransactionMarker marker = new TransactionMarker(open.producerId(), open.producerEpoch(), false, -1);
                Chunk chunk = Chunk.copyOf(marker.encode(open.startMillis()), UnpooledByteBufAllocator.DEFAULT);
                if (!stage(chunk, open.startMillis())) {
                    return;
                }
            }
        }
    }

    /** Consumes the chunk's reference. Returns false if the log has failed. */
    private boolean stage(Chunk chunk, long nowMillis) {
        // The source's leader epochs mean nothing in this log's epoch chain (X6).
        chunk.assign(epoch.log.stagedEndOffset(), epoch.isReloading ? chunk.leaderEpoch() : epoch.leaderEpoch);
        chunk.limitTombstoneHorizon(0); // X10: every replica gets this batch as it is.
        try {
            if (!epoch.log.stage(chunk.retain())) {
                return false;
            }
            uncommitted.sent(chunk.endOffset(), chunk.sizeBytes());
            if (chunk.isTransactional()) { // X7: no other copied batch has a producer.
                producers.replay(chunk.nioBuffer(), 0, nowMillis);
            }
            return true;
        } finally {
            chunk.release();
        }
    }
}
