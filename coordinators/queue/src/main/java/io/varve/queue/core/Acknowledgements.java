// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.ErrorReasons;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.QueueObserver.Outcome;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks acknowledgements against the locks, and applies them (Q6, Q8). */
record Acknowledgements(CoreContext context, RunTable table, Transitions transitions, Dispatcher dispatcher) {
    /**
     * What decides whether an acknowledgement is valid.
     *
     * @param opened the head as this core found it, with the oldest epoch whose receipts are valid
     */
    record Bounds(QueueHead opened, long logStartOffset, long endOffset) {}

    /** Applies what is valid, and returns the errors of the rest by index. */
    Map<Integer, Error> apply(AckRequest request, Bounds bounds) {
        Map<Integer, Error> errors = new HashMap<>();
        List<Ack> acks = request.acks();
        Worker holder = request.holder();
        for (int i = 0; holder != null && i < acks.size(); i++) {
            Error refusal = check(acks.get(i), holder, bounds);
            if (refusal != null) {
                return forAll(acks, refusal);
            }
        }
        long unlocked = 0;
        for (int i = 0; i < acks.size(); i++) {
            Error refusal = holder == null ? check(acks.get(i), null, bounds) : null;
            if (refusal == null) {
                unlocked += apply(acks.get(i), holder, bounds);
            } else {
                errors.put(i, refusal);
            }
        }
        dispatcher.holdUntilStored(unlocked);
        return errors;
    }

    static Map<Integer, Error> forAll(List<Ack> acks, Error error) {
        Map<Integer, Error> errors = new HashMap<>();
        for (int i = 0; i < acks.size(); i++) {
            errors.put(i, error);
        }
        return errors;
    }

    /** Whether the confirmation must wait for a write (Q5, Q8). A repeated accept does too, because the first one may not be stored yet. */
    boolean needsWrite(Ack ack) {
        return context.settings.mode().storesLocks()
                || (ack.action() != Ack.Action.RENEW && ack.action() != Ack.Action.RETURN);
    }

    private @Nullable Error check(Ack ack, @Nullable Worker holder, Bounds bounds) {
        Receipt receipt = ack.receipt();
        QueueHead opened = bounds.opened();
        if (receipt == null ? holder == null : !isValid(receipt, opened)) { // Q18, Q21
            return refusal(ack, "the receipt is from before a reset of the queue or a truncation of the log");
        }
        long first = Math.max(ack.firstOffset(), bounds.logStartOffset()); // Q16
        if (holder != null) { // Kafka ignores what lies below the first unfinished record.
            first = Math.max(first, table.all.isEmpty() ? bounds.endOffset() : table.all.first().first);
        }
        if (first > ack.lastOffset()) {
            return null;
        }
        // Q18: above the stored end offset, an earlier leader may have delivered records that this log does not have.
        boolean isEarlier = receipt != null && receipt.stateEpoch() != opened.getStateEpoch();
        if (ack.lastOffset() >= (isEarlier ? opened.getEndOffset() : bounds.endOffset())) {
            return refusal(ack, "the partition's leader has changed since the delivery");
        }
        long done = ack.lastOffset() - first + 1;
        for (Run run : table.overlapping(first, ack.lastOffset())) {
            boolean isRepeated = holder == null && ack.action() == Ack.Action.REJECT && run.state == Run.State.DEAD;
            if (!isRepeated && !appliesTo(run, ack, holder)) {
                return refusal(ack, lostLock(run));
            }
            done -= Math.min(run.last, ack.lastOffset()) - Math.max(run.first, first) + 1;
        }
        boolean mayRepeat = holder == null && (ack.action() == Ack.Action.ACCEPT || ack.action() == Ack.Action.REJECT);
        return done == 0 || mayRepeat ? null : refusal(ack, "the lock has ended, and the record is done"); // Q5
    }

    private static boolean isValid(Receipt receipt, QueueHead opened) {
        return receipt.stateEpoch() >= opened.getOldestReceiptEpoch() && receipt.stateEpoch() <= opened.getStateEpoch();
    }

    private static boolean appliesTo(Run run, Ack ack, @Nullable Worker holder) {
        if (run.state == Run.State.ACQUIRED) { // Q6
            Run.Lock lock = run.lock();
            return lock.isDelivered()
                    && (holder == null ? lock.receipt().equals(ack.receipt()) : lock.holder() == holder);
        }
        // Q8: a late accept
        return holder == null && ack.action() == Ack.Action.ACCEPT && run.isWaiting() && run.order != Run.Order.BLOCKED;
    }

    /** Returns the number of records whose locks have ended with a change that must be stored. */
    private long apply(Ack ack, @Nullable Worker holder, Bounds bounds) {
        long unlocked = 0;
        long last = Math.min(ack.lastOffset(), bounds.endOffset() - 1);
        for (Run run : table.cut(Math.max(ack.firstOffset(), bounds.logStartOffset()), last)) {
            if (!appliesTo(run, ack, holder)) {
                continue;
            }
            switch (ack.action()) {
                case ACCEPT -> transitions.finish(run, Outcome.ACCEPTED);
                case REJECT -> transitions.kill(run, Outcome.REJECTED, reason(ack, "the worker rejected the record"));
                case RELEASE ->
                    transitions.fail(
                            run, Outcome.RELEASED, ack.millis(), reason(ack, "the worker released the record"));
                case RETURN -> transitions.giveBack(run);
                case RENEW -> renew(run, ack.millis());
            }
            unlocked += ack.action() == Ack.Action.RENEW || ack.action() == Ack.Action.RETURN ? 0 : run.count();
        }
        return unlocked;
    }

    private void renew(Run run, long requestedMillis) {
        Run.Lock lock = run.lock();
        int millis = requestedMillis > 0 ? (int) Math.min(requestedMillis, Integer.MAX_VALUE) : lock.millis();
        transitions.lock(run, new Run.Lock(lock.holder(), lock.receipt(), millis, context.steadyMillis + millis));
    }

    private static String reason(Ack ack, String otherwise) {
        return ack.reason().isEmpty() ? otherwise : ack.reason();
    }

    private static String lostLock(Run run) {
        return switch (run.state) {
            case ACQUIRED -> "the lock has ended, and delivery " + (run.failures + 1) + " is in progress";
            case DEAD -> "the lock has ended, and the record is a dead letter";
            default -> "the lock has ended, and the record waits for delivery " + (run.failures + 1);
        };
    }

    private Error refusal(Ack ack, String why) {
        String offsets = ack.firstOffset() == ack.lastOffset()
                ? "offset " + ack.firstOffset()
                : "offsets " + ack.firstOffset() + " to " + ack.lastOffset();
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_INVALID_RECORD_STATE,
                context.name + ": the acknowledgement of " + offsets + " came too late, because " + why,
                "acknowledge or renew sooner, or ask for a longer lock; the queue's share.record.lock.duration.ms is "
                        + context.settings.lockMillis(),
                io.varve.proto.v1.Outcome.OUTCOME_NOT_APPLIED,
                Map.of());
    }
}
