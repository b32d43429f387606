// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import org.jspecify.annotations.Nullable;

/**
 * A callback that receives the result of a send. It is called once per record, on the producer's callback thread.
 * {@link Producer} describes the order of the calls.
 */
@FunctionalInterface
public interface SendCallback {
    /**
     * Called when the record is acknowledged or has failed. The method may send more records, but must not call
     * {@link Producer#flush} or {@link Producer#sendSync}, or wait for other sends. An exception that it throws is
     * logged.
     *
     * @param metadata the record's partition and offset, or null if the send failed
     * @param error the failure, or null if the send succeeded
     */
    void onCompletion(@Nullable RecordMetadata metadata, @Nullable VarveException error);

    /**
     * Called when the record is acknowledged, with the fields of its {@link RecordMetadata}. By default it creates that
     * object and calls {@link #onCompletion}. Override it to avoid the allocation. {@code onCompletion} should still
     * handle a success, because code that wraps a callback may call only that method.
     */
    default void onAcknowledged(String topic, int partition, long offset, long timestampMs) {
        onCompletion(new RecordMetadata(topic, partition, offset, timestampMs), null);
    }
}
