// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports the outcome of each batch once, in order within its partition. It also releases bytes that no connection can read any more, and notes
 * sequences that will never be stored. <i>Confined to the core's thread.</i>
 */
final class Outcomes {
    private final CoreSettings settings;
    private final ProducerPort port;
    private final ProducerIdentity identity;
    private final List<Batch> sealed = new ArrayList<>();

    /** The latest failure of a batch. A transactional epoch is spent only after this has been set. */
    @Nullable
    ErrorDetails lastFailure;

    Outcomes(CoreSettings settings, ProducerPort port, ProducerIdentity identity) {
        this.settings = settings;
        this.port = port;
        this.identity = identity;
    }

    /** Reports outcomes in order, up to the first unsettled batch. */
    void deliver(PartitionQueue queue) {
        for (Iterator<Batch> i = queue.admitted.iterator(); i.hasNext(); ) {
            Batch b = i.next();
            if (b.reported) {
                if (b.flight == null) {
                    i.remove();
                }
                continue;
            }
            if (!b.settled) {
                return;
            }
            i.remove();
            report(b);
        }
    }

    void report(Batch batch) {
        ErrorDetails failure = batch.failure;
        if (failure != null) {
            fail(batch, failure, failure.outcome() == Outcome.INDETERMINATE);
        } else if (!batch.reported) {
            batch.reported = true;
            long offset = batch.baseOffset;
            for (Batch part : batch.parts) {
                part.baseOffset = offset;
                part.logAppendTimeMs = batch.logAppendTimeMs;
                report(part);
                offset += offset < 0 ? 0 : part.recordCount();
            }
            if (batch.parts.isEmpty()) {
                port.complete(batch, batch.baseOffset, batch.logAppendTimeMs);
            }
            release(batch);
        }
    }

    void fail(Batch batch, ErrorDetails error, boolean unknown) {
        if (!batch.reported) {
            batch.reported = true;
            lastFailure = error;
            batch.parts.forEach(part -> fail(part, error, unknown));
            if (batch.parts.isEmpty()) {
                port.fail(batch, error.withOutcome(unknown ? Outcome.INDETERMINATE : Outcome.NOT_APPLIED));
            }
            release(batch);
        }
    }

    /** Reports the batch's outcome if it is settled, and fails it otherwise. */
    void end(Batch batch, ErrorDetails error, boolean unknown) {
        if (batch.settled) {
            report(batch);
        } else {
            fail(batch, error, unknown);
        }
    }

    /** Frees the bytes once the outcome is reported and no connection reads them. Freeing earlier could send another batch's bytes. */
    void release(Batch batch) {
        if (batch.reported && batch.openFlights == 0 && !batch.released && batch.parts.isEmpty()) {
            batch.released = true;
            port.release(batch);
        }
    }

    void settleFailed(Batch batch, ErrorDetails error) {
        lastFailure = error;
        batch.settled = true;
        batch.failure = error.withOutcome(batch.outcomeUnknown ? Outcome.INDETERMINATE : Outcome.NOT_APPLIED);
    }

    /** Notes that the batch may leave a gap in the sequence, so that later batches need a new epoch. */
    void spendFor(PartitionQueue queue, Batch batch) {
        if (settings.idempotent() && batch.sequence != Batch.NO_SEQUENCE) {
            identity.spend(queue);
        }
    }

    /** Removes a batch that was reported before its last attempt ended. Its sequence may be a gap. */
    void drop(PartitionQueue queue, Batch batch) {
        queue.admitted.remove(batch);
        spendFor(queue, batch);
    }

    /** Fails the batches with an unknown outcome, which no retry can determine behind a gap in the sequence. */
    void giveUpUnknown(PartitionQueue queue) {
        for (Batch b : queue.admitted) {
            if (b.flight == null && PartitionQueue.isUnknown(b)) {
                settleFailed(b, lastErrorOrTimeout(queue));
            }
        }
    }

    /** Fails the admitted batches that are not in flight, and the waiting ones if nothing is left ahead of them. */
    void giveUp(PartitionQueue queue, ErrorDetails error) {
        takeOpen(queue);
        for (Batch b : queue.admitted) {
            if (b.flight == null && !b.settled && !b.reported) {
                settleFailed(b, error);
                spendFor(queue, b);
            }
        }
        deliver(queue);
        if (queue.admitted.isEmpty()) {
            failWaiting(queue, error, PartitionQueue.NEVER);
        }
    }

    /** Reports every batch of a transaction that will be aborted. Responses to its attempts no longer count. */
    void abandon(PartitionQueue queue, ErrorDetails error) {
        if (queue.openDueNanos != PartitionQueue.NEVER) {
            takeOpen(queue);
        }
        for (Batch b : queue.admitted) {
            end(b, error, b.outcomeUnknown || b.flight != null);
        }
        queue.dropAdmitted();
        failWaiting(queue, error, PartitionQueue.NEVER);
    }

    /** Fails the batches whose delivery timeout has expired. */
    void expire(PartitionQueue queue, long now) {
        for (Iterator<Batch> i = queue.admitted.iterator(); i.hasNext(); ) {
            Batch b = i.next();
            if (b.reported) {
                continue;
            }
            if (b.settled) {
                // All earlier batches have been reported.
                i.remove();
                report(b);
                continue;
            }
            if (b.deadlineNanos() > now) {
                break;
            }
            fail(b, expired(queue), b.outcomeUnknown || b.flight != null);
            if (b.flight == null) {
                i.remove();
                spendFor(queue, b);
            }
        }
        if (queue.openDeadlineNanos <= now) {
            takeOpen(queue);
        }
        failWaiting(queue, null, now);
    }

    void failWaiting(PartitionQueue queue, @Nullable ErrorDetails error, long deadlineNanos) {
        Batch head = queue.waiting.peek();
        while (head != null && head.deadlineNanos() <= deadlineNanos) {
            queue.waiting.remove();
            end(head, error == null ? expired(queue) : error, false);
            head = queue.waiting.peek();
        }
    }

    void takeOpen(PartitionQueue queue) {
        queue.openDueNanos = PartitionQueue.NEVER;
        queue.openDeadlineNanos = PartitionQueue.NEVER;
        sealed.clear();
        port.seal(queue.topic(), queue.partition(), sealed);
        queue.waiting.addAll(sealed);
        sealed.clear();
    }

    /** Returns the partition's last error, or a timeout if there was none. */
    ErrorDetails lastErrorOrTimeout(PartitionQueue queue) {
        ErrorDetails last = queue.lastError;
        return last != null
                ? last
                : Reasons.timedOut(
                        queue.topic(),
                        queue.partition(),
                        "records were not acknowledged",
                        settings.deliveryTimeoutNanos());
    }

    private ErrorDetails expired(PartitionQueue queue) {
        ErrorDetails last = queue.lastError;
        return last == null
                ? lastErrorOrTimeout(queue)
                : last.withMessage(
                        last.message() + "; gave up after " + settings.deliveryTimeoutNanos() / 1_000_000 + " ms");
    }
}
