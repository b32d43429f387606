// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The administrative client, which manages topics and inspects the cluster. Obtain it from {@link VarveClient#admin}.
 *
 * <p>Operations are asynchronous and bounded by the client's request timeout. A failure completes the future
 * exceptionally with a {@link VarveException}. The client retries a read-only operation after any retriable error. It
 * retries an operation that changes something only if the failed attempt cannot have been applied, or if repeating it
 * is harmless. Futures complete on the client's callback thread, never on an I/O thread.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Admin {
    /**
     * Creates a topic. The future completes when the partitions have leaders and accept records. It fails if the topic
     * cannot be created, for example with {@link io.varve.client.errors.TopicExistsException}.
     */
    CompletableFuture<CreateTopicResult> createTopic(NewTopic topic);

    /**
     * Creates several topics and returns one result per topic, in the same order. Each result reports its own failure.
     */
    CompletableFuture<List<CreateTopicResult>> createTopics(List<NewTopic> topics);

    /** Runs the checks of {@link #createTopics} without creating anything. */
    CompletableFuture<List<CreateTopicResult>> validateTopics(List<NewTopic> topics);

    /**
     * Deletes a topic and its records. The future completes when the name can be used again, and fails if the topic
     * cannot be deleted.
     */
    CompletableFuture<Void> deleteTopic(String name);

    /**
     * Deletes several topics and returns one result per name, in the same order. Each result reports its own failure.
     */
    CompletableFuture<List<DeleteTopicResult>> deleteTopics(List<String> names);

    /**
     * Permanently deletes the records before the given offset of each partition. An offset above the high watermark is
     * treated as the high watermark. Returns one result per partition, in the map's iteration order. Each result
     * reports its own failure.
     *
     * @throws IllegalArgumentException if an offset is negative
     */
    CompletableFuture<List<DeleteRecordsResult>> deleteRecords(Map<TopicPartition, Long> beforeOffsets);

    /**
     * Increases the number of partitions of a topic to {@code total}. A key may map to a different partition
     * afterwards, so records with the same key are not ordered across the change. A compacted topic refuses it with POLICY_VIOLATION.
     */
    CompletableFuture<Void> createPartitions(String topic, int total);

    /**
     * Like {@link #createPartitions}, but also for a compacted topic. The old values of a key that maps to a different partition then stay,
     * because its new values and tombstones miss them.
     */
    CompletableFuture<Void> forceCreatePartitions(String topic, int total);

    /** Lists the topics, ordered by name. Internal topics such as {@code __consumer_offsets} are omitted. */
    CompletableFuture<List<TopicListing>> listTopics();

    /** Lists the topics, ordered by name, including the internal topics if {@code includeInternal} is true. */
    CompletableFuture<List<TopicListing>> listTopics(boolean includeInternal);

    /** Describes a topic. The future fails if the topic does not exist. */
    CompletableFuture<TopicDescription> describeTopic(String name);

    /** Describes several topics, in the same order as the names. Each description reports its own failure. */
    CompletableFuture<List<TopicDescription>> describeTopics(Collection<String> names);

    /** Returns the cluster id, the active controller and the nodes. */
    CompletableFuture<ClusterDescription> describeCluster();

    /** Returns the operations for cluster health, the metadata quorum, nodes, partitions and leader elections. */
    AdminCluster cluster();

    /** Returns the operations for reassigning replicas and decommissioning nodes. */
    AdminPlacement placement();

    /** Returns the operations for topic configs and node settings. */
    AdminConfigs configs();

    /** Returns the operations for consumer groups and their committed offsets. */
    AdminGroups groups();

    /** Returns the operations for transactional ids and their transactions. */
    AdminTransactions transactions();

    /** Returns the operations for the routes, sessions and retained messages of MQTT. */
    AdminMqtt mqtt();

    /** Returns the operations for queues and their dead letters. */
    AdminQueues queues();

    /** Returns the operations for links, which copy topics and committed offsets from another cluster. */
    AdminMirrors mirrors();

    /** Returns the operations for the backups in the remote store. */
    AdminBackups backups();

    /** Returns the version, features and limits of the node that answers the request. */
    CompletableFuture<ServerInfo> serverInfo();

    /**
     * Looks up the earliest offset, the latest offset or the offset for a timestamp in each partition. The future fails
     * if any lookup fails.
     *
     * @throws IllegalArgumentException if a position is {@link Start#NONE}
     */
    CompletableFuture<Map<TopicPartition, ListedOffset>> listOffsets(Map<TopicPartition, Start> positions);

    /**
     * Looks up offsets like {@link #listOffsets(Map)}. With {@link Isolation#READ_COMMITTED}, each partition ends at its
     * last stable offset.
     */
    CompletableFuture<Map<TopicPartition, ListedOffset>> listOffsets(
            Map<TopicPartition, Start> positions, Isolation isolation);
}
