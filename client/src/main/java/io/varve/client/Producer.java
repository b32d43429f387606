// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A client that appends records to topics. Create one with {@link VarveClient#producer()}.
 *
 * <pre>{@code
 * try (Producer<String, String> producer = client.producer(Serde.string(), Serde.string()).build()) {
 *     RecordMetadata metadata = producer.sendSync(ProducerRecord.of("orders", "order-1", "honey"));
 * }
 * }</pre>
 *
 * <p>The producer collects records in one batch per partition, and sends a batch when it is full or its linger time has
 * passed. It retries retriable failures until the delivery timeout expires. An idempotent producer, which is the
 * default, stores each record once and in order within its partition, regardless of retries.
 *
 * <p>A failed send is reported through its future or callback as a {@link VarveException}, whose
 * {@link VarveException#outcome()} states whether the record may have been stored nevertheless. Futures and callbacks
 * complete exactly once, in order within each partition, on the producer's callback thread, which runs only application
 * code. A record that is rejected before it joins a batch, for example because it cannot be serialized, fails out of
 * order, and its future may already have failed when {@code send} returns. {@link #close()} throws a failure that the
 * application has not taken from its future.
 *
 * <p>If a topic is recreated, the records that the deleted topic cannot have stored go to the new one, by its number of
 * partitions. When the JVM exits, a producer that is still open sends its pending records within the delivery timeout.
 *
 * <p><i>Thread-safe.</i> Several threads can share one producer.
 */
public interface Producer<K, V> extends AutoCloseable {
    /**
     * Sends a record asynchronously and returns a future for its result.
     *
     * <p>If the buffer memory is exhausted, the method blocks for up to {@link ProducerBuilder#maxBlock}. The record
     * fails if that time expires, the thread is interrupted or the producer is closed. Inside a callback the method
     * does not block, and the record fails immediately. {@link ProducerBuilder#onBufferFull} changes this behaviour.
     *
     * @throws IllegalStateException if the producer is closed, or must send in a {@link Transaction}
     */
    CompletableFuture<RecordMetadata> send(ProducerRecord<K, V> record);

    /** Sends a record like {@link #send(ProducerRecord)}, and reports the result to a callback instead of a future. */
    void send(ProducerRecord<K, V> record, SendCallback callback);

    /**
     * Sends a record without lingering, and blocks until it is acknowledged or has failed.
     *
     * @throws VarveException if the send fails
     * @throws IllegalStateException if the producer is closed, or the method is called from a send callback
     */
    RecordMetadata sendSync(ProducerRecord<K, V> record);

    /**
     * Sends several records and returns one future per record, in the same order. The operation is not atomic: some
     * records may fail while others succeed.
     */
    List<CompletableFuture<RecordMetadata>> sendAll(List<ProducerRecord<K, V>> records);

    /**
     * Appends records only if their partition ends at the expected offset, so that a writer detects a concurrent one.
     * The records are sent without lingering, and are stored together or not at all.
     *
     * <p>The future has the metadata of the last record. It fails with
     * {@link io.varve.client.errors.OffsetMismatchException} if the partition has grown beyond the expected offset, and
     * with {@link io.varve.client.errors.OffsetOutOfRangeException} if it has not reached it. A retry by the producer
     * never conflicts with its own first attempt.
     *
     * <p>A condition on a key fails with {@link io.varve.client.errors.KeyConflictException} instead, possibly before
     * earlier records complete. Appends for different keys share batches, and the refusal of one does not fail the others.
     *
     * @throws IllegalStateException if the producer is closed, is not idempotent, or has a transactional id
     */
    CompletableFuture<RecordMetadata> sendIf(ConditionalAppend<K, V> append);

    /**
     * Appends like {@link #sendIf}, and blocks until the records are acknowledged or have failed.
     *
     * @throws VarveException if the append fails
     */
    RecordMetadata sendIfSync(ConditionalAppend<K, V> append);

    /**
     * Begins a transaction. A producer has one at a time. The first call registers the
     * {@link ProducerBuilder#transactionalId}, which fences earlier producers with that id and aborts their open
     * transaction. Later calls do not contact the cluster, unless the previous transaction failed to end.
     *
     * @throws VarveException if the id cannot be registered, or the previous transaction cannot be ended
     * @throws IllegalStateException if the producer is closed, has no transactional id, or has an open transaction
     */
    Transaction<K, V> begin();

    /**
     * Sends all buffered records without lingering, and blocks until every record that was sent before this call has
     * succeeded or failed. Failures are reported through the records' futures and callbacks, or by {@link #close()}.
     *
     * @throws IllegalStateException if the method is called from a send callback
     */
    void flush();

    /**
     * Fetches the metadata of a topic's partitions, ordered by partition number.
     *
     * @throws VarveException if the topic does not exist or its metadata cannot be fetched
     */
    List<PartitionInfo> partitionsFor(String topic);

    /** Returns a snapshot of the producer's counters. */
    ProducerMetrics metrics();

    /** Closes the producer like {@link #close(Duration)}, and waits for up to the delivery timeout. */
    @Override
    void close();

    /**
     * Closes the producer and stops its threads. The producer accepts no more records, waits up to the timeout for
     * pending records, and then fails the rest. A failed record that may have been stored has the outcome
     * {@link Outcome#INDETERMINATE}. Closing a closed producer has no effect. A transactional producer
     * aborts its open transaction instead of waiting for its records.
     *
     * <p>With {@link Acks#NONE}, the method waits until the nodes have read everything that was sent, so closing loses
     * records only if a connection fails or the timeout expires.
     *
     * <p>The method also waits inside a callback and on an interrupted thread, which stays interrupted.
     *
     * @throws VarveException after closing, if a record has failed and the application has neither read the failure
     *     from its future nor attached a handler. {@code thenAccept} is no handler. Records with a callback and those of transactions do not count
     */
    void close(Duration timeout);
}
