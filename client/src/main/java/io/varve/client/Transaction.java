// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Records and consumer offsets that take effect together or not at all. Obtain one from {@link Producer#begin}.
 *
 * <pre>{@code
 * try (Transaction<String, String> transaction = producer.begin()) {
 *     transaction.send(ProducerRecord.of("debits", "alice", "100"));
 *     transaction.send(ProducerRecord.of("credits", "bob", "100"));
 *     transaction.commit();
 * }
 * }</pre>
 *
 * <p>Consumers do not see the records of open and aborted transactions, unless they choose
 * {@link Isolation#READ_UNCOMMITTED}, which is the default of Kafka's Java client.
 *
 * <p><i>Thread-safe.</i> Several threads can send in one transaction. The blocking methods throw
 * {@link IllegalStateException} inside a send callback, where they would deadlock.
 */
public interface Transaction<K, V> extends AutoCloseable {
    /**
     * Sends a record like {@link Producer#send(ProducerRecord)}. The future completes when the record is stored, which
     * is before it is committed. There is no need to wait for it: if any record fails, so does {@link #commit}.
     *
     * @throws IllegalStateException if the transaction has been committed or aborted, or is about to be
     */
    CompletableFuture<RecordMetadata> send(ProducerRecord<K, V> record);

    /**
     * Adds a group's offsets to the transaction, without blocking. Each offset is that of the next record to read. The
     * offsets are sent by {@link #commit}, which fails if the consumer no longer owns its partitions.
     *
     * @param group the current {@link Consumer#groupMetadata()} of the consumer that read the records
     * @throws IllegalStateException if the transaction has been committed or aborted, or is about to be
     */
    void commitOffsets(Map<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group);

    /**
     * Sends the remaining records without lingering, and commits once all are acknowledged. It returns when the commit
     * is durable, and retries for about the producer's delivery timeout. Committing again has no effect.
     *
     * @throws io.varve.client.errors.ProducerFencedException if another producer has taken over the transactional id.
     *     This producer can only be closed
     * @throws VarveException with {@link Outcome#NOT_APPLIED} if the transaction did not commit, and can only be
     *     aborted; with {@link Outcome#INDETERMINATE} if it may have committed, and only another commit may follow
     * @throws IllegalStateException if the transaction was aborted
     */
    void commit();

    /**
     * Aborts the transaction, and fails its unacknowledged records. It also succeeds after the transaction has timed
     * out. If it fails, the next {@link Producer#begin} completes it. Aborting again has no effect.
     *
     * @throws io.varve.client.errors.ProducerFencedException if another producer has taken over the transactional id,
     *     which has aborted the transaction
     * @throws VarveException if the coordinator does not confirm the abort
     * @throws IllegalStateException if the transaction was committed, or may have been
     */
    void abort();

    /**
     * Aborts the transaction if it is still open. A commit whose outcome is unknown cannot be aborted; the next
     * {@link Producer#begin} repeats it.
     */
    @Override
    void close();
}
