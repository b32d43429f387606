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
}
