// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/** Computes the output for an input record, for {@link ConsumerBuilder#transform}. */
@FunctionalInterface
public interface Transformer<K, V, OK, OV> {
    /**
     * Sends any number of records for one input record. It is called again for the same record after an aborted
     * transaction, so only what it sends to {@code out} takes effect exactly once.
     *
     * @param out the destination, which is valid until this method returns
     * @throws Exception to apply the retry policy, which by default aborts the transaction and ends the subscription
     */
    void transform(ConsumerRecord<K, V> record, Output<OK, OV> out) throws Exception;

    /** The destination of a transformer's records. */
    @FunctionalInterface
    interface Output<K, V> {
        /** Sends a record in the transaction that commits the offset of the input record. */
        void send(ProducerRecord<K, V> record);
    }
}
