// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.access.UserImage;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.ControllerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.ControllerRecord;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.ProducerIdsRecord;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.InSync;
import io.varve.metadata.image.PartitionImage.Leadership;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A generation is the metadata log between two forced recoveries of the quorum (P50). The voter that a recovery starts from may have missed
 * any number of entries, so every counter jumps past what those entries can have issued. The generation is the upper part of the log index,
 * which needs no new stored field.
 */
public final class Generations {
    /** How far log indexes, and with them broker epochs, and producer ids jump. */
    private static final long ID_STEP = 1L << 40;

    /** How far terms, leader epochs and partition epochs jump. They have 31 bits in Kafka's protocol, which allows 2,000 recoveries. */
    private static final int EPOCH_STEP = 1_000_000;

    static final UUID NO_PROCESS = new UUID(0, 0);

    private Generations() {}

    /** Returns the number of recoveries that precede this index of the metadata log. A broker epoch is such an index. */
    public static int of(long index) {
        return (int) (index / ID_STEP);
    }

    /**
     * Returns the first image of the next generation. It keeps topics, configs, users and ACLs. All nodes must register again, and no replica counts
     * as complete, so P31 elects each leader after it has compared all logs.
     */
    public static MetadataImage next(MetadataImage last) {
        long index = (of(last.index()) + 1) * ID_STEP;
        MetadataImage image = last.plus(new ControllerRecord(ControllerImage.NONE))
                .plus(new ProducerIdsRecord(Math.addExact(last.nextProducerId(), ID_STEP)));
        for (BrokerImage broker : last.brokers().values()) {
            image = image.plus(new BrokerRecord(withoutProcess(broker, index)));
        }
        for (UserImage user :
                last.security().users().values()) { // Tokens that a lost entry invalidated must stay invalid.
            image = image.plus(new UserRecord(new UserImage(user.name(), user.isSuper(), user.verifiers(), index)));
        }
        for (var topic : last.topics().all()) {
            if (topic.usesRemotePrefix()) { // O15: a lost entry may have lengthened its retention.
                image = image.plus(TieringCommands.held(topic));
            }
            for (PartitionImage partition : topic.partitions()) {
                image = image.plus(new PartitionRecord(topic.id(), withoutLeader(partition)));
            }
        }
        for (MirrorLink link : last.links().values()) { // X14
            image = image.plus(link.record(index, Optional.of(MirrorLink.QUORUM_RECOVERED)));
        }
        return image.at(index, last.term() + EPOCH_STEP);
    }

    /**
     * Returns the epoch that the epochs of a new partition follow. A partition with the same topic id and number may have existed in the entries that
     * a recovery lost, and a node may still have its log.
     */
    static int epochBase(MetadataImage image) {
        return image.featureLevel() < FeatureRange.KAFKA_TOPICS ? 0 : of(image.index()) * EPOCH_STEP;
    }

    /**
     * Returns why the controller must not submit this command; empty if it may. The machine does not check this, because a voter of a release without
     * recoveries would apply the command.
     */
    public static Optional<MetadataError> refusal(MetadataImage image, CommandBody body) {
        if (body instanceof RegisterBroker node && of(node.previousBrokerEpoch()) > of(image.index())) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_NOT_CONTROLLER,
                    "node " + node.nodeId() + " had node epoch " + node.previousBrokerEpoch()
                            + " in a recovered quorum, which replaced this quorum at entry " + image.index(),
                    "start the voters of the recovered quorum"));
        }
        if (body instanceof CreatePartitions && of(image.index()) > 0 && epochBase(image) == 0) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                    "after a recovery of the quorum, adding partitions needs feature level " + FeatureRange.KAFKA_TOPICS
                            + ", and the cluster is at level " + image.featureLevel(),
                    "when every node runs the new release, run varve cluster upgrade"));
        }
        return Optional.empty();
    }

    /** A process that was never stopped finds a newer registration than its own, and exits. */
    private static BrokerImage withoutProcess(BrokerImage broker, long epoch) {
        return new BrokerImage(
                broker.id(),
                epoch,
                new BrokerImage.Identity(broker.identity().directoryId(), NO_PROCESS),
                broker.endpoints(),
                broker.rack(),
                broker.features(),
                new BrokerImage.Liveness(true, false, broker.liveness().lastUnfencedEpoch(), false, broker.duty()),
                broker.damaged());
    }

    private static PartitionImage withoutLeader(PartitionImage partition) {
        return new PartitionImage(
                partition.partition(),
                partition.assignment(),
                new InSync(List.of(), List.of(), partition.replicas()),
                new Leadership(PartitionImage.NO_LEADER, Math.addExact(partition.leaderEpoch(), EPOCH_STEP)),
                Math.addExact(partition.partitionEpoch(), EPOCH_STEP),
                partition.minIsr(),
                partition.durability(),
                partition.lastUncleanEpoch());
    }
}
