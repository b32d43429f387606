// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import java.util.List;
import java.util.Optional;

/**
 * The conditions under which healing may change a partition. The controller observes them when it decides, and the state machine checks them
 * again, because the metadata may have changed in between. An instance serves one command. <i>Confined to one thread.</i>
 */
public final class HealingGuard {

    private static final int UNCOUNTED = -1;

    private final MetadataImage image;
    private int inFlight = UNCOUNTED;

    HealingGuard(MetadataImage image) {
        this.image = image;
    }

    /** Returns the ids of the registered nodes that are fenced or shutting down. */
    public static List<Integer> down(MetadataImage image) {
        return image.brokers().values().stream()
                .filter(node -> !node.eligible())
                .map(BrokerImage::id)
                .toList();
    }

    /** P60: returns why healing must do nothing now, or empty. */
    public static Optional<String> obstacle(MetadataImage image) {
        for (BrokerImage node : image.brokers().values()) {
            if (node.features().max() > image.featureLevel()) {
                return Optional.of("an upgrade is unfinished: node " + node.id() + " supports feature level "
                        + node.features().max() + ", and the cluster is at level " + image.featureLevel());
            }
        }
        List<Integer> down = down(image);
        return down.size() > 1 ? Optional.of("more than one node is down: " + down) : Optional.empty();
    }

    /** P61: returns how many reassignments of healing may be in flight. */
    public static int maxInFlight(MetadataImage image) {
        return image.brokers().size();
    }

    /** Returns why healing must not change this partition. If it may, and the partition is not moving yet, that counts as one more in flight. */
    Optional<String> admit(PartitionImage p, int partitionEpoch) {
        if (p.pinned() || (p.move().isPresent() && !p.isHealing())) { // P59
            return Optional.of("an operator has placed it");
        }
        if (p.partitionEpoch() != partitionEpoch) {
            return Optional.of("it has changed since the controller decided");
        }
        Optional<String> obstacle = obstacle(image);
        if (obstacle.isPresent() || p.isHealing()) {
            return obstacle;
        }
        if (inFlight == UNCOUNTED) {
            inFlight = (int) image.topics().all().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .filter(PartitionImage::isHealing)
                    .count();
        }
        if (inFlight >= maxInFlight(image)) {
            return Optional.of(inFlight + " reassignments are in flight, and the limit is " + maxInFlight(image));
        }
        inFlight++;
        return Optional.empty();
    }
}
