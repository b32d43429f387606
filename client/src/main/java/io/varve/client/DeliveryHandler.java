// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * Processes the records of a queue. If the concurrency is greater than 1, several threads call the handler at the same
 * time.
 */
@FunctionalInterface
public interface DeliveryHandler<K, V> {
    /**
     * Processes one record. Unless the handler has settled the delivery itself, returning accepts the record.
     *
     * @throws Exception to release the record, which the queue delivers again after its back-off
     */
    void onDelivery(Delivery<K, V> delivery) throws Exception;
}
