// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.RecordMetadata;
import io.varve.client.SendCallback;
import io.varve.client.SendListener;
import io.varve.client.VarveException;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notifies a record's waiter, which is a future or a callback. Waiters have no wrapper, which saves an object per record. */
final class Waiters {
    private static final Logger log = LoggerFactory.getLogger(Waiters.class);

    private Waiters() {}

    /** The future of a blocking send. The application never sees it, so completing it only wakes a thread. */
    static final class Blocking extends CompletableFuture<RecordMetadata> {}

    static void stored(Object waiter, String topic, int partition, long offset, long timestampMs) {
        if (waiter instanceof SendCallback callback) {
            try {
                if (callback instanceof SendListener listener) {
                    listener.onAcknowledged(topic, partition, offset, timestampMs);
                } else {
                    callback.onCompletion(new RecordMetadata(topic, partition, offset, timestampMs), null);
                }
            } catch (RuntimeException | Error e) {
                // No failure in the application's callback may prevent the other callbacks from running.
                log.warn("the send callback of a record stored in {}-{} threw an exception", topic, partition, e);
            }
        } else {
            future(waiter).complete(new RecordMetadata(topic, partition, offset, timestampMs));
        }
    }

    static void failed(Object waiter, VarveException error) {
        if (waiter instanceof SendCallback callback) {
            try {
                callback.onCompletion(null, error);
            } catch (RuntimeException | Error e) {
                log.warn("the send callback of a record that failed with {} threw an exception", error.reason(), e);
            }
        } else {
            future(waiter).completeExceptionally(error);
        }
    }

    @SuppressWarnings("unchecked")
    private static CompletableFuture<RecordMetadata> future(Object waiter) {
        return (CompletableFuture<RecordMetadata>) waiter;
    }
}
