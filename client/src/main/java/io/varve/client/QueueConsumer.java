// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.List;

/**
 * A worker that asks a queue for records, and settles each of them itself. Obtain one from
 * {@link QueueConsumerBuilder#build}.
 *
 * <pre>{@code
 * for (Delivery<String, String> delivery : consumer.receive(10, Duration.ofSeconds(20))) {
 *     send(delivery.record().value());
 *     delivery.ack();
 * }
 * }</pre>
 *
 * <p><i>Thread-safe.</i>
 */
public interface QueueConsumer<K, V> extends AutoCloseable {
    /**
     * Blocks until at least one record is available, and returns at most {@code max} records. The locks of these
     * records are renewed only by {@link Delivery#renew}, unless {@link QueueConsumerBuilder#maxProcessingTime} is set.
     * A record that cannot be deserialized is released for a retry instead of being returned, and one in a damaged
     * batch is rejected.
     *
     * @param wait how long to wait for the first record. Zero returns only records that have already arrived, and the
     *     consumer keeps those for one second, so a caller that asks less often than that must wait
     * @return the deliveries, or an empty list if the wait is over or another thread has closed the consumer
     * @throws VarveException if the consumer has failed, for example because it lacks a permission
     * @throws IllegalArgumentException if {@code max} is below 1 or the wait is negative
     * @throws IllegalStateException if the consumer is closed
     */
    List<Delivery<K, V>> receive(int max, Duration wait);

    /**
     * Waits for the confirmations of the settled deliveries, for at most the client's request timeout, and returns all
     * other records to the queue without counting a failure. It also waits on a thread that was interrupted before the
     * call. Closing a closed consumer has no effect.
     */
    @Override
    void close();
}
