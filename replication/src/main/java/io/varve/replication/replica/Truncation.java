// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.InvariantException;
import io.varve.replication.follower.Follower;
import io.varve.replication.follower.TruncationRequest;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.producer.KnownProducers;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Performs the truncation or reset that the follower requests (P10). It changes the log, then stores the producer state from the leader or
 * replays the remaining log, and finally notifies the follower. <i>Confined to the partition loop.</i>
 */
final class Truncation {
    /** The last step that the due truncation has taken. */
    private enum Progress {
        NONE,
        /** The log is truncated, and only the producer state remains. */
        LOG_CHANGED,
        /** The producer state that the leader has sent is on disk. */
        PRODUCERS_STORED,
        /** The replay has met a hole, so the replica follows without its producer state (H8). */
        REPLAY_BLOCKED
    }

    private final String name;
    private final ReplicaLog log;
    private final KnownProducers producers;
    private final Follower follower;
    private final LogWork work;
    private final LogWork.Failure onChangeFailed;
    private final Runnable nextStep;
    private Progress progress = Progress.NONE;

    /** @param nextStep starts the replica's next step */
    Truncation(
            String name,
            ReplicaLog log,
            KnownProducers producers,
            Follower follower,
            LogWork work,
            LogWork.Failure onChangeFailed,
            Runnable nextStep) {
        this.name = name;
        this.log = log;
        this.producers = producers;
        this.follower = follower;
        this.work = work;
        this.onChangeFailed = onChangeFailed;
        this.nextStep = nextStep;
    }

    boolean isDue() {
        return follower.truncation() != null;
    }

    /** Cancels the truncation, unless it has started. */
    void cancel() {
        if (isDue() && progress == Progress.NONE && !work.isBusy()) {
            follower.truncationCancelled();
        }
    }

    /** Runs the next step. The caller ensures that nothing is staged and that no other change is in progress. */
    void advance() {
        TruncationRequest request = follower.truncation();
        if (request == null) {
            return;
        }
        ByteBuffer shipped = progress == Progress.LOG_CHANGED && !request.reset() ? request.producers() : null;
        if (progress == Progress.NONE) {
            apply(request);
        } else if (shipped != null && follower.isTruncating()) {
            storeProducers(shipped);
        } else if (!producers.areValid() && follower.isTruncating() && !skipsReplay()) {
            // Replaying now saves the time at a failover.
            work.replayProducers(producers::replayed, this::onReplayFailed);
        } else {
            progress = Progress.NONE;
            follower.truncationDone();
            nextStep.run();
        }
    }

    private void onReplayFailed(String operation, LogException.Kind kind, String detail) {
        if (kind == LogException.Kind.DAMAGED) {
            progress = Progress.REPLAY_BLOCKED;
        }
        onChangeFailed.failed(operation, kind, detail);
    }

    /** Returns whether the next step only ends the truncation. */
    boolean skipsReplay() {
        return progress == Progress.REPLAY_BLOCKED;
    }

    private void apply(TruncationRequest request) {
        if (request.reset()) {
            producers.lost(); // I18: the log keeps its records until the reset is done.
            // The old log may have the last copy of a batch (H10), but a full disk needs its space more (H16).
            boolean keepsOld = follower.diskFull() == null;
            work.resetTo(request.toOffset(), request.producers(), keepsOld, end -> applied(request), onChangeFailed);
        } else if (request.toOffset() < log.stagedEndOffset() || hasEpochFrom(request.toOffset())) {
            if (request.toOffset() < log.stagedEndOffset()) {
                producers.lost();
            }
            work.truncateTo(request.toOffset(), end -> applied(request), onChangeFailed);
        } else {
            progress = Progress.LOG_CHANGED;
            nextStep.run();
        }
    }

    private boolean hasEpochFrom(long offset) {
        List<EpochEntry> chain = log.epochChain();
        return !chain.isEmpty() && chain.get(chain.size() - 1).startOffset() >= offset;
    }

    private void applied(TruncationRequest request) {
        progress = Progress.LOG_CHANGED;
        if (request.reset()) {
            ByteBuffer stored = request.producers();
            producers.replayed(stored == null ? new ProducerStates() : ProducerStates.decode(stored));
        }
        follower.logTruncated();
    }

    /** P41: the state must be on disk before the first append, or the replica would know less than the leader after a restart. */
    private void storeProducers(ByteBuffer encoded) {
        if (log.logStartOffset() != log.stagedEndOffset()) {
            throw new InvariantException(
                    "partition " + name + ": producer state arrived for a log that already has records from "
                            + log.logStartOffset() + " to " + log.stagedEndOffset());
        }
        producers.shipped(encoded);
        work.keepProducers(encoded, _ -> progress = Progress.PRODUCERS_STORED, onChangeFailed);
    }
}
