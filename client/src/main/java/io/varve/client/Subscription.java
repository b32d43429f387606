// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.ClientContext;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/**
 * A running consumer that passes records to a {@link RecordListener}. Start one with
 * {@link ConsumerBuilder#listen(String, RecordListener, Listen)}. Each record is processed at least once, because an
 * offset is committed only after all earlier records of its partition have been processed. A worker of a queue is a
 * subscription too; {@link QueueConsumerBuilder#listen(java.util.Collection, DeliveryHandler)} says how it differs.
 *
 * <p>Its threads are daemon threads, which do not keep the JVM alive. A program that has nothing else to do must call
 * {@link #await}. <i>Thread-safe.</i>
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

    /** Returns whether {@link #pause} or {@link #drain} was called, and {@link #resume} was not called since. */
    boolean isPaused();

    /**
     * Returns what keeps records waiting: a record that is being retried, a call that has run for more than a minute, or a failure to read. The
     * jobs of a queue do not wait for each other, so its worker returns nothing.
     */
    Optional<String> blockedBy();

    /** Returns a snapshot of the subscription's counters. */
    SubscriptionStats stats();

    /**
     * Returns a future that completes when the subscription has ended: normally after {@link #close}, or exceptionally
     * with the failure that ended it.
     */
    CompletableFuture<Void> ended();

    /**
     * Blocks until the subscription has ended. It returns after {@link #close}, and otherwise throws the failure that
     * ended the subscription. The listener must not call this method, because it would wait for itself.
     *
     * @throws CompletionException if the failure is a checked exception, which is its cause
     * @throws io.varve.client.errors.InterruptException if the thread is interrupted; the subscription continues
     */
    default void await() {
        try {
            ended().get();
        } catch (InterruptedException e) {
            throw ClientContext.interrupted("waiting for the end of a subscription");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : new CompletionException(e.getCause());
        }
    }

    /**
     * Ends the subscription. It waits up to 10 seconds for listener calls in progress, commits the processed records
     * and leaves the group. Records that the listener has not started are left uncommitted. If the listener calls this
     * method, it returns immediately and the subscription ends in the background.
     */
    @Override
    void close();
}
