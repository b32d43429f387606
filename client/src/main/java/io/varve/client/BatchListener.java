// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;

/** Processes several records of a {@link Subscription} in one call, for example to insert them into a database together. */
@FunctionalInterface
public interface BatchListener<K, V> {
    /**
     * Processes records, which may come from several partitions, and are in order within each. They count as processed when this method
     * returns. If it throws, none of them does.
     *
     * @throws RecordFailure to apply the retry policy to one record, and receive the others again
     * @throws Exception to apply the retry policy to all of them
     */
    void onBatch(List<ConsumerRecord<K, V>> records) throws Exception;
}
