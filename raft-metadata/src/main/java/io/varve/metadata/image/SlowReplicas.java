// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.BrokerImage.Duty;
import java.util.stream.Stream;

/** Derives from the metadata which replicas their leaders keep out of the ISR because they are slow (P53). */
public final class SlowReplicas {
    private SlowReplicas() {}

    public static boolean isSlow(MetadataImage image, int node) {
        return image.broker(node)
                .filter(broker -> broker.eligible() && broker.isSlow())
                .isPresent();
    }

    /** Returns whether the replica is out of the ISR on purpose. */
    public static boolean isExcluded(MetadataImage image, PartitionImage partition, int node) {
        return isDispensable(image, partition, node)
                && (!image.isWorking(node) || canSpareSlowReplicas(image, partition));
    }

    /** Returns whether a slow replica is out of an ISR that keeps its minimum without it. Nothing should wait for it, as it may never join. */
    public static boolean isDispensable(MetadataImage image, PartitionImage partition, int node) {
        return isSlow(image, node)
                && partition.outOfSync().contains(node)
                && !partition.neededByMove().contains(node)
                && undrainedMembers(image, partition).count() >= partition.effectiveMinIsr();
    }

    private static Stream<BrokerImage> undrainedMembers(MetadataImage image, PartitionImage partition) {
        return partition.isr().stream()
                .flatMap(node -> image.broker(node).stream())
                .filter(broker -> broker.duty() != Duty.FOLLOW);
    }

    private static boolean canSpareSlowReplicas(MetadataImage image, PartitionImage partition) {
        long dependable = undrainedMembers(image, partition)
                .filter(broker -> !broker.isSlow())
                .count();
        return dependable >= Math.max(2, partition.effectiveMinIsr());
    }

    /** Returns whether an ISR would fall below its minimum without this node, unless a slow replica joins it first (P54). */
    public static boolean areNeededToReplace(MetadataImage image, int node) {
        return image.brokers().values().stream().anyMatch(BrokerImage::isSlow)
                && image.topics().all().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .filter(p -> p.isr().contains(node) && p.isr().size() == p.effectiveMinIsr())
                        .flatMap(p -> p.outOfSync().stream())
                        .anyMatch(other -> isSlow(image, other) && image.isWorking(other));
    }
}
