// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * A partition's batches, in the order in which they must be stored. Admitted batches have a sequence and lie within the leader's deduplication
 * window; waiting batches have no sequence yet. <i>Confined to the core's thread.</i>
 */
final class PartitionQueue {
    static final long NEVER = Long.MAX_VALUE;

    final ProducerTopic owner;
    private final int partition;

    int leader;
    int leaderEpoch;

    /** At most maxInFlight batches in sequence order, so that a retry never falls outside the leader's deduplication window (P38). */
    final ArrayDeque<Batch> admitted = new ArrayDeque<>();

    final ArrayDeque<Batch> waiting = new ArrayDeque<>();

    long producerId = ProducerIdentity.NONE;
    short producerEpoch;
    boolean epochSpent;
    int nextSequence;

    /** The number of admitted batches that have a current attempt. */
    int inFlight;

    int flightNode;
    boolean awaitingMetadata = true;

    /** Whether the first unsettled admitted batch needs a new epoch. */
    boolean broken;

    int failures;
    long retryAtNanos;
    long openDueNanos = NEVER;
    long openDeadlineNanos = NEVER;
    /** When the open batch stops waiting for the batches in flight. */
    long overlapNanos = NEVER;

    long missingSinceNanos = NEVER;

    @Nullable
    ErrorDetails lastError;

    PartitionQueue(ProducerTopic owner, int partition) {
        this.owner = owner;
        this.partition = partition;
    }

    String topic() {
        return owner.name;
    }

    int partition() {
        return partition;
    }

    boolean hasWork() {
        return !admitted.isEmpty() || !waiting.isEmpty() || openDueNanos != NEVER;
    }

    /** Returns whether there is an open batch that waits only for {@link #sendDueNanos}. */
    boolean isOpenBatchNext() {
        return openDueNanos != NEVER && waiting.isEmpty() && (inFlight == 0 || overlapNanos != NEVER);
    }

    long sendDueNanos() {
        return inFlight == 0 ? openDueNanos : Math.max(openDueNanos, overlapNanos);
    }

    /** Returns the first admitted batch that must be sent. To keep the order, it returns null while a later batch is in flight. */
    @Nullable
    Batch nextUnsent() {
        Batch candidate = null;
        for (Batch b : admitted) {
            if (b.flight != null) {
                if (candidate != null) {
                    return null;
                }
            } else if (candidate == null && !b.settled && !b.reported) {
                candidate = b;
            }
        }
        return candidate;
    }

    /** Returns whether a new batch may be admitted, which requires that no admitted batch is waiting for a retry. */
    boolean mayAdmit(int maxInFlight) {
        if (admitted.size() >= maxInFlight) {
            return false;
        }
        for (Batch b : admitted) {
            // T28: nothing follows a conditional batch, so that its sequence can be reused if it is refused.
            if (b.isConditional() || (b.flight == null && !b.settled && !b.reported)) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether all batches before this one are settled. */
    boolean isFirstUnsettled(Batch batch) {
        for (Batch b : admitted) {
            if (b == batch) {
                return true;
            }
            if (!b.settled) {
                return false;
            }
        }
        return false;
    }

    /** Returns whether an unreported batch has an unknown outcome. */
    boolean holdsUnknown() {
        for (Batch b : admitted) {
            if (isUnknown(b)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the partition's epoch may not be replaced yet (P40). */
    boolean holdsEpoch() {
        return inFlight > 0 || holdsUnknown();
    }

    static boolean isUnknown(Batch b) {
        return b.outcomeUnknown && !b.settled && !b.reported;
    }

    void admit(Batch batch, @Nullable ProducerIdentity identity) {
        if (identity != null) {
            if (producerId == ProducerIdentity.NONE) {
                producerId = identity.id();
                producerEpoch = identity.epoch();
            }
            batch.producerId = producerId;
            batch.producerEpoch = producerEpoch;
            batch.sequence = nextSequence;
            nextSequence = advance(nextSequence, batch.recordCount());
        }
        admitted.add(batch);
    }

    /** Ends an attempt, and returns whether it was the batch's current one. */
    boolean endAttempt(SendAttempt flight) {
        Batch batch = flight.batch();
        flight.end();
        if (batch.flight != flight) {
            return false;
        }
        batch.flight = null;
        inFlight--;
        return true;
    }

    /** Resets the sequences, and moves the unreported batches back to the front of the waiting ones, in order. */
    void unadmit() {
        if (holdsEpoch()) {
            throw new IllegalStateException("partition " + topic() + "-" + partition + ": " + inFlight
                    + " batches are in flight or have an unknown outcome while sequence numbers are being reset");
        }
        for (Iterator<Batch> i = admitted.descendingIterator(); i.hasNext(); ) {
            Batch b = i.next();
            if (!b.reported) {
                // Settled batches move too, because outcomes are reported in order.
                b.forgetSequence();
                waiting.addFirst(b);
            }
        }
        admitted.clear();
        nextSequence = 0;
        broken = false;
    }

    /** Forgets the admitted batches, all of which have been reported. */
    void dropAdmitted() {
        admitted.forEach(batch -> batch.flight = null);
        admitted.clear();
        inFlight = 0;
    }

    /** Returns whether a sequence of the current epoch belongs to a batch that has its outcome. */
    boolean hasReportedSequences() {
        return nextSequence
                > admitted.stream()
                        .filter(b -> !b.settled && !b.reported)
                        .mapToLong(Batch::recordCount)
                        .sum();
    }

    /** Prepares for the next transaction, whose sequences start at 0. */
    void restart(long now) {
        dropAdmitted();
        producerId = ProducerIdentity.NONE;
        nextSequence = 0;
        broken = false;
        lastError = null;
        retryNow(now);
    }

    /** Resets the backoff. */
    void retryNow(long now) {
        failures = 0;
        retryAtNanos = Math.min(retryAtNanos, now);
    }

    /** Records the error, and returns when to retry. */
    long backOff(@Nullable ErrorDetails error, long now) {
        if (error != null) {
            lastError = error;
        }
        if (now >= retryAtNanos) {
            failures++;
            retryAtNanos = now + ProducerCore.BACKOFF.nanos(failures, now);
        }
        return retryAtNanos;
    }

    /** Returns the sequence after {@code count} records, which wraps from 2^31-1 to 0 (P38). */
    static int advance(int sequence, int count) {
        return (int) (((long) sequence + count) & Integer.MAX_VALUE);
    }

    /** Returns the next timeout or retry after {@code now}. The leader's link keeps the linger time. */
    long nextDeadline(long now, long linkRetryAtNanos) {
        long next = NEVER;
        for (Batch b : admitted) {
            if (!b.reported) {
                next = earlier(next, b.deadlineNanos(), now);
            }
        }
        Batch head = waiting.peek();
        if (head != null) {
            next = earlier(next, head.deadlineNanos(), now);
        }
        next = earlier(next, openDeadlineNanos, now);
        if (hasWork() || awaitingMetadata) {
            next = earlier(next, retryAtNanos, now);
            next = earlier(next, linkRetryAtNanos, now);
        }
        return next;
    }

    private static long earlier(long best, long candidate, long now) {
        return candidate > now && candidate < best ? candidate : best;
    }
}
