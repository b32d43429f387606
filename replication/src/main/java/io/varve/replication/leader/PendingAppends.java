// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.AckLevel;
import io.varve.replication.RejectReason;

/** The appends that have an offset and wait for their acks level. <i>Confined to the partition loop.</i> */
final class PendingAppends {
    private final String partition;
    private final CommitWaiters untilWritten = new CommitWaiters(); // acks=0: the completion only releases memory
    private final CommitWaiters untilOwn = new CommitWaiters(); // acks=1
    private final CommitWaiters untilCommitted = new CommitWaiters(); // acks=all

    PendingAppends(String partition) {
        this.partition = partition;
    }

    CommitWaiters until(AckLevel wanted) {
        return switch (wanted) {
            case NONE -> untilWritten;
            case LEADER -> untilOwn;
            case ALL -> untilCommitted;
        };
    }

    void progressed(AckTracker acks, long highWatermark, long logStartOffset) {
        untilWritten.completeUpTo(acks.ownWrittenEndOffset(), logStartOffset);
        untilOwn.completeUpTo(acks.ownEndOffset(), logStartOffset);
        // I15: in the append's epoch, and below the high watermark.
        untilCommitted.completeUpTo(highWatermark, logStartOffset);
    }

    void failUncommitted(RejectReason reason, String why) {
        untilCommitted.failAll(reason, withPartition(why));
    }

    /** Fails the appends with acks 0 and 1, which rely on this node alone. */
    void failUnreplicated(RejectReason reason, String why) {
        untilWritten.failAll(reason, withPartition(why));
        untilOwn.failAll(reason, withPartition(why));
    }

    void failAll(RejectReason reason, String why) {
        failUnreplicated(reason, why);
        failUncommitted(reason, why);
    }

    void expire(long nowNanos) {
        untilWritten.expire(nowNanos, partition);
        untilOwn.expire(nowNanos, partition);
        untilCommitted.expire(nowNanos, partition);
    }

    boolean isEmpty() {
        return untilWritten.isEmpty() && untilOwn.isEmpty() && untilCommitted.isEmpty();
    }

    private String withPartition(String what) {
        return "partition " + partition + ": " + what;
    }
}
