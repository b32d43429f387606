// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.record.CoordinatorPosition;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.RejectReason;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.SequenceVerdict;
import io.varve.storage.Chunk;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the batch that would open a transaction, and the batches behind it, until the coordinator has answered (T10, T11). Held batches keep their
 * share of the node's produce budget, which bounds them. <i>Confined to the partition loop.</i>
 */
final class HeldAppends {
    /** How often the coordinator is asked about one batch before the producer is told to retry. */
    private static final int CHECKS_MAX = 4;

    private static final int REFUSALS_MAX = 64;
    private static final CoordinatorPosition LATEST = new CoordinatorPosition(Integer.MAX_VALUE, Long.MAX_VALUE);
    private static final Set<RejectReason> RETRIABLE = EnumSet.of(
            RejectReason.COORDINATOR_NOT_AVAILABLE,
            RejectReason.CONCURRENT_TRANSACTIONS,
            RejectReason.REQUEST_TIMED_OUT,
            RejectReason.NOT_ENOUGH_REPLICAS,
            RejectReason.THROTTLING_QUOTA_EXCEEDED);

    /** Takes a batch that is no longer held, with its reference of the chunk. */
    interface Release {
        /**
         * @param admission the coordinator's position if it has admitted this batch; null to treat the batch as newly arrived
         * @return the rejection with which the batch was answered for lack of replicas or of room, or null
         */
        AppendResult.@Nullable Rejected process(Append append, @Nullable CoordinatorPosition admission);
    }

    private static final class Hold {
        final long producerId;
        final CoordinatorCheck check;
        final ArrayDeque<Append> appends = new ArrayDeque<>(2);
        int checkCount;
        /** The latest decision among the markers that were appended since the coordinator was asked. */
        @Nullable
        CoordinatorPosition decision;

        Hold(long producerId, CoordinatorCheck check) {
            this.producerId = producerId;
            this.check = check;
        }
    }

    private record Refusal(short producerEpoch, int baseSequence, AppendResult.Rejected why) {}

    private final LedEpoch epoch;
    private final ProducerStates producers;
    private final Release release;
    private final Map<Long, Hold> holds = new LinkedHashMap<>();
    /** For each producer that was recently told to retry, the batch that it must send next. */
    private final Map<Long, Refusal> refusals = new LinkedHashMap<>();

    HeldAppends(LedEpoch epoch, ProducerStates producers, Release release) {
        this.epoch = epoch;
        this.producers = producers;
        this.release = release;
    }

    boolean isEmpty() {
        return holds.isEmpty();
    }

    /**
     * Takes a batch that is behind a held one, or behind one that its producer must retry. The latter gets the same retriable answer: an error
     * about its sequence would make the producer give up.
     *
     * @return false if the batch is neither
     */
    boolean takeIfBehind(Append append) {
        Chunk chunk = append.chunk();
        Hold hold = holds.get(chunk.producerId());
        if (hold != null) {
            hold.appends.add(append);
            return true;
        }
        Refusal refusal = refusals.get(chunk.producerId());
        if (refusal == null || chunk.producerEpoch() < refusal.producerEpoch()) {
            return false;
        }
        SequenceVerdict verdict =
                producers.check(chunk.producerId(), chunk.producerEpoch(), chunk.baseSequence(), chunk.recordCount());
        if (chunk.producerEpoch() > refusal.producerEpoch()
                || chunk.baseSequence() <= refusal.baseSequence()
                || verdict instanceof SequenceVerdict.Next) {
            refusals.remove(chunk.producerId());
            return false;
        }
        append.reject(refusal.why());
        return true;
    }

    /** Holds the first batch of a transaction, and asks the coordinator whether it may be appended. */
    void hold(Append append, CoordinatorCheck check) {
        Hold hold = new Hold(append.chunk().producerId(), check);
        hold.appends.add(append);
        holds.put(hold.producerId, hold);
        ask(hold);
    }

    /** Notes an appended marker. An operator's has no decision, and may end any transaction. */
    void markerAppended(long producerId, @Nullable CoordinatorPosition decision) {
        Hold hold = holds.get(producerId);
        CoordinatorPosition position = decision == null ? LATEST : decision;
        if (hold != null && (hold.decision == null || hold.decision.isBefore(position))) {
            hold.decision = position;
        }
    }

    private void ask(Hold hold) {
        hold.checkCount++;
        hold.decision = null;
        Consumer<CoordinatorCheck.Verdict> callback = verdict -> epoch.post(() -> answered(hold, verdict));
        try {
            hold.check.ask(callback);
        } catch (RuntimeException e) { // One producer's request must not stop the replica.
            callback.accept(new CoordinatorCheck.Refused(
                    RejectReason.UNKNOWN_SERVER_ERROR, "the transaction coordinator could not be asked: " + e));
        }
    }

