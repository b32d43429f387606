// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.AckLevel;
import io.varve.replication.RejectReason;

/** Appends that have their place and wait to be as safe as their acks ask for. *Confined to the partition loop.* */
final class PendingAppends {
    private final String partition;
    private final CommitWaiters untilWritten =
            new CommitWaiters(); // acks=0: nobody is told, but memory is accounted for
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
        untilCommitted.completeUpTo(highWatermark, logStartOffset); // I15: in the epoch of the append, below hw
    }

    void failUncommitted(RejectReason reason, String why) {
        untilCommitted.failAll(reason, says(why));
    }

    /** Those that only this node has promised. */
    void failUnreplicated(RejectReason reason, String why) {
        untilWritten.failAll(reason, says(why));
        untilOwn.failAll(reason, says(why));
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

    private String says(String what) {
        return "partition " + partition + ": " + what;
    }
}
