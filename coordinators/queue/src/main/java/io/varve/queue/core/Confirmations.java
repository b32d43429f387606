// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The calls that wait for the core to open, or for their changes to be stored. Each is answered within 5 seconds (Q5). */
final class Confirmations {
    private static final long TIMEOUT_MILLIS = 5_000;

    /** One call. Either {@link #confirm} or {@link #fail} is called once. */
    interface Call {
        /** Applies the call, and returns the change that must be stored before it is confirmed; 0 for none. */
        long apply();

        void confirm();

        void fail(Error error);
    }

    private record Entry(Call call, long arrivalMillis, long change) {}

    private final CoreContext context;
    private final StateWriter writer;
    private final Deque<Entry> unapplied = new ArrayDeque<>();
    private final Deque<Entry> unstored = new ArrayDeque<>();

    Confirmations(CoreContext context, StateWriter writer) {
        this.context = context;
        this.writer = writer;
    }

    boolean isEmpty() {
        return unapplied.isEmpty() && unstored.isEmpty();
    }

    void add(Call call) {
        unapplied.addLast(new Entry(call, context.steadyMillis, 0));
    }

    void applyAll() {
        while (!unapplied.isEmpty()) {
            Entry entry = unapplied.getFirst();
            long change = entry.call().apply(); // If this throws, closing the core answers the call.
            unapplied.removeFirst();
            if (change == 0) {
                entry.call().confirm();
            } else {
                unstored.addLast(new Entry(entry.call(), entry.arrivalMillis(), change));
            }
        }
    }

    void confirmStored() {
        while (!unstored.isEmpty() && writer.isStored(unstored.getFirst().change())) { // Q5
            Entry entry = unstored.removeFirst();
            context.observer.confirmed(context.steadyMillis - entry.arrivalMillis());
            entry.call().confirm();
        }
    }

    long nextWakeMillis() {
        Entry oldest = unstored.isEmpty() ? unapplied.peekFirst() : unstored.getFirst();
        return oldest == null ? CoreContext.NEVER : oldest.arrivalMillis() + TIMEOUT_MILLIS;
    }

    /** @param cause the latest failure of an open or a write */
    void expire(@Nullable Error cause) {
        if (nextWakeMillis() <= context.steadyMillis) {
            failUpTo(
                    context.steadyMillis - TIMEOUT_MILLIS,
                    ErrorReasons.error(
                            ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT,
                            context.name + ": the queue's state could not be stored within " + TIMEOUT_MILLIS + " ms"
                                    + (cause == null ? "" : ", because " + cause.getMessage()),
                            "repeat the request, which is harmless",
                            Outcome.OUTCOME_INDETERMINATE,
                            Map.of()));
        }
    }

    void failAll(Error error) {
        failUpTo(CoreContext.NEVER, error);
    }

    private void failUpTo(long arrivalMillis, Error error) {
        failUpTo(arrivalMillis, unstored, error, Outcome.OUTCOME_INDETERMINATE);
        failUpTo(arrivalMillis, unapplied, error, Outcome.OUTCOME_NOT_APPLIED);
    }

    private static void failUpTo(long arrivalMillis, Deque<Entry> entries, Error error, Outcome outcome) {
        while (!entries.isEmpty() && entries.getFirst().arrivalMillis() <= arrivalMillis) {
            entries.removeFirst()
                    .call()
                    .fail(error.toBuilder().setOutcome(outcome).build());
        }
    }
}
