// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of one producer, in protocol V2: the coordinator's response to each commit or abort has the identity
 * for the next transaction (T6).
 *
 * <p>{@link #begin}, {@link #commit} and {@link #abort} each start an operation, and may be called only while the core is
 * not {@link #busy}. {@link TransactionPort#finished} reports its result.
 *
 * <p><i>Confined</i>: its owner lets in one event at a time. Times are nanoseconds of one monotonic clock.
 */
public final class TransactionCore {
    private static final long NO_ID = -1;

    private enum State {
        OPEN,
        /** The commit waits for writes, is in flight, or has an unknown outcome. */
        COMMITTING,
        ABORTING,
        COMMITTED,
        ABORTED
    }

    /** One transaction. */
    public static final class Handle {
        private final long producerId;
        private final short epoch;
        private State state = State.OPEN;
        private boolean hasWrites;
        private int pendingWrites;

        /** Why the transaction can only be aborted. */
        private @Nullable ErrorDetails failure;

        /** Whether the application has closed it, so that the next begin may finish it. */
        private boolean closed;

        /** Whether a request whose response is missing may have committed it. */
        private boolean mayHaveCommitted;

        private Handle(long producerId, short epoch) {
            this.producerId = producerId;
            this.epoch = epoch;
        }

        public long producerId() {
            return producerId;
        }

        public short epoch() {
            return epoch;
        }

        /** Returns whether its writes are still needed for a commit. */
        public boolean mayCommit() {
            return failure == null && (state == State.OPEN || state == State.COMMITTING);
        }

        public boolean hasEnded() {
            return state == State.COMMITTED || state == State.ABORTED;
        }
    }

    private final String id;
    private final long operationTimeoutNanos;
    private final TransactionPort port;

    private long producerId = NO_ID;
    private short epoch;
    private boolean initialized;

    /** The coordinator's node, or 0 if it is not known. */
    private int coordinator;

    /** The transaction that has not ended yet. */
    private @Nullable Handle current;

    /** Why the producer can only be closed. */
    private @Nullable ErrorDetails fatal;

    private boolean busy;
    private boolean requesting;
    private long deadlineNanos;
    private int failures;

    /** @param operationTimeoutNanos for how long a request to the coordinator is retried */
    public TransactionCore(String id, long operationTimeoutNanos, TransactionPort port) {
        this.id = id;
        this.operationTimeoutNanos = operationTimeoutNanos;
        this.port = port;
    }

    public boolean busy() {
        return busy;
    }

    // ---- the application

    /**
     * Opens a transaction. It returns null if it has started an operation that must come first: the initialization, or
     * the end of the previous transaction. The caller calls it again when that has succeeded.
     */
    public @Nullable Handle begin(long now) {
        Handle previous = current;
        if (fatal != null) {
            finish(fatal.withOutcome(Outcome.NOT_APPLIED));
        } else if (previous != null) {
            finishPrevious(previous, now);
        } else if (!initialized) {
            start(now);
        } else {
            Handle opened = new Handle(producerId, epoch);
            current = opened;
            port.beginWrites(producerId, epoch);
            return opened;
        }
        return null;
    }

    private void finishPrevious(Handle previous, long now) {
        if (!previous.closed && previous.state != State.ABORTING) {
            throw new IllegalStateException(
                    previous.state == State.OPEN
                            ? "the producer " + id + " already has an open transaction: commit or abort it first"
                            : inDoubt());
        }
        if (previous.state == State.COMMITTING) {
            start(now);
        } else {
            abort(previous, now);
        }
    }

    /** Counts a write until {@link #written}, or returns why the transaction takes no more. */
    public @Nullable ErrorDetails write(Handle transaction) {
        requireOpen(transaction);
        ErrorDetails refusal = fatal != null ? fatal : transaction.failure;
        if (refusal != null) {
            return refusal.withOutcome(Outcome.NOT_APPLIED);
        }
        transaction.hasWrites = true;
        transaction.pendingWrites++;
        return null;
    }

    public void requireOpen(Handle transaction) {
        if (transaction.state != State.OPEN) {
            boolean committed = transaction.state == State.COMMITTING || transaction.state == State.COMMITTED;
            throw new IllegalStateException("the transaction of " + id + " takes no more writes after "
                    + (committed ? "commit" : "abort") + ": begin a new one");
        }
    }

    public void commit(Handle transaction, long now) {
        if (transaction.state == State.COMMITTED) {
            finish(null);
        } else if (transaction.failure != null) {
            finish(transaction.failure);
        } else if (transaction.state == State.ABORTING || transaction.state == State.ABORTED) {
            throw new IllegalStateException(
                    "the transaction of " + id + " was aborted, and cannot be committed: begin a new one");
        } else if (fatal != null) {
            finish(fatal.withOutcome(transaction.mayHaveCommitted ? Outcome.INDETERMINATE : Outcome.NOT_APPLIED));
        } else {
            transaction.state = State.COMMITTING;
            if (transaction.pendingWrites > 0) {
                port.flushWrites();
            }
            start(now);
        }
    }

    public void abort(Handle transaction, long now) {
        if (transaction.state == State.ABORTED) {
            finish(null);
        } else if (transaction.state == State.COMMITTED) {
            throw new IllegalStateException("the transaction of " + id + " is committed, and cannot be aborted");
        } else if (fatal != null) {
            finish(fatal);
        } else if (transaction.state == State.COMMITTING) {
            throw new IllegalStateException(inDoubt());
        } else {
            transaction.state = State.ABORTING;
            if (transaction.pendingWrites > 0) {
                port.abandonWrites(TransactionErrors.aborted(id));
            }
            start(now);
        }
    }

    /** Aborts the transaction if it is open. It does not repeat a failure that an earlier operation has reported. */
    public void close(Handle transaction, long now) {
        transaction.closed = true;
        if (transaction.state == State.OPEN && fatal == null) {
            abort(transaction, now);
        } else {
            finish(null);
        }
    }

    /** Closes the transaction that has not ended yet, if there is one. */
    public void closeCurrent(long now) {
        if (current != null) {
            close(current, now);
        } else {
            finish(null);
        }
    }

    /** Fails the running operation and all later ones. It may be called while the core is busy. */
    public void shutDown(ErrorDetails why) {
        if (fatal == null) {
            fatal = why;
        }
        Handle transaction = current;
        if (transaction != null && transaction.state == State.COMMITTING && requesting) {
            transaction.mayHaveCommitted = true;
        }
        if (busy) {
            finish(transaction != null && transaction.mayHaveCommitted ? why.withOutcome(Outcome.INDETERMINATE) : why);
        }
    }

    private String inDoubt() {
        return "the transaction of " + id + " may have committed: call commit again to find out";
    }

    // ---- writes and responses

    /** A write was acknowledged, or has failed. Any failure leaves only abort, even if the write may be stored (I32). */
    public void written(Handle transaction, @Nullable ErrorDetails failure, long now) {
        transaction.pendingWrites--;
        if (failure != null) {
            requireAbort(transaction, failure);
        }
        if (busy && transaction == current && transaction.pendingWrites == 0) {
            advance(now);
        }
    }

    private void requireAbort(Handle transaction, ErrorDetails failure) {
        if (fatal == null && failure.reason().equals(TransactionErrors.FENCED)) {
            fatal = failure.withOutcome(Outcome.NOT_APPLIED);
        }
        if (transaction.failure == null && transaction.state != State.ABORTING) {
            transaction.failure = TransactionErrors.cannotCommit(id, failure);
            if (transaction.state == State.COMMITTING) {
                transaction.state = State.OPEN;
                finish(transaction.failure);
            }
        }
    }

    /** The coordinator has answered {@code init} or {@code end} with the identity for the next transaction. */
    public void answered(long nextProducerId, short nextEpoch, int coordinatorNode) {
        if (!requesting) {
            return; // The producer has shut down.
        }
        producerId = nextProducerId;
        epoch = nextEpoch;
        coordinator = coordinatorNode;
        initialized = true;
        succeed();
    }

    /** The request of {@code init} or {@code end} has failed. */
    public void failed(ErrorDetails refusal, long now) {
        if (!requesting) {
            return;
        }
        Handle transaction = current;
        boolean wasDirect = transaction != null && coordinator != 0;
        if (!TransactionErrors.isVerdict(refusal)) {
            coordinator = 0;
        }
        boolean committing = transaction != null && transaction.state == State.COMMITTING;
        if (transaction != null && committing) {
            transaction.mayHaveCommitted |=
                    !wasDirect || (refusal.outcome() == Outcome.INDETERMINATE && !TransactionErrors.isVerdict(refusal));
        }
        long pauseNanos = wasDirect ? 0 : ProducerCore.BACKOFF.nanos(++failures, now);
        if (refusal.retriable() && now + pauseNanos - deadlineNanos < 0) {
            port.retryAfter(pauseNanos);
        } else if (transaction != null && committing) {
            commitFailed(transaction, refusal);
        } else if (transaction != null && refusal.reason().equals(TransactionErrors.UNKNOWN_ID)) {
            // An expired id has nothing to abort. The next init names the old identity, so it cannot fence a successor.
            initialized = false;
            succeed();
        } else {
            if (refusal.reason().equals(TransactionErrors.FENCED)) {
                fatal = refusal;
            }
            finish(refusal);
        }
    }

    private void commitFailed(Handle transaction, ErrorDetails refusal) {
        boolean isVerdict = TransactionErrors.isVerdict(refusal);
        if (!transaction.mayHaveCommitted || (isVerdict && refusal.outcome() == Outcome.NOT_APPLIED)) {
            transaction.mayHaveCommitted = false;
            transaction.failure = refusal.withOutcome(Outcome.NOT_APPLIED);
            transaction.state = State.OPEN;
            if (refusal.reason().equals(TransactionErrors.FENCED)) {
                fatal = transaction.failure;
            }
            finish(transaction.failure);
        } else if (isVerdict) {
            fatal = TransactionErrors.forgotten(id, refusal);
            finish(fatal);
        } else {
            finish(TransactionErrors.inDoubt(id, refusal));
        }
    }

    /** The pause of {@code retryAfter} is over. */
    public void retry() {
        if (requesting) {
            request();
        }
    }

    // ---- operations

    private void start(long now) {
        busy = true;
        advance(now);
    }

    /** Asks the coordinator once every write has its outcome, so that no write can reach the next transaction. */
    private void advance(long now) {
        Handle transaction = current;
        if (transaction != null) {
            if (transaction.pendingWrites > 0) {
                return;
            }
            port.endWrites();
            if (!transaction.hasWrites) {
                succeed(); // The coordinator does not know an empty transaction.
                return;
            }
        }
        requesting = true;
        failures = 0;
        deadlineNanos = now + operationTimeoutNanos;
        request();
    }

    private void request() {
        Handle transaction = current;
        if (transaction == null) {
            port.init(producerId, epoch);
        } else {
            port.end(coordinator, producerId, epoch, transaction.state == State.COMMITTING);
        }
    }

    private void succeed() {
        Handle transaction = current;
        if (transaction != null) {
            transaction.state = transaction.state == State.COMMITTING ? State.COMMITTED : State.ABORTED;
            current = null;
        }
        finish(null);
    }

    private void finish(@Nullable ErrorDetails result) {
        busy = false;
        requesting = false;
        port.finished(result);
    }
}
