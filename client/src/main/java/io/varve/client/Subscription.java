// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A running consumer that passes records to a {@link RecordListener}. Start one with
 * {@link ConsumerBuilder#listen(String, RecordListener, Listen)}. Each record is processed at least once, because an
 * offset is committed only after all earlier records of its partition have been processed. A worker of a queue is a
 * subscription too; {@link QueueConsumerBuilder#listen(java.util.Collection, DeliveryHandler)} says how it differs.
 * <i>Thread-safe.</i>
 */
public interface Subscription extends AutoCloseable {
    /**
     * Stops polling for new records until {@link #resume} is called. Records that were already polled are still
     * processed.
     */
    void pause();

    /** Resumes the subscription after {@link #pause} or {@link #drain}. */
    void resume();

    /**
     * Pauses the subscription, and blocks until all records that were already polled have been processed and committed.
     *
     * @return true if the subscription was drained; false if the timeout expired or the subscription ended first
     * @throws IllegalStateException if the method is called from the listener, where it would wait for itself
     */
    boolean drain(Duration timeout);

    /** Returns a snapshot of the subscription's counters. */
    SubscriptionStats stats();

    /**
     * Returns a future that completes when the subscription has ended: normally after {@link #close}, or exceptionally
     * with the failure that ended it.
     */
    CompletableFuture<Void> ended();

    /**
     * Ends the subscription. It waits up to 10 seconds for listener calls in progress, commits the processed records
     * and leaves the group. Records that the listener has not started are left uncommitted. If the listener calls this
     * method, it returns immediately and the subscription ends in the background.
     */
    @Override
    void close();
}
