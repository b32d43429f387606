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
 * The cluster for operators and their tools: its health, quorum and nodes, and the replicas of partitions. Failures and
 * threads are as with {@link Admin}. <i>Thread-safe.</i>
 */
public interface AdminCluster {
    /** Whether all is well, and if not, what is wrong and what to do. */
    default CompletableFuture<ClusterHealth> describeHealth() {
        throw unsupported("describeHealth");
    }

    /** The quorum that keeps the metadata. */
    default CompletableFuture<QuorumDescription> describeMetadataQuorum() {
        throw unsupported("describeMetadataQuorum");
    }

    /** All nodes that are registered, ordered by id. */
    default CompletableFuture<List<NodeDescription>> describeNodes() {
        throw unsupported("describeNodes");
    }

    /** Ordered by topic and number. A topic of the query that is not there is among the errors. */
    default CompletableFuture<Listed<PartitionListing>> findPartitions(PartitionQuery query) {
        throw unsupported("findPartitions");
    }

    /** How far each replica of a partition is, as its leader sees it. Fails if there is no such partition. */
    default CompletableFuture<ReplicationDescription> describeReplication(TopicPartition partition) {
        throw unsupported("describeReplication");
    }

    /**
     * Makes the first replica the leader again, wherever another one leads and the first is in sync. Loses no record. One
     * result for each partition that was led by another; some may have failed.
     */
    default CompletableFuture<List<ElectionResult>> electPreferredLeaders() {
        throw unsupported("electPreferredLeaders");
    }

    /** The same for these partitions. One result for each, in the same order; some may have failed. */
    default CompletableFuture<List<ElectionResult>> electPreferredLeaders(Collection<TopicPartition> partitions) {
        throw unsupported("electPreferredLeaders");
    }

    /**
     * Makes other replicas the leaders, which must be in sync. Loses no record. One result for each partition, in the order
     * of the map; some may have failed.
     *
     * @param leaders ids of the nodes that are to lead
     */
    default CompletableFuture<List<ElectionResult>> transferLeaders(Map<TopicPartition, Integer> leaders) {
        throw unsupported("transferLeaders");
    }

    /** Asks the replicas of a partition without a leader what they have. Fails with ELECTION_NOT_NEEDED if it has a leader. */
    default CompletableFuture<RecoveryPlan> planRecovery(TopicPartition partition) {
        throw unsupported("planRecovery");
    }

    /**
     * Runs an unclean election, which <b>may lose acknowledged records permanently</b>. Fails with INVALID_UPDATE_VERSION if the
     * partition or the node's log has changed since the plan, and with ELIGIBLE_LEADERS_NOT_AVAILABLE if the node cannot lead.
     *
     * @param nodeId the node that becomes the leader
     */
    default CompletableFuture<Void> recoverPartition(RecoveryPlan plan, int nodeId) {
        throw unsupported("recoverPartition");
    }

    /** The first 10,000 data-loss notices that no operator has acknowledged, ordered by topic and partition. */
    default CompletableFuture<List<DataLossNotice>> listDataLoss() {
        throw unsupported("listDataLoss");
    }

    /** Removes the data-loss notices of up to 1000 partitions, and returns them. A partition without a notice is skipped. */
    default CompletableFuture<List<DataLossNotice>> acknowledgeDataLoss(Collection<TopicPartition> partitions) {
        throw unsupported("acknowledgeDataLoss");
    }

    /** What is the matter with a topic and its partitions. Fails if it is not there. */
    default CompletableFuture<Explanation> explainTopic(String topic) {
        throw unsupported("explainTopic");
    }

    /** What is the matter with one partition. Fails if it is not there. */
    default CompletableFuture<Explanation> explainPartition(TopicPartition partition) {
        throw unsupported("explainPartition");
    }

    /** What is the matter with a node. Fails if it is not registered. */
    default CompletableFuture<Explanation> explainNode(int nodeId) {
        throw unsupported("explainNode");
    }

    /** What is the matter with a group of consumers. Fails if there is none. */
    default CompletableFuture<Explanation> explainGroup(String group) {
        throw unsupported("explainGroup");
    }

    /**
     * Lets the cluster use what only nodes of the newest release among them understand, if all nodes do. Cannot be taken back:
     * older nodes cannot join afterwards. Returns the feature level.
     */
    default CompletableFuture<Integer> raiseFeatureLevel() {
        throw unsupported("raiseFeatureLevel");
    }

    /**
     * Gives a node a vote in the quorum that keeps the metadata. Completes when it votes, after it has caught up. The same
     * again goes on with a change that was interrupted; so it is with the other two.
     *
     * @param waitsFor hears now and then, on a thread of the client, what is waited for
     */
    default CompletableFuture<Void> addVoter(int nodeId, Consumer<String> waitsFor) {
        throw unsupported("addVoter");
    }

    /** Takes a node's vote away. Refused if so few voters would run then that they could decide nothing. */
    default CompletableFuture<Void> removeVoter(int nodeId, Consumer<String> waitsFor) {
        throw unsupported("removeVoter");
    }

    /**
     * Gives a node's vote to another one; or a new one to the same node, if it lost the disk with the old one and was started
     * with an empty disk.
     */
    default CompletableFuture<Void> replaceVoter(int nodeId, int byNodeId, Consumer<String> waitsFor) {
        throw unsupported("replaceVoter");
    }

    /**
     * Whether all is well, and if not, what is wrong.
     *
     * @deprecated {@link #describeHealth} has it without types of the wire
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<DescribeClusterResponse> describe();

    /**
     * The quorum that keeps the metadata.
     *
     * @deprecated {@link #describeMetadataQuorum} has it without types of the wire
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<DescribeQuorumResponse> describeQuorum();

    /**
     * All nodes that are registered.
     *
     * @deprecated {@link #describeNodes} has them without types of the wire
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<ListNodesResponse> listNodes();

    /**
     * All pages in one answer, which has no token.
     *
     * @deprecated {@link #findPartitions} has them without types of the wire
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<ListPartitionsResponse> listPartitions(ListPartitionsRequest request);

    /**
     * With an error in the answer when there is no such partition, or its leader could not be asked.
     *
     * @deprecated {@link #describeReplication} has it without types of the wire
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<DescribePartitionResponse> describePartition(TopicPartition partition);

    /**
     * One result for each partition; some may have failed.
     *
     * @deprecated {@link #electPreferredLeaders()} and {@link #transferLeaders} do it without types of the wire
     */
    @Deprecated(since = "0.2.0")
    CompletableFuture<ElectLeadersResponse> electLeaders(ElectLeadersRequest request);

    private static UnsupportedOperationException unsupported(String what) {
        return new UnsupportedOperationException(what
                + " is not something that this implementation of AdminCluster can do: VarveClient.admin() makes one"
                + " that can");
    }
}