    private void answered(Hold hold, CoordinatorCheck.Verdict verdict) {
        if (holds.get(hold.producerId) != hold) {
            return; // It timed out, or the epoch has ended.
        }
        if (verdict instanceof CoordinatorCheck.Refused refused) {
            finish(hold, null, epoch.rejection(refused.reason(), refused.message()));
            return;
        }
        CoordinatorPosition position = ((CoordinatorCheck.Admitted) verdict).position();
        // T10: a marker that was decided before the admission belongs to an earlier transaction.
        boolean mayHaveEnded = hold.decision != null && !hold.decision.isBefore(position);
        // A newer coordinator has written a marker here, so this answer may be out of date (T10).
        boolean isDeposed = position.epoch() < producers.coordinatorEpoch(hold.producerId);
        if (!mayHaveEnded && !isDeposed) {
            finish(hold, position, null);
        } else if (hold.checkCount < CHECKS_MAX) {
            ask(hold);
        } else {
            finish(
                    hold,
                    null,
                    epoch.rejection(
                            RejectReason.COORDINATOR_NOT_AVAILABLE,
                            "the transaction coordinator of producer " + hold.producerId
                                    + " is changing; retry the batch"));
        }
    }

    /** Answers or releases every batch of a hold, in order. Either the admission or the refusal applies to the first one. */
    private void finish(Hold hold, @Nullable CoordinatorPosition admission, AppendResult.@Nullable Rejected refusal) {
        holds.remove(hold.producerId);
        try {
            if (refusal != null) {
                refuse(hold.appends, refusal);
            }
            CoordinatorPosition position = admission;
            while (!hold.appends.isEmpty()) {
                releaseNext(hold.appends.removeFirst(), position);
                position = null;
            }
        } catch (RuntimeException broken) {
            hold.appends.forEach(append ->
                    append.reject(epoch.rejection(RejectReason.UNKNOWN_SERVER_ERROR, "the replica is stopped")));
            throw broken;
        }
    }

    private void releaseNext(Append append, @Nullable CoordinatorPosition admission) {
        try {
            AppendResult.Rejected rejected = release.process(append, admission);
            if (rejected != null && !refusals.containsKey(append.chunk().producerId())) {
                remember(append.chunk(), rejected);
            }
        } catch (RuntimeException broken) {
            append.completion()
                    .onResult(new AppendResult.Indeterminate(
                            RejectReason.UNKNOWN_SERVER_ERROR, epoch.withPartition("the replica is stopped")));
            throw broken;
        }
    }

    /** Rejects the first batch and those that depend on it. A retry of it, or a batch of another epoch, gets a check of its own. */
    private void refuse(ArrayDeque<Append> appends, AppendResult.Rejected why) {
        Append first = appends.removeFirst();
        Chunk refused = first.chunk();
        remember(refused, why);
        first.reject(why);
        while (!appends.isEmpty()
                && appends.getFirst().chunk().producerEpoch() == refused.producerEpoch()
                && appends.getFirst().chunk().baseSequence() != refused.baseSequence()) {
            appends.removeFirst().reject(why);
        }
    }

    private void remember(Chunk refused, AppendResult.Rejected why) {
        if (RETRIABLE.contains(why.reason())) {
            refusals.put(refused.producerId(), new Refusal(refused.producerEpoch(), refused.baseSequence(), why));
            if (refusals.size() > REFUSALS_MAX) {
                refusals.remove(refusals.keySet().iterator().next());
            }
        }
    }

    /** Rejects the batches of each hold in which a deadline has passed (T11). */
    void expire(long nowNanos) {
        if (holds.isEmpty()) {
            return;
        }
        for (Hold hold : List.copyOf(holds.values())) {
            if (hold.appends.stream().anyMatch(append -> append.deadlineNanos() - nowNanos <= 0)) {
                finish(
                        hold,
                        null,
                        epoch.rejection(
                                RejectReason.REQUEST_TIMED_OUT,
                                "the request timed out before the transaction coordinator answered"));
            }
        }
    }

    /** Rejects everything, because the epoch has ended. None of it was applied (I19). */
    void rejectAll(RejectReason reason, String detail) {
        List<Hold> all = List.copyOf(holds.values());
        holds.clear();
        all.forEach(hold -> hold.appends.forEach(append -> append.reject(epoch.rejection(reason, detail))));
    }
}
