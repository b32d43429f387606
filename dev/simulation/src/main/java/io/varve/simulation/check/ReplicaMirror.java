// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.storage.LogId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One replica as it was seen last, and what its log holds. Outlives the processes that hold it. */
final class ReplicaMirror {
    final int node;
    final PartitionTruth partition;
    MirrorLog log = new MirrorLog();

    /** What was there when the process ended, until its successor has opened the log. */
    MirrorLog before = new MirrorLog();

    /** Whether damage has ever kept one of its recoveries from being compared with what it had flushed. */
    boolean hasRotted;

    /** What it held when damage last took it out of service. It may continue with a prefix of that (H9). */
    MirrorLog stopped = new MirrorLog();

    /** Whether the process that runs has not opened the log yet. */
    boolean awaitsRecovery;

    /** Whether it was in the in-sync or eligible set when its process ended. */
    boolean wasMember;

    /** The newest seen of this process. */
    long highWatermark;

    int leaderEpoch;
    int partitionEpoch = -1;

    /** Whether its process has opened it again, and it has not been seen with metadata since. */
    private boolean isReopened;

    /** The newest that any of its processes acted on. */
    private int newestPartitionEpoch = -1;

    /** The highest epoch that it was seen to lead; in the process that runs. */
    int ledEpoch;

    boolean wasLeading;

    /** The highest ends seen, lowered only by truncation and loss. */
    long writtenEndOffset;

    long flushedEndOffset;

    /** What its disk has for ever, as its process said last: nothing but a cut lowers it, and another disk. */
    long durableEndOffset;

    /** Where a cut that is under way ends; what is above it may be gone. */
    private long cutTo = PartitionTruth.NEVER;

    /** Whether it was in neither set since it last lost something. */
    boolean leftAfterLoss;

    /** From where it has lost acknowledged records outside the ISR, until its node has registered again; otherwise -1. */
    long unreportedLossOffset = -1;

    /** Whether this node deleted it, and has not been given it again. */
    boolean removed;

    /** How often it did. */
    int removals;

    /** The remote records to whose end it was last told to reset its log (O5). */
    @Nullable
    RemotePast remotePast;

    /** @param onTaken runs when the reset has taken effect */
    record RemotePast(MirrorLog log, Runnable onTaken) {}

    ReplicaMirror(int node, PartitionTruth partition) {
        this.node = node;
        this.partition = partition;
    }

    LogId id() {
        return partition.id;
    }

    /** What only the process knew is gone; what is on the disk is not known yet. */
    void newProcess() {
        if (!removed && !awaitsRecovery) {
            before = log;
            log = new MirrorLog();
            awaitsRecovery = true;
        }
        forgetProcess();
    }

    /** What comes back after it left is a new one (P43), though its process may have ended before it said that the old one is gone. */
    void opened(long endOffset) {
        if (endOffset == 0 && partition.departedAt(node) > newestPartitionEpoch) {
            isGone();
        }
        removed &= partition.arrivals(node) <= removals;
        isReopened = partitionEpoch >= 0;
    }

    /** A reopened replica refuses every leader until its metadata arrives, which I8 then compares with the earlier epochs. */
    boolean awaitsMetadata(ReplicaView view) {
        return isReopened && view.partitionEpoch() < 0;
    }

    void removed() {
        removed = true;
        removals++;
        isGone();
    }

    private void isGone() {
        awaitsRecovery = false;
        log = new MirrorLog();
        endsAt(0);
        forgetProcess();
    }

    void forgetProcess() {
        highWatermark = 0;
        leaderEpoch = 0;
        partitionEpoch = -1;
        isReopened = false;
        ledEpoch = 0;
        wasLeading = false;
    }

    void cutBegins(long newEndOffset) {
        cutTo = Math.min(cutTo, newEndOffset);
        durableEndOffset = Math.min(durableEndOffset, newEndOffset);
    }

    /** A log that failed while it began anew may end above where it ended before. */
    void cutTo(long newEndOffset) {
        boolean perhapsAnew = cutTo == 0 && newEndOffset > 0; // it failed while it began anew, which may be on the disk
        if (newEndOffset > log.endOffset()) {
            log = past(newEndOffset);
        } else {
            log.cutTo(newEndOffset);
        }
        endsAt(newEndOffset);
        if (perhapsAnew) {
            cutTo = 0;
        }
        highWatermark = Math.min(highWatermark, newEndOffset);
    }

    /** What comes before the start of a log that was reset is committed there, or is in the bucket. */
    private MirrorLog past(long offset) {
        RemotePast remote = remotePast;
        if (remote == null || remote.log().endOffset() != offset) {
            return partition.committed.prefix(offset);
        }
        remotePast = null;
        remote.onTaken().run();
        return remote.log();
    }

    void beginsAnew(long offset) {
        log = past(offset);
        writtenEndOffset = offset;
        flushedEndOffset = offset;
        durableEndOffset = offset;
        highWatermark = Math.min(highWatermark, offset); // I6 has judged whether it may
        cutTo = PartitionTruth.NEVER;
    }

    /** What a log has that was opened and found to hold these; before them stands what was there, or is committed if it may have begun anew. */
    MirrorLog withPast(MirrorLog former, long base, List<BatchSeen> found) {
        boolean isFormer = cutTo > 0 && former.hasEdge(base) && former.endOffset() >= base;
        MirrorLog all = isFormer ? former.prefix(base) : past(base);
        found.forEach(all::append);
        return all;
    }

    /** The log has nothing above, and no cut is under way. */
    void endsAt(long endOffset) {
        writtenEndOffset = Math.min(writtenEndOffset, endOffset);
        flushedEndOffset = Math.min(flushedEndOffset, endOffset);
        durableEndOffset = Math.min(durableEndOffset, endOffset);
        cutTo = PartitionTruth.NEVER;
    }

    void see(ReplicaView view) {
        highWatermark = view.highWatermark();
        leaderEpoch = view.leaderEpoch();
        partitionEpoch = view.partitionEpoch();
        isReopened = false;
        newestPartitionEpoch = Math.max(newestPartitionEpoch, partitionEpoch);
        wasLeading = view.isLeading();
        seeEnds(view);
    }

    void seeEnds(ReplicaView view) {
        writtenEndOffset = Math.max(writtenEndOffset, view.writtenEndOffset());
        flushedEndOffset = Math.max(flushedEndOffset, view.flushedEndOffset());
        durableEndOffset = Math.min(view.flushedEndOffset(), cutTo);
    }

    /** Whether it was taken in again after a loss, with everything. */
    boolean hasCaughtUp() {
        return partition.hasLost(node) && leftAfterLoss && partition.isMember(node) && partition.isHeldBy(log);
    }

    @Override
    public String toString() {
        return "replica of node " + node + " (epoch " + leaderEpoch + ", high watermark " + highWatermark + ", end "
                + log.endOffset() + ")";
    }
}
