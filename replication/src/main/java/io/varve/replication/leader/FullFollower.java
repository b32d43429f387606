// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.port.ReplicaLog;
import io.varve.storage.Chunk;
import java.util.List;

/**
 * The leader's state for a follower while it reports a full disk in one session. Such a follower gets no batches, so this class decides when
 * only a reset can free its disk:
 *
 * <ul>
 *   <li>The log start offset has passed the end of its log (H14).
 *   <li>Its compacted log is twice as large as the leader's, because it lacks the records that supersede its own (H16). This discards a
 *       copy, so the follower must not be electable, and the leader first verifies all its own committed batches.
 * </ul>
 *
 * <p><i>Confined to the partition loop.</i>
 */
final class FullFollower implements ReplicaLog.ReadCompletion {
    private final LedEpoch epoch;
    private final int node;
    private final PushCredit credit;
    private long logBytes;
    private long
            verifyAtNanos; // The follower's own compaction gets time first, and a failed read is not repeated at once.
    private long verifiedEndOffset;
    private boolean isReading;
    private boolean hasReadFailed;

    FullFollower(LedEpoch epoch, int node, long nowNanos) {
        this.epoch = epoch;
        this.node = node;
        this.credit = new PushCredit(epoch, node);
        this.verifyAtNanos = nowNanos + epoch.bounds.lagNanosMax();
        epoch.port.push().counters().addFullFollowers(1);
    }

    void reported(long sizeBytes) {
        logBytes = sizeBytes;
    }

    /** Returns whether the follower, whose log ends at {@code endOffset}, has records and all of them are deleted. */
    boolean hasOnlyDeletedRecords(long endOffset) {
        return logBytes > 0 && endOffset < epoch.log.logStartOffset();
    }

    /** Continues the verification if a rebuild would shrink the follower's log, and returns whether that rebuild may begin. */
    boolean verifyForRebuild(long nowNanos) {
        if (isReading) {
            return false;
        }
        if (hasReadFailed) {
            hasReadFailed = false;
            verifyAtNanos = nowNanos + epoch.bounds.lagNanosMax();
        }
        if (!epoch.isCompacted
                || nowNanos - verifyAtNanos < 0
                || !epoch.mayDiscardCopyOf(node)
                || logBytes < Math.max(1, 2 * epoch.log.sizeBytes())) {
            verifiedEndOffset = 0;
            credit.settle(0);
            return false;
        }
        long from = Math.max(verifiedEndOffset, epoch.log.logStartOffset());
        if (from >= epoch.acks.highWatermark()) {
            return true;
        }
        long maxBytes = Math.max(epoch.bounds.appendBytesMax(), epoch.maxBatchBytes);
        // Nothing is sent, but the read takes memory like any other for a follower (P58).
        long grantedBytes = credit.acquire(false, maxBytes, maxBytes);
        credit.settle(grantedBytes);
        if (grantedBytes > 0) {
            isReading = true;
            epoch.read(from, epoch.bounds.appendBytesMax(), this);
        }
        return false;
    }

    /** The read has verified every batch (P34). */
    @Override
    public void read(List<Chunk> chunks) {
        if (!chunks.isEmpty()) {
            verifiedEndOffset = chunks.get(chunks.size() - 1).endOffset();
        }
        chunks.forEach(Chunk::release);
        readEnded();
    }

    @Override
    public void failed() {
        hasReadFailed = true;
        readEnded();
    }

    private void readEnded() {
        isReading = false;
        credit.settle(0);
    }

    /** Called once, when the follower has room again or its session has ended. */
    void end() {
        epoch.port.push().counters().addFullFollowers(-1);
        credit.settle(0);
    }
}
