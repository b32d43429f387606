// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A record that a queue has locked for this worker. Settle it once, with {@link #ack}, {@link #retryAfter},
 * {@link #release} or {@link #reject}. If its lock expires first, the queue counts a failure and delivers the record
 * again.
 *
 * <p>No method blocks. A future completes on the client's callback thread when the partition's leader has confirmed
 * the decision. A confirmed decision is on disk, and survives leader changes and power loss. The future fails with
 * {@link io.varve.client.errors.InvalidRecordStateException} if the lock was lost, and with
 * {@link io.varve.client.errors.TimeoutException} if no confirmation arrives within the client's request timeout. In
 * both cases the record may be delivered again.
 *
 * <p>Repeating the decision that settled a delivery returns the same future. Any other decision throws
 * {@link IllegalStateException}. <i>Thread-safe.</i>
 */
public interface Delivery<K, V> {
    /** Returns the record. */
    ConsumerRecord<K, V> record();

    /**
     * Returns 1 plus the number of times that the record has failed in this queue. A delivery that ends with a leader
     * change is not counted, so a record with the count 1 may have been processed before.
     */
    int deliveryCount();

    /** Accepts the record. Once that is confirmed, the queue does not deliver it again. */
    CompletableFuture<Void> ack();

    /**
     * Counts a failure, and has the record delivered again after the given delay instead of the queue's back-off. At the
     * queue's delivery limit, the record becomes a dead letter instead.
     *
     * @throws IllegalArgumentException if the delay is negative
     */
    CompletableFuture<Void> retryAfter(Duration delay);

    /**
     * Counts a failure, and has the record delivered again after the queue's back-off. At the queue's delivery limit,
     * the record becomes a dead letter instead.
     */
    default CompletableFuture<Void> release() {
        return release("");
    }

    /** Like {@link #release()}. If the record becomes a dead letter by this failure, a header has the reason. */
    CompletableFuture<Void> release(String reason);

    /**
     * Gives up on the record. The queue copies it to its dead-letter topic, with the reason in a header, unless it has
     * chosen to discard dead records. The queue keeps the first 200 bytes of a reason.
     */
    CompletableFuture<Void> reject(String reason);

    /**
     * Extends the lock by the queue's lock duration, counted from now. A {@link DeliveryHandler} need not call this
     * method, because its locks are renewed while it runs.
     *
     * @throws IllegalStateException if the delivery is settled
     */
    CompletableFuture<Void> renew();
}
