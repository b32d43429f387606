// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.TopicImage;
import io.varve.replication.WriteMode;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.PartitionState.Assignment;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** Converts parts of a metadata image to the types of the replication module. Stateless. */
public final class ReplicaMetadata {

    private ReplicaMetadata() {}

    /** Returns the state of a partition with the mode that its topic has in the same image (X4). */
    public static PartitionState state(PartitionImage p, TopicImage topic) {
        return state(p).withMode(
                        switch (topic.mode().kind()) {
                            case WRITABLE -> WriteMode.WRITABLE;
                            case READ_ONLY -> WriteMode.READ_ONLY;
                            case MIRROR -> WriteMode.MIRROR;
                        });
    }

    /** Returns the state of a partition of a writable topic. */
    public static PartitionState state(PartitionImage p) {
        return new PartitionState(
                p.leader(),
                p.leaderEpoch(),
                p.partitionEpoch(),
                new Assignment(
                        p.replicas(),
                        p.move().map(Move::added).orElse(List.of()),
                        p.move().map(Move::bytesPerSecond).orElse(0L),
                        p.neededByMove()),
                p.isr(),
                p.elr(),
                p.effectiveMinIsr(),
                p.lastUncleanEpoch());
    }

    public static NodeRegistry members(MetadataImage image) {
        return new ImageMembers(image.index(), image.brokers(), image.featureLevel());
    }

    /** This does not reference the image: each replica keeps the registry of its last change, and would otherwise retain a whole image. */
    private record ImageMembers(long metadataIndex, Map<Integer, BrokerImage> brokers, int featureLevel)
            implements NodeRegistry {

        @Override
        public boolean allowsArrivals() {
            return featureLevel >= FeatureRange.SAFE_DEFAULTS;
        }

        @Override
        public boolean allowsSeveralLinks() {
            return featureLevel >= FeatureRange.SEVERAL_LINKS;
        }

        @Override
        public OptionalLong brokerEpoch(int nodeId) {
            BrokerImage broker = brokers.get(nodeId);
            return broker == null ? OptionalLong.empty() : OptionalLong.of(broker.epoch());
        }

        @Override
        public boolean isEligible(int nodeId) {
            BrokerImage broker = brokers.get(nodeId);
            return broker != null && broker.eligible();
        }

        @Override
        public boolean isSlow(int nodeId) {
            BrokerImage broker = brokers.get(nodeId);
            return broker != null && broker.isSlow();
        }

        @Override
        public boolean isStalled(int nodeId) {
            BrokerImage broker = brokers.get(nodeId);
            return broker != null && broker.isStalled();
        }

        @Override
        public boolean isDrained(int nodeId) {
            BrokerImage broker = brokers.get(nodeId);
            return broker != null && broker.duty() == Duty.FOLLOW;
        }
    }
}
