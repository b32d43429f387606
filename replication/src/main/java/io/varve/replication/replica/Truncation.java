// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.InvariantException;
import io.varve.replication.follower.Cut;
import io.varve.replication.follower.Follower;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.producer.KnownProducers;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.EpochEntry;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Performs the truncation or reset that the follower requests (P10). It changes the log, then stores the producer state from the leader or
 * replays the remaining log, and finally notifies the follower. <i>Confined to the partition loop.</i>
 */
final class Truncation {
    private final String name;
    private final ReplicaLog log;
    private final KnownProducers producers;
    private final Follower follower;
    private final LogWork work;
    private final LogWork.Failure unreadable;
    private final Runnable goOn;
    private @Nullable Cut begun; // set once the log is truncated and only the producer state remains
    private boolean producersTaken;

    /** @param goOn starts the replica's next step */
    Truncation(
            String name,
            ReplicaLog log,
            KnownProducers producers,
            Follower follower,
            LogWork work,
            LogWork.Failure unreadable,
            Runnable goOn) {
        this.name = name;
        this.log = log;
        this.producers = producers;
        this.follower = follower;
        this.work = work;
        this.unreadable = unreadable;
        this.goOn = goOn;
    }

    boolean isDue() {
        return follower.cut() != null;
    }

    /** Cancels the truncation, unless it has started. */
    void drop() {
        if (isDue() && begun == null && !work.isBusy()) {
            follower.cutDropped();
        }
    }

    /** Runs the next step. The caller ensures that nothing is staged and that no other change is in progress. */
    void advance() {
        Cut asked = follower.cut();
        if (asked == null) {
            return;
        }
        ByteBuffer shipped = producersTaken ? null : asked.producers();
        if (begun == null) {
            apply(asked);
        } else if (shipped != null && follower.isCutting()) {
            take(shipped);
        } else if (!producers.areValid() && follower.isCutting()) {
            work.replayProducers(producers::replayed, unreadable); // Replaying now saves the time at a failover.
        } else {
            begun = null;
            producersTaken = false;
            follower.cutDone();
            goOn.run();
        }
    }

    private void apply(Cut asked) {
        if (asked.reset()) {
            if (asked.producers() == null) {
                producers.replayed(new ProducerStates());
            } else {
                producers.lost(); // The state is unknown until the leader's is installed.
            }
            work.resetTo(asked.toOffset(), end -> applied(asked), unreadable);
        } else if (asked.toOffset() < log.stagedEndOffset() || hasEpochFrom(asked.toOffset())) {
            if (asked.toOffset() < log.stagedEndOffset()) {
                producers.lost();
            }
            work.truncateTo(asked.toOffset(), end -> applied(asked), unreadable);
        } else {
            begun = asked;
            goOn.run();
        }
    }

    private boolean hasEpochFrom(long offset) {
        List<EpochEntry> chain = log.epochChain();
        return !chain.isEmpty() && chain.get(chain.size() - 1).startOffset() >= offset;
    }

    private void applied(Cut asked) {
        begun = asked;
        follower.logCut();
    }

    /** P41: the state must be on disk before the first append, or the replica would know less than the leader after a restart. */
    private void take(ByteBuffer encoded) {
        if (log.logStartOffset() != log.stagedEndOffset()) {
            throw new InvariantException(
                    "partition " + name + ": producer state arrived for a log that already has records from "
                            + log.logStartOffset() + " to " + log.stagedEndOffset());
        }
        producers.shipped(encoded);
        work.keepProducers(encoded, start -> producersTaken = true, unreadable);
    }
}
