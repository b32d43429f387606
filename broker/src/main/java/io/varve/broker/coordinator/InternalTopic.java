// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.coordinator;

import io.varve.broker.error.Refusals;
import io.varve.coordinator.CoordinatorLog;
import io.varve.coordinator.CoordinatorLoops;
import io.varve.coordinator.CoordinatorObserver;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.coordinator.core.TopicsView;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.replication.Partition;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows the leadership of a coordinator's internal topic: it finds the node that coordinates a key, and tells the local coordinator which shards this
 * node leads and which topics exist. {@link InternalTopicCreator} creates the topic. No method blocks. *Thread-safe.*
 */
public final class InternalTopic {
    private final CoordinatorLoops<?> coordinator;
    private final CoordinatorTopic topic;
    private final int self;
    private final Supplier<MetadataImage> image;
    private final Function<Partition, CoordinatorLog> logs;
    private TopicsView reported = TopicsView.EMPTY; // guarded by this
    private int hostedShards; // guarded by this
    private int replicationFactor; // guarded by this

    /**
     * @param self this node's id
     * @param image the newest metadata that this node has
     * @param logs wraps a partition that this node leads, usually in a {@code PartitionCoordinatorLog}
     */
    public InternalTopic(
            CoordinatorLoops<?> coordinator,
            int self,
            Supplier<MetadataImage> image,
            Function<Partition, CoordinatorLog> logs) {
        this.coordinator = coordinator;
        this.topic = coordinator.topic();
        this.self = self;
        this.image = image;
        this.logs = logs;
    }

    /** See {@link CoordinatorLoops#observe}. */
    public void observe(CoordinatorObserver observer) {
        coordinator.observe(observer);
    }

    // ---- routing

    /** Returns this node's id. */
    public int self() {
        return self;
    }

    /** Returns the topic's id, or empty if it does not exist yet. */
    public Optional<UUID> id() {
        return image.get().topic(topic.name()).map(TopicImage::id);
    }

    /** Returns the newest metadata that this node has. */
    public MetadataImage image() {
        return image.get();
    }

    /** Returns the id of the node that leads this shard, or 0 if there is none. */
    public int leader(int shard) {
        return image.get()
                .topic(topic.name())
                .flatMap(found -> found.partition(shard))
                .map(PartitionImage::leader)
                .orElse(0);
    }

    /** Returns the id of the key's coordinator, or 0 if there is none. */
    public int coordinatorOf(String key) {
        return leader(topic.shardOf(key));
    }

    /** Returns the error for a request about this key, or null if this node is its coordinator. */
    public @Nullable Error refusal(String key) {
        int node = coordinatorOf(key);
        return node == self ? null : notHere(key, node);
    }

    /** Returns the error for a key whose coordinator is another node, or is missing if {@code node} is 0. */
    public Error notHere(String key, int node) {
        String subject = topic.keyType() + " " + key;
        return node == 0
                ? notAvailable(
                        subject + " has no coordinator: " + topic.partitionName(topic.shardOf(key)) + " has no leader",
                        "try again soon; if the error persists, run varve cluster health")
                : withCoordinator(
                        ErrorReasons.error(
                                ErrorReason.ERROR_REASON_NOT_COORDINATOR,
                                "the coordinator of " + subject + " is node " + node + ", not node " + self),
                        key);
    }

    /** Adds the coordinator's id to a NOT_COORDINATOR error, so that the client can go there. Other errors are returned unchanged. */
    public Error withCoordinator(Error error, String key) {
        if (error.getReason() != ErrorReason.ERROR_REASON_NOT_COORDINATOR) {
            return error;
        }
        int node = coordinatorOf(key);
        return error.toBuilder()
                .putMetadata("coordinator", Integer.toString(node == self ? 0 : node))
                .build();
    }

    public static Error notAvailable(String message, String hint) {
        return Refusals.of(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, message, hint);
    }

    // ---- events from the node

    /** Called on the partition's loop. Partitions of other topics are ignored. */
    public void onLeading(Partition partition, int epoch) {
        if (isShard(partition)) {
            // The log may refer to topics that were created after the last report, and these must not look deleted.
            imageChanged();
            coordinator.onLeading(partition.id().partition(), epoch, logs.apply(partition));
        }
    }

    /** Called on the partition's loop. Partitions of other topics are ignored. */
    public void onLeadingEnded(Partition partition, int epoch) {
        if (isShard(partition)) {
            coordinator.onLeadingEnded(partition.id().partition(), epoch);
        }
    }

    /** Reports whether the node has lost contact with the controller. */
    public void onIsolated(boolean isolated) {
        coordinator.onIsolated(isolated);
    }

    private boolean isShard(Partition partition) {
        return partition.name().equals(topic.partitionName(partition.id().partition()));
    }

    /** Tells the coordinator if topics were created, deleted or grown. Most metadata changes are none of these. */
    public void imageChanged() {
        MetadataImage now = image.get();
        synchronized (this) {
            if (now.index() > reported.version() && topicsDiffer(now)) {
                reported = view(now);
                coordinator.topicsChanged(reported);
            }
            image.get().topic(topic.name()).ifPresent(this::reportHosting);
        }
    }

    private void reportHosting(TopicImage internal) {
        int hosted = (int) internal.partitions().stream()
                .filter(shard -> shard.replicas().contains(self))
                .count();
        if (hosted != hostedShards || internal.replicationFactor() != replicationFactor) {
            hostedShards = hosted;
            replicationFactor = internal.replicationFactor();
            coordinator.onHosting(hostedShards, replicationFactor);
        }
    }

    private boolean topicsDiffer(MetadataImage now) {
        return now.topics().all().size() != reported.byId().size()
                || now.topics().all().stream().anyMatch(one -> {
                    TopicsView.Topic known = reported.topic(one.id());
                    return known == null
                            || known.partitions() != one.partitions().size();
                });
    }

    private static TopicsView view(MetadataImage now) {
        Map<UUID, TopicsView.Topic> byId = new HashMap<>();
        Map<String, TopicsView.Topic> byName = new HashMap<>();
        for (TopicImage one : now.topics().all()) {
            TopicsView.Topic seen = new TopicsView.Topic(
                    one.id(),
                    one.name(),
                    one.partitions().size(),
                    one.internal(),
                    one.mode().isMirror() || one.isRestoring());
            byId.put(one.id(), seen);
            byName.put(one.name(), seen);
        }
        return new TopicsView(now.index(), byId, byName);
    }
}
