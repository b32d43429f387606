// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ListNodesResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListPartitionsResponse;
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
    default CompletableFuture<ClusterHealth> describeHealth() {
        throw unsupported("describeHealth");
    }

    /** Describes the metadata quorum: its leader, its members and their lag. */
    default CompletableFuture<QuorumDescription> describeMetadataQuorum() {
        throw unsupported("describeMetadataQuorum");
    }

    /** Describes all registered nodes, ordered by id. */
    default CompletableFuture<List<NodeDescription>> describeNodes() {
        throw unsupported("describeNodes");
    }

    /**
     * Lists the partitions that match a query, ordered by topic and partition number. A topic that the query names but
     * that does not exist is reported in {@link Listed#errors}.
     */
    default CompletableFuture<Listed<PartitionListing>> findPartitions(PartitionQuery query) {
        throw unsupported("findPartitions");
    }

    /**
     * Describes the replication progress of each replica of a partition, as seen by its leader. The future fails if the
     * partition does not exist.
     */
    default CompletableFuture<ReplicationDescription> describeReplication(TopicPartition partition) {
        throw unsupported("describeReplication");
    }

    /**
     * Runs a preferred leader election for every partition whose preferred leader (its first replica) is in the ISR but
     * is not the leader. No records are lost. Returns one result for each partition that another node was leading. Each
     * result reports its own failure.
     */
    default CompletableFuture<List<ElectionResult>> electPreferredLeaders() {
        throw unsupported("electPreferredLeaders");
    }

    /**
     * Runs a preferred leader election for the given partitions and returns one result per partition, in the same
     * order. Each result reports its own failure.
     */
    default CompletableFuture<List<ElectionResult>> electPreferredLeaders(Collection<TopicPartition> partitions) {
        throw unsupported("electPreferredLeaders");
    }

    /**
     * Transfers the leadership of partitions to the given replicas, which must be in the ISR. No records are lost.
     * Returns one result per partition, in the map's iteration order. Each result reports its own failure.
     *
     * @param leaders the node id of the new leader of each partition
     */
    default CompletableFuture<List<ElectionResult>> transferLeaders(Map<TopicPartition, Integer> leaders) {
        throw unsupported("transferLeaders");
    }

    /**
     * Inspects the replicas of an offline partition and reports what electing each of them would lose. Nothing is
     * changed. The future fails with the reason {@code ELECTION_NOT_NEEDED} if the partition has a leader.
     */
    default CompletableFuture<RecoveryPlan> planRecovery(TopicPartition partition) {
        throw unsupported("planRecovery");
    }

    /**
     * Runs an unclean leader election, which <b>may lose acknowledged records permanently</b>. The future fails with
     * the reason {@code INVALID_UPDATE_VERSION} if the partition or the node's log has changed since the plan was made,
     * and with {@code ELIGIBLE_LEADERS_NOT_AVAILABLE} if the node cannot become the leader.
     *
     * @param plan a plan from {@link #planRecovery}
     * @param nodeId the node that becomes the leader
     */
    default CompletableFuture<Void> recoverPartition(RecoveryPlan plan, int nodeId) {
        throw unsupported("recoverPartition");
    }

    /** Lists the first 10,000 data-loss notices that no operator has acknowledged, ordered by topic and partition. */
    default CompletableFuture<List<DataLossNotice>> listDataLoss() {
        throw unsupported("listDataLoss");
    }

    /**
     * Acknowledges the data-loss notices of up to 1,000 partitions, which removes them, and returns the removed
     * notices. A partition without a notice is skipped.
     */
    default CompletableFuture<List<DataLossNotice>> acknowledgeDataLoss(Collection<TopicPartition> partitions) {
        throw unsupported("acknowledgeDataLoss");
    }

    /**
     * Diagnoses a topic and its partitions, as {@code varve why} does. The future fails if the topic does not exist.
     */
    default CompletableFuture<Explanation> explainTopic(String topic) {
        throw unsupported("explainTopic");
    }

    /** Diagnoses a partition. The future fails if the partition does not exist. */
    default CompletableFuture<Explanation> explainPartition(TopicPartition partition) {
        throw unsupported("explainPartition");
    }

    /** Diagnoses a node. The future fails if the node is not registered. */
    default CompletableFuture<Explanation> explainNode(int nodeId) {
        throw unsupported("explainNode");
    }

    /** Diagnoses a consumer group. The future fails if the group does not exist. */
    default CompletableFuture<Explanation> explainGroup(String group) {
        throw unsupported("explainGroup");
    }

    /**
     * Raises the cluster's feature level to that of the newest release among its nodes, provided that all nodes support
     * it, and returns the feature level. This cannot be undone: nodes of an older release cannot join afterwards.
     */
    default CompletableFuture<Integer> raiseFeatureLevel() {
        throw unsupported("raiseFeatureLevel");
    }

    /**
     * Adds a node to the metadata quorum as a voter. The future completes when the node has caught up and votes, which
     * can take longer than the request timeout. If the change is interrupted, repeat the call to resume it. The same
     * applies to {@link #removeVoter} and {@link #replaceVoter}.
     *
     * @param waitsFor periodically receives a description of what the change is waiting for; it is called on a thread
     *     of the client and must not block
     */
    default CompletableFuture<Void> addVoter(int nodeId, Consumer<String> waitsFor) {
        throw unsupported("addVoter");
    }

    /**
     * Removes a voter from the metadata quorum. The cluster rejects the change if the running voters that remain would
     * not form a majority.
     *
     * @param waitsFor receives progress messages, as in {@link #addVoter}
     */
    default CompletableFuture<Void> removeVoter(int nodeId, Consumer<String> waitsFor) {
        throw unsupported("removeVoter");
    }

    /**
     * Replaces a voter of the metadata quorum with another node. To restore a voter that lost its disk and was started
     * with an empty one, pass its id as both {@code nodeId} and {@code byNodeId}.
     *
     * @param waitsFor receives progress messages, as in {@link #addVoter}
     */
    default CompletableFuture<Void> replaceVoter(int nodeId, int byNodeId, Consumer<String> waitsFor) {
        throw unsupported("replaceVoter");
    }

    /**
     * Returns the health of the cluster as a protobuf message.
     *
     * @deprecated Use {@link #describeHealth}, which exposes no protobuf types.
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<DescribeClusterResponse> describe();

    /**
     * Describes the metadata quorum as a protobuf message.
     *
     * @deprecated Use {@link #describeMetadataQuorum}, which exposes no protobuf types.
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<DescribeQuorumResponse> describeQuorum();

    /**
     * Lists all registered nodes as a protobuf message.
     *
     * @deprecated Use {@link #describeNodes}, which exposes no protobuf types.
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<ListNodesResponse> listNodes();

    /**
     * Lists partitions. All pages are merged into one response, which has no page token.
     *
     * @deprecated Use {@link #findPartitions}, which exposes no protobuf types.
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<ListPartitionsResponse> listPartitions(ListPartitionsRequest request);

    /**
     * Describes a partition. The response contains an error if the partition does not exist or its leader cannot be
     * reached.
     *
     * @deprecated Use {@link #describeReplication}, which exposes no protobuf types.
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<DescribePartitionResponse> describePartition(TopicPartition partition);

    /**
     * Elects leaders and returns one result per partition. Each result reports its own failure.
     *
     * @deprecated Use {@link #electPreferredLeaders()} or {@link #transferLeaders}, which expose no protobuf types.
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<ElectLeadersResponse> electLeaders(ElectLeadersRequest request);

    private static UnsupportedOperationException unsupported(String what) {
        return new UnsupportedOperationException(
                what + " is not supported by this implementation of AdminCluster: use VarveClient.admin()");
    }
}
