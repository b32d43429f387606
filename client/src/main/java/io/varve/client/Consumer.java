// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/**
 * A client that reads committed records from partitions. Create one with {@link VarveClient#consumer()}. Either assign
 * partitions manually with {@link #assign}, or let a consumer group assign them with {@link #subscribe(Collection)}.
 *
 * <pre>{@code
 * try (Consumer<String, String> consumer = client.consumer(Serde.string(), Serde.string())
 *         .group("billing").startFrom(Start.EARLIEST).build()) {
 *     consumer.subscribe(List.of("orders"));
 *     while (running) {
 *         consumer.poll(Duration.ofSeconds(1)).forEach(record -> process(record));
 *         consumer.commit();
 *     }
 * }
 * }</pre>
 *
 * <p>The <i>position</i> of a partition is the offset of the next record that {@link #poll} returns, and advances with
 * each poll. The <i>committed offset</i> is the position that the group has stored, from which a consumer resumes after
 * a restart or a rebalance.
 *
 * <p>Leaders push batches ahead of the position. The memory that they use is limited to
 * {@link ConsumerBuilder#prefetch} plus one batch per partition. Records are decoded on the thread that polls. After a
 * connection fails, the consumer reconnects and continues at its position.
 *
 * <p><i>Not thread-safe.</i> Only one thread may use a consumer at a time. A concurrent call throws
 * {@link java.util.ConcurrentModificationException}, which names both threads. The exceptions are {@link #wakeup},
 * {@link #close} and {@link #metrics}, which any thread may call at any time.
 */
public interface Consumer<K, V> extends AutoCloseable {
    /**
     * Assigns partitions manually, replacing the previous assignment. Partitions that remain assigned keep their
     * position and their prefetched records. A new partition starts at the group's committed offset if there is one,
     * and otherwise at {@link ConsumerBuilder#startFrom}.
     *
     * @throws IllegalStateException if the consumer is subscribed
     */
    void assign(Collection<TopicPartition> partitions);

    /** Subscribes to topics without a rebalance listener. See {@link #subscribe(Collection, RebalanceListener)}. */
    default void subscribe(Collection<String> topics) {
        subscribe(topics, new RebalanceListener() {});
    }

    /**
     * Subscribes to topics, replacing the previous subscription. The group assigns each partition to one of its
     * members, and the consumer receives its assignment during subsequent polls. The topics do not have to exist yet.
     * An empty collection is equivalent to {@link #unsubscribe}.
     *
     * @throws IllegalStateException if the consumer has no group, or has partitions assigned by {@link #assign}
     */
    void subscribe(Collection<String> topics, RebalanceListener listener);

    /** Subscribes to a pattern without a rebalance listener. See {@link #subscribe(Pattern, RebalanceListener)}. */
    default void subscribe(Pattern topics) {
        subscribe(topics, new RebalanceListener() {});
    }

    /**
     * Subscribes to all topics whose entire name matches a pattern, including topics that are created later. Otherwise
     * equivalent to {@link #subscribe(Collection, RebalanceListener)}.
     *
     * <p>The coordinator evaluates the pattern with RE2 syntax, which has no backreferences, lookahead or lookbehind.
     * {@link Pattern#CASE_INSENSITIVE} is the only flag that is passed on.
     */
    void subscribe(Pattern topics, RebalanceListener listener);

    /**
     * Gives up the partitions that the group assigned and leaves the group. If auto-commit is enabled, the positions
     * are committed first.
     *
     * @throws IllegalStateException if the consumer has no group
     */
    void unsubscribe();

    /** Returns the partitions that are currently assigned to this consumer, manually or by its group. */
    Set<TopicPartition> assignment();

    /**
     * Sets the position of a partition. The next poll returns the record at this offset or, if there is none, the first
     * record after it.
     *
     * @throws IllegalArgumentException if the offset is negative
     * @throws IllegalStateException if the partition is not assigned to this consumer
     */
    void seek(TopicPartition partition, long offset);

    /**
     * Sets the position of a partition to the beginning, the end, a timestamp or an offset. The offset is looked up
     * lazily, by the next call to {@link #poll} or {@link #position}.
     *
     * @throws IllegalStateException if the partition is not assigned to this consumer
     */
    void seek(TopicPartition partition, Start start);

    /** Seeks each of the partitions to {@link Start#EARLIEST}. An empty collection has no effect. */
    void seekToBeginning(Collection<TopicPartition> partitions);

    /** Seeks each of the partitions to {@link Start#LATEST}. An empty collection has no effect. */
    void seekToEnd(Collection<TopicPartition> partitions);

    /**
     * Returns the next records of the assigned partitions, at most {@link ConsumerBuilder#maxPollRecords}. The method
     * returns as soon as a record is available, and returns an empty result when the timeout expires.
     *
     * <p>The consumer retries transient failures internally and throws all others. If a failure concerns a position,
     * every poll throws it until you seek that partition.
     *
     * @throws io.varve.client.errors.WakeupException if {@link #wakeup} was called
     * @throws io.varve.client.errors.OffsetOutOfRangeException if records were deleted before they were read, or a
     *     position is otherwise out of range; see {@link OutOfRange}
     * @throws io.varve.client.errors.UnknownTopicOrPartitionException if an assigned partition does not exist
     * @throws io.varve.client.errors.CorruptRecordException if a batch is corrupt; the message names its offset
     * @throws io.varve.client.errors.SerializationException if a key or value cannot be deserialized
     * @throws io.varve.client.errors.SchemaRegistryUnavailableException if a serde cannot fetch a schema; the next poll
     *     tries the same record again
     * @throws io.varve.client.errors.NoOffsetForPartitionException if a partition has neither a position nor a
     *     committed offset, and {@link ConsumerBuilder#startFrom} is {@link Start#NONE}
     * @throws VarveException if the consumer cannot join its group; the next poll tries again
     */
    ConsumerRecords<K, V> poll(Duration timeout);

    /**
     * Returns the offset of the next record that {@link #poll} would return. If the position has to be looked up first,
     * the method blocks for up to the request timeout.
     *
     * @throws IllegalStateException if the partition is not assigned to this consumer
     * @throws io.varve.client.errors.TimeoutException if the lookup times out
     */
    long position(TopicPartition partition);

    /**
     * Returns the {@link #position} as the condition for {@link ProducerRecord#ifUnchangedSince}. After a seek to an
     * offset, the consumer must read a record before a leader accepts it.
     */
    ReadPosition readPosition(TopicPartition partition);

    /**
     * Commits the positions of all assigned partitions, which marks every record that {@link #poll} has returned as
     * processed. Blocks until the commit is stored, for up to the request timeout.
     *
     * @throws io.varve.client.errors.UnknownMemberIdException if the consumer is no longer a member of the group
     * @throws IllegalStateException if the consumer has no group
     */
    void commit();

    /**
     * Commits the given offsets. Each is the offset of the next record to read; see {@link OffsetAndMetadata#after}.
     * Blocks and fails like {@link #commit()}.
     */
    void commit(Map<TopicPartition, OffsetAndMetadata> offsets);

    /**
     * Commits like {@link #commit()}, but does not block. Commits take effect in the order of the calls. The future
     * completes on the client's callback thread.
     */
    CompletableFuture<Void> commitAsync();

    /** Commits the given offsets like {@link #commit(Map)}, but does not block. See {@link #commitAsync()}. */
    CompletableFuture<Void> commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets);

    /**
     * Fetches the group's committed offsets for the given partitions. Partitions without a committed offset are
     * omitted.
     *
     * @throws IllegalStateException if the consumer has no group
     */
    Map<TopicPartition, OffsetAndMetadata> committed(Collection<TopicPartition> partitions);

    /**
     * Returns the consumer's current group membership, which {@link Transaction#commitOffsets} needs.
     *
     * @throws IllegalStateException if the consumer has no group
     */
    ConsumerGroupMetadata groupMetadata();

    /** Returns the log start offset of each partition. The partitions do not have to be assigned. */
    Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions);

    /**
     * Returns the high watermark of each partition, which is the offset after its last committed record, or the last
     * stable offset with {@link Isolation#READ_COMMITTED}. The partitions do not have to be assigned.
     */
    Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions);

    /**
     * Looks up, for each partition, the first record whose timestamp is at or after the given time. The value is empty
     * if there is no such record.
     */
    Map<TopicPartition, Optional<OffsetAndTimestamp>> offsetsForTimes(Map<TopicPartition, Instant> times);

    /**
     * Pauses partitions: {@link #poll} returns none of their records until they are resumed. Prefetched records are
     * kept.
     *
     * @throws IllegalStateException if a partition is not assigned to this consumer
     */
    void pause(Collection<TopicPartition> partitions);

    /**
     * Resumes partitions that were paused with {@link #pause}.
     *
     * @throws IllegalStateException if a partition is not assigned to this consumer
     */
    void resume(Collection<TopicPartition> partitions);

    /** Returns the partitions that are paused. */
    Set<TopicPartition> paused();

    /**
     * Makes a blocked {@link #poll}, or else the next one, throw {@link io.varve.client.errors.WakeupException}.
     * <i>Thread-safe.</i>
     */
    void wakeup();

    /** Returns a snapshot of the consumer's counters. <i>Thread-safe.</i> */
    ConsumerMetrics metrics();

    /**
     * Closes the consumer. A poll that is blocked in another thread throws
     * {@link io.varve.client.errors.WakeupException}. A consumer with a group commits if
     * {@link ConsumerBuilder#autoCommit} is enabled, and leaves the group, also on an interrupted thread. If the
     * coordinator does not respond, this takes several seconds. Closing a closed consumer has no effect.
     * <i>Thread-safe.</i>
     */
    @Override
    void close();
}
