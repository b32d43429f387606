// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Administrative operations for queues. Obtain an instance from {@link Admin#queues}. {@link Admin} describes failures,
 * retries and threads. <i>Thread-safe.</i>
 */
public interface AdminQueues {
    /**
     * Creates a queue, and by default its dead-letter topic {@code dlq.NAME}. The future fails if the name is in use.
     *
     * @return the effective configs, ordered by name
     */
    CompletableFuture<List<ConfigEntry>> create(NewQueue queue);

    /**
     * Sets some configs of a queue, and resets others to Kafka's defaults. The change applies to running workers.
     *
     * @return the effective configs after the change, ordered by name
     */
    CompletableFuture<List<ConfigEntry>> alter(String queue, Map<String, String> set, Collection<String> unset);

    /**
     * Lists the queues, ordered by name. If a coordinator cannot be reached, {@link Listed#errors} reports the failure.
     */
    CompletableFuture<Listed<QueueListing>> list();

    /** Describes a queue's configs and its progress in each partition. The future fails if it does not exist. */
    CompletableFuture<QueueDescription> describe(String queue);

    /** Describes several queues, in the same order. Each description reports its own failure. */
    CompletableFuture<List<QueueDescription>> describe(Collection<String> queues);

    /**
     * Moves a queue that has no workers. All records before a new position count as done, and all others as never
     * delivered. Returns one result per partition, ordered by topic and partition. Each result reports its own failure.
     *
     * @throws IllegalArgumentException if a position is {@link Start#NONE}
     */
    CompletableFuture<List<OffsetResetResult>> reset(String queue, Map<TopicPartition, Start> positions);

    /** Returns the offsets that {@link #reset} would store, without changing anything. The queue may have workers. */
    CompletableFuture<List<OffsetResetResult>> previewReset(String queue, Map<TopicPartition, Start> positions);

    /**
     * Deletes the state and the configs of a queue that has no workers. Its topics and its dead-letter topic remain. The
     * future fails if the queue cannot be deleted.
     */
    CompletableFuture<Void> delete(String queue);

    /** Deletes several queues and returns one result per queue, in the same order. Each reports its own failure. */
    CompletableFuture<List<ItemResult<String>>> delete(Collection<String> queues);

    /**
     * Makes the originals of a queue's dead letters available again, to this queue alone and with no failures. It covers
     * the dead letters that exist when it starts and that no earlier redrive has examined. It makes one request for each
     * 10,000 dead letters, and the request timeout applies to each. After a failure, repeat it to continue.
     */
    CompletableFuture<RedriveResult> redrive(Redrive redrive);
}
