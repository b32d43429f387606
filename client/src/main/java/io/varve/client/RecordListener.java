// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * Processes the records of a {@link Subscription}. If the subscription's concurrency is greater than 1, several threads
 * call the listener at the same time.
 */
@FunctionalInterface
public interface RecordListener<K, V> {
    /**
     * Processes one record. The record counts as processed when this method returns.
     *
     * @throws Exception to apply the retry policy that was set with {@link Listen#onError(Retry)}
     */
    void onRecord(ConsumerRecord<K, V> record) throws Exception;
}
