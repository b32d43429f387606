// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.queue.core.QueueObserver.Outcome;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;

/** The changes of state that a record can undergo after it was read. Each one is reported to the observer and to the writer. */
final class Transitions {
    /** A page full of reasons of this size still fits into one write. */
    private static final int REASON_BYTES_MAX = 200;

    /** Kafka's protocol has 16 bits for the delivery count. */
    private static final int FAILURES_MAX = Short.MAX_VALUE - 1;

    private final CoreContext context;
    private final RunTable table;
    private final StateWriter writer;
    private long lastFailure;
    private long expiredLocks;

    Transitions(CoreContext context, RunTable table, StateWriter writer) {
        this.context = context;
        this.table = table;
        this.writer = writer;
    }

    boolean areFailuresStored() {
        return writer.isStored(lastFailure);
    }

    long expiredLocks() {
        return expiredLocks;
    }

    void finish(Run run, Outcome outcome) {
        table.remove(run);
        writer.finished(run.first, run.last);
        writer.request(false);
        report(run, outcome);
    }

    void kill(Run run, Outcome outcome, String reason) {
        table.setDead(run, run.failures, shorten(reason));
        store(run);
        report(run, outcome);
    }

    /** Acquires or renews. */
    void lock(Run run, Run.Lock lock) {
        table.setAcquired(run, lock);
        if (context.settings.mode().storesLocks()) {
            store(run);
        }
    }

    /** Ends a lock without a failure. */
    void giveBack(Run run) {
        table.setWaiting(run, run.failures, 0);
        if (context.settings.mode().storesLocks()) {
            store(run);
        }
        report(run, Outcome.RETURNED);
    }

    /**
     * Ends a lock with a failure (Q7).
     *
     * @param delayMillis {@link Ack#DEFAULT_MILLIS} for the back-off
     */
    void fail(Run run, Outcome outcome, long delayMillis, String reason) {
        report(run, outcome);
        run.wasAbandoned = outcome != Outcome.RELEASED;
        int failures = Math.min(run.failures + 1, FAILURES_MAX);
        int limit = context.settings.deliveryLimit();
        if (limit > 0 && failures >= limit) {
            table.setDead(run, run.failures, shorten("delivery " + failures + " of " + limit + " failed: " + reason));
            report(run, Outcome.LIMIT_REACHED);
        } else {
            long delay = delayMillis < 0 ? backoffMillis(run.first, failures) : delayMillis;
            long due = context.wallMillis + Math.min(delay, Long.MAX_VALUE - context.wallMillis);
            table.setWaiting(run, failures, delay == 0 ? 0 : due);
        }
        lastFailure = store(run);
    }

    /** Ends the locks and the delays that are due. */
    void fireTimers() {
        while (!table.acquired.isEmpty() && table.acquired.first().lock().deadlineMillis() <= context.steadyMillis) {
            Run run = table.acquired.first();
            if (run.lock().holder() == null) {
                giveBack(run); // Q8: a leader change counts no failure.
            } else {
                expiredLocks += run.count();
                String reason = "the lock expired after " + run.lock().millis() + " ms";
                fail(run, Outcome.LOCK_EXPIRED, Ack.DEFAULT_MILLIS, reason);
            }
        }
        while (!table.delayed.isEmpty() && table.delayed.first().dueMillis <= context.wallMillis) { // Q7, Q14
            Run run = table.delayed.first();
            table.setWaiting(run, run.failures, 0);
        }
    }

    long nextWakeMillis() {
        long next = table.acquired.isEmpty()
                ? CoreContext.NEVER
                : table.acquired.first().lock().deadlineMillis();
        if (!table.delayed.isEmpty()) {
            long delay = Math.min(table.delayed.first().dueMillis - context.wallMillis, Integer.MAX_VALUE);
            next = Math.min(next, context.steadyMillis + delay);
        }
        return next;
    }

    /** Doubles with each failure, and adds up to a quarter, so that records that failed together come back apart. */
    private long backoffMillis(long offset, int failures) {
        QueueSettings.Backoff backoff = context.settings.backoff();
        long mixed = (offset * 31 + failures + context.wallMillis) * 0x9E3779B97F4A7C15L;
        double jitter = 1 + (mixed >>> 54) / 4096.0;
        double millis = Math.scalb((double) backoff.firstMillis(), failures - 1) * jitter;
        return (long) Math.min(millis, (double) Math.max(backoff.firstMillis(), backoff.maxMillis()));
    }

    private long store(Run run) {
        writer.changed(run.first, run.last);
        return writer.request(false);
    }

    private void report(Run run, Outcome outcome) {
        context.observer.outcome(run.first, run.last, outcome);
    }

    private static String shorten(String reason) {
        CharBuffer text = CharBuffer.wrap(reason);
        StandardCharsets.UTF_8.newEncoder().encode(text, ByteBuffer.allocate(REASON_BYTES_MAX), true);
        return reason.substring(0, text.position());
    }
}
