// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.v1.ListNodesResponse;
import io.varve.proto.v1.NodeListing;
import io.varve.proto.v1.NodeStatus;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Lists the nodes of an image. */
public final class NodeListings {

    private NodeListings() {}

    /**
     * @param listener selects the addresses in the response
     * @param voters node ids with a vote in the metadata quorum
     * @param reports of the nodes that answered
     */
    public static ListNodesResponse list(
            MetadataImage image, String listener, Set<Integer> voters, Map<Integer, InspectDiskResponse> reports) {
        Map<Integer, NodeListing.Builder> nodes = new TreeMap<>();
        image.brokers().values().forEach(broker -> nodes.put(broker.id(), describe(broker, listener, voters)));
        reports.forEach((id, report) -> nodes.computeIfPresent(
                id,
                (same, node) -> (report.hasTraffic() ? node.setTraffic(report.getTraffic()) : node)
                        .setDisk(report.getDisk())
                        .setConsoleAddress(report.getConsoleAddress())));
        for (TopicImage topic : image.topics().all()) {
            topic.partitions().forEach(partition -> count(partition, nodes));
        }
        var answer = ListNodesResponse.newBuilder()
                .setControllerId(image.controller().nodeId());
        nodes.values().forEach(answer::addNodes);
        return answer.build();
    }

    /** Corrects a listing of stale metadata with the result of the probes. */
    static ListNodesResponse probed(ListNodesResponse listed, ClusterSnapshot stale) {
        var corrected = listed.toBuilder().clearControllerId().setStaleMetadata(stale.staleMetadata());
        for (NodeListing.Builder node : corrected.getNodesBuilderList()) {
            if (stale.isMissing(node.getId())) {
                node.setStatus(NodeStatus.NODE_STATUS_FENCED)
                        .clearLeaders()
                        .clearInSyncReplicas()
                        .setProbeError(stale.survey().error(node.getId()).orElse(""));
            }
        }
        return corrected.build();
    }

    /** Counts the matching partitions of all topics. */
    public static int count(MetadataImage image, Predicate<PartitionImage> which) {
        return (int) image.topics().all().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(which)
                .count();
    }

    public static NodeStatus status(BrokerImage broker) {
        if (broker.liveness().directoryOffline()) {
            return NodeStatus.NODE_STATUS_DIRECTORY_OFFLINE;
        }
        if (broker.fenced()) {
            return NodeStatus.NODE_STATUS_FENCED;
        }
        return broker.liveness().shuttingDown() ? NodeStatus.NODE_STATUS_SHUTTING_DOWN : NodeStatus.NODE_STATUS_ALIVE;
    }

    private static NodeListing.Builder describe(BrokerImage broker, String listener, Set<Integer> voters) {
        var node = NodeListing.newBuilder()
                .setId(broker.id())
                .setRack(broker.rack())
                .setStatus(status(broker))
                .setVoter(voters.contains(broker.id()))
                .setBrokerEpoch(broker.epoch())
                .setDirectoryId(Uuids.toText(broker.identity().directoryId()));
        broker.endpoint(listener)
                .ifPresent(endpoint -> node.setHost(endpoint.host()).setPort(endpoint.port()));
        return node;
    }

    private static void count(PartitionImage partition, Map<Integer, NodeListing.Builder> nodes) {
        for (int id : partition.replicas()) {
            NodeListing.Builder node = nodes.get(id);
            if (node == null) {
                continue; // a replica on a node that is not registered any more
            }
            node.setReplicas(node.getReplicas() + 1);
            if (partition.leader() == id) {
                node.setLeaders(node.getLeaders() + 1);
            }
            if (partition.isr().contains(id)) {
                node.setInSyncReplicas(node.getInSyncReplicas() + 1);
            }
        }
    }
}
