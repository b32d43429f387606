// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Administrative operations for cluster health, the metadata quorum, nodes and the replicas of partitions. Obtain an
 * instance from {@link Admin#cluster}. {@link Admin} describes failures, retries and threads. <i>Thread-safe.</i>
 */
public interface AdminCluster {
    /** Returns the health of the cluster, with each current problem and the suggested next step. */
    CompletableFuture<ClusterHealth> describeHealth();

    /** Describes the metadata quorum: its leader, its members and their lag. */
    CompletableFuture<QuorumDescription> describeMetadataQuorum();

    /** Describes all registered nodes, ordered by id. */
    CompletableFuture<List<NodeDescription>> describeNodes();

    /**
     * Lists the partitions that match a query, ordered by topic and partition number. A topic that the query names but
     * that does not exist is reported in {@link Listed#errors}.
     */
    CompletableFuture<Listed<PartitionListing>> findPartitions(PartitionQuery query);

    /**
     * Describes the replication progress of each replica of a partition, as seen by its leader. The future fails if the
     * partition does not exist.
     */
    CompletableFuture<ReplicationDescription> describeReplication(TopicPartition partition);

    /**
     * Runs a preferred leader election for every partition whose preferred leader (its first replica) is in the ISR but
     * is not the leader. No records are lost. Returns one result for each partition that another node was leading. Each
     * result reports its own failure.
     */
    CompletableFuture<List<ElectionResult>> electPreferredLeaders();

    /**
     * Runs a preferred leader election for the given partitions and returns one result per partition, in the same
     * order. Each result reports its own failure.
     */
    CompletableFuture<List<ElectionResult>> electPreferredLeaders(Collection<TopicPartition> partitions);

    /**
     * Transfers the leadership of partitions to the given replicas, which must be in the ISR. No records are lost.
     * Returns one result per partition, in the map's iteration order. Each result reports its own failure.
     *
     * @param leaders the node id of the new leader of each partition
     */
    CompletableFuture<List<ElectionResult>> transferLeaders(Map<TopicPartition, Integer> leaders);

    /**
     * Inspects the replicas of an offline partition and reports what electing each of them would lose. Nothing is
     * changed. The future fails with the reason {@code ELECTION_NOT_NEEDED} if the partition has a leader.
     */
    CompletableFuture<RecoveryPlan> planRecovery(TopicPartition partition);

    /**
     * Runs an unclean leader election, which <b>may lose acknowledged records permanently</b>. The future fails with
     * the reason {@code INVALID_UPDATE_VERSION} if the partition or the node's log has changed since the plan was made,
     * and with {@code ELIGIBLE_LEADERS_NOT_AVAILABLE} if the node cannot become the leader.
     *
     * @param plan a plan from {@link #planRecovery}
     * @param nodeId the node that becomes the leader
     */
    CompletableFuture<Void> recoverPartition(RecoveryPlan plan, int nodeId);

    /** Lists the first 10,000 data-loss notices that no operator has acknowledged, ordered by topic and partition. */
    CompletableFuture<List<DataLossNotice>> listDataLoss();

    /**
     * Acknowledges the data-loss notices of up to 1,000 partitions, which removes them, and returns the removed
     * notices. A partition without a notice is skipped.
     */
    CompletableFuture<List<DataLossNotice>> acknowledgeDataLoss(Collection<TopicPartition> partitions);

    /**
     * Diagnoses a topic and its partitions, as {@code varve why} does. The future fails if the topic does not exist.
     */
    CompletableFuture<Explanation> explainTopic(String topic);

    /** Diagnoses a partition. The future fails if the partition does not exist. */
    CompletableFuture<Explanation> explainPartition(TopicPartition partition);

    /** Diagnoses a node. The future fails if the node is not registered. */
    CompletableFuture<Explanation> explainNode(int nodeId);

    /** Diagnoses a consumer group. The future fails if the group does not exist. */
    CompletableFuture<Explanation> explainGroup(String group);

    /**
     * Raises the cluster's feature level to that of the newest release among its nodes, provided that all nodes support
     * it, and returns the feature level. This cannot be undone: nodes of an older release cannot join afterwards.
     */
    CompletableFuture<Integer> raiseFeatureLevel();

    /**
     * Adds a node to the metadata quorum as a voter. The future completes when the node has caught up and votes, which
     * can take longer than the request timeout. If the change is interrupted, repeat the call to resume it. The same
     * applies to {@link #removeVoter} and {@link #replaceVoter}.
     *
     * @param waitsFor periodically receives a description of what the change is waiting for; it is called on a thread
     *     of the client and must not block
     */
    CompletableFuture<Void> addVoter(int nodeId, Consumer<String> waitsFor);

    /**
     * Removes a voter from the metadata quorum. The cluster rejects the change if the running voters that remain would
     * not form a majority.
     *
     * @param waitsFor receives progress messages, as in {@link #addVoter}
     */
    CompletableFuture<Void> removeVoter(int nodeId, Consumer<String> waitsFor);

    /**
     * Replaces a voter of the metadata quorum with another node. To restore a voter that lost its disk and was started
     * with an empty one, pass its id as both {@code nodeId} and {@code byNodeId}.
     *
     * @param waitsFor receives progress messages, as in {@link #addVoter}
     */
    CompletableFuture<Void> replaceVoter(int nodeId, int byNodeId, Consumer<String> waitsFor);
}
