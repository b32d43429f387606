// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.broker.Broker;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.Endpoint;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.progress.ProgressView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;

/**
 * The nodes that a client should use, with their endpoints: those that are alive and have the client's listener. Clients ask any listed node for
 * metadata, so a stalled node is listed only while it leads a partition (P69). <i>Immutable.</i>
 *
 * @param controller the node to which clients send their metadata changes; every node forwards them to the controller
 */
record Brokers(Map<Integer, Endpoint> byId, int controller) {

    static Brokers of(Broker broker, MetadataImage image, String listener) {
        Map<Integer, Endpoint> byId = new TreeMap<>();
        for (BrokerImage node : image.brokers().values()) {
            if (!node.fenced()) {
                node.endpoint(listener).ifPresent(endpoint -> byId.put(node.id(), endpoint));
            }
        }
        int self = broker.node().id();
        ProgressView view = broker.data().progress();
        List<Integer> healthy = byId.keySet().stream()
                .filter(id -> !isStalled(image, id) && !(id == self && view.isCutOff()))
                .toList();
        if (healthy.isEmpty()) {
            return new Brokers(byId, self);
        }
        byId.keySet().removeIf(id -> isStalled(image, id) && !leads(image, id, partition -> true));
        // A node that merely reaches no peer stays listed, because it may be the last one that runs.
        if (view.contact() == ProgressView.Contact.EXCLUDED
                && view.superseded()
                && !leads(image, self, partition -> partition.isr().size() == 1)) {
            byId.remove(self);
        }
        return new Brokers(byId, healthy.contains(self) ? self : any(healthy));
    }

    private static boolean isStalled(MetadataImage image, int node) {
        return image.broker(node).filter(BrokerImage::isStalled).isPresent();
    }

    private static boolean leads(MetadataImage image, int node, Predicate<PartitionImage> condition) {
        return image.topics().all().stream()
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(partition -> partition.leader() == node && condition.test(partition));
    }

    /** Returns a replica that may have replaced the partition's leader, or that leader if there is none. */
    int guessSuccessor(PartitionImage partition) {
        List<Integer> others = partition.replicas().stream()
                .filter(node -> node != partition.leader() && has(node))
                .toList();
        return others.isEmpty() ? partition.leader() : any(others);
    }

    private static int any(List<Integer> nodes) {
        return nodes.get(ThreadLocalRandom.current().nextInt(nodes.size()));
    }

    boolean has(int node) {
        return byId.containsKey(node);
    }

    Optional<Endpoint> endpoint(int node) {
        return Optional.ofNullable(byId.get(node));
    }
}
