// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.replication.Partition;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Finds this node's replicas, and explains from the metadata why one is not here. <i>Thread-safe</i>; no method blocks. */
public final class PartitionLookup {
    /**
     * Looks up the replicas on this node. The node implements this interface. It is called for every batch, on any
     * thread, and must not block. <i>Thread-safe.</i>
     */
    public interface Replicas {
        /** Returns this node's replica of the partition, or null if it has none. */
        @Nullable
        Partition find(UUID topicId, int partition);
    }

    private static final Set<ErrorReason> OTHER_LEADER = EnumSet.of(
            ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER,
            ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
            ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH);

    final int self;
    final ReplicaSelector selector;
    private final Replicas replicas;
    private final Supplier<MetadataImage> image;

    public PartitionLookup(int self, Replicas replicas, Supplier<MetadataImage> image, ReplicaSelector selector) {
        this.selector = selector;
        this.self = self;
        this.replicas = replicas;
        this.image = image;
    }

    MetadataImage image() {
        return image.get();
    }

    /** @throws BrokerException if there is no such topic */
    public TopicImage topic(String name) {
        return image.get().topic(name).orElseThrow(() -> new BrokerException(unknownTopic(name)));
    }

    /** @throws BrokerException if there is no such topic */
    public TopicImage topic(UUID id) {
        return image.get().topic(id).orElseThrow(() -> new BrokerException(unknownTopic(id)));
    }

    /**
     * Returns the leader epoch of a partition that the metadata assigns to this node. Its replica may still be starting.
     *
     * @throws BrokerException if the partition does not exist, or has another leader or none
     */
    public int leaderEpochHere(TopicImage topic, int partition) {
        PartitionImage known = known(topic, partition);
        if (known.leader() != self) {
            throw elsewhere(topic, partition, known);
        }
        return known.leaderEpoch();
    }

    /** Returns this node's replica, or null if it has none. */
    public @Nullable Partition find(UUID topicId, int partition) {
        return replicas.find(topicId, partition);
    }

    boolean isHere(String topic, int partition) {
        return image.get()
                .topic(topic)
                .map(found -> replicas.find(found.id(), partition))
                .isPresent();
    }

    /** @throws BrokerException if the partition does not exist, or has no replica here that may serve clients */
    Partition partition(TopicImage topic, int partition) {
        Partition found = replicas.find(topic.id(), partition);
        if (found != null && !isBypassed(topic, partition)) {
            return found;
        }
        throw elsewhere(topic, partition, known(topic, partition));
    }

    /** P69: a stalled node refuses from its metadata, because a replica whose thread is stuck never learns that it was replaced. */
    private boolean isBypassed(TopicImage topic, int partition) {
        BrokerImage node = image.get().brokers().get(self);
        return node != null && node.isStalled() && known(topic, partition).leader() != self;
    }

    /** @throws BrokerException if the partition does not exist */
    static PartitionImage known(TopicImage topic, int partition) {
        return topic.partition(partition)
                .orElseThrow(() -> new BrokerException(Refusals.of(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        "topic %s has partitions 0 to %d, not %d"
                                .formatted(topic.name(), topic.partitions().size() - 1, partition),
                        "",
                        Map.of("topic", topic.name(), "partition", Integer.toString(partition)))));
    }

    private BrokerException elsewhere(TopicImage topic, int partition, PartitionImage known) {
        Error elsewhere = ErrorReasons.error(
                known.hasLeader()
                        ? ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER
                        : ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                "partition %s-%d: the leader is node %d in epoch %d (0 means no leader), not this node"
                        .formatted(topic.name(), partition, known.leader(), known.leaderEpoch()));
        return new BrokerException(withLeader(elsewhere, topic.id(), partition));
    }

    /** Adds the current leader to the metadata of an error that sends the client to another node. */
    Error withLeader(Error error, Partition partition) {
        return withLeader(error, partition.id().topicId(), partition.id().partition());
    }

    private Error withLeader(Error error, UUID topicId, int partition) {
        MetadataImage now = image.get();
        PartitionImage known = now.partition(topicId, partition).orElse(null);
        if (known == null || !OTHER_LEADER.contains(error.getReason())) {
            return error;
        }
        return error.toBuilder()
                .putMetadata("topic", now.topic(topicId).orElseThrow().name())
                .putMetadata("topicId", Uuids.toText(topicId))
                .putMetadata("partition", Integer.toString(partition))
                .putMetadata("leader", Integer.toString(known.leader()))
                .putMetadata("leaderEpoch", Integer.toString(known.leaderEpoch()))
                .putMetadata("metadataIndex", Long.toString(now.index()))
                .build();
    }

    static Error unknownTopic(UUID id) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID,
                "there is no topic with id " + Uuids.toText(id),
                "refresh the metadata: the topic was deleted, and may have been recreated",
                Map.of("topicId", Uuids.toText(id)));
    }

    /** UNKNOWN_TOPIC_OR_PARTITION, or INVALID_TOPIC_EXCEPTION for a name that no topic can have. */
    static Error unknownTopic(String name) {
        return TopicNames.problem(name, true)
                .map(problem -> ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION, problem))
                .orElseGet(() -> Refusals.of(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        "there is no topic " + name,
                        "create it with: varve topic create " + name,
                        Map.of("topic", name)));
    }
}
