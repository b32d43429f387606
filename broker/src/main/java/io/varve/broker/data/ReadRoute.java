// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import io.varve.storage.LogId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * Decides which replica one consumer reads one partition from (P56). A node redirects consumers, and serves them as a follower, only
 * with {@link ReplicaSelector#RACK}. <i>Confined to the partition loop</i> once the reader has started.
 */
final class ReadRoute {
    private static final long CHECK_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    /** The refusals of a follower that say nothing about the leader. */
    private static final Set<ErrorReason> LOCAL_REFUSALS = Set.of(
            ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER,
            ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
            ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR,
            ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);

    private final PartitionLookup lookup;
    private final Redirects redirects;
    private final LogId partition;
    private final String rack;
    private final ReadRequest request;
    private final RackTraffic.Path leaderPath;
    private final boolean seeksFollower;
    private long checkNanos;

    ReadRoute(
            PartitionLookup lookup, Redirects redirects, LogId partition, ConsumerRack consumer, ReadRequest request) {
        this.lookup = lookup;
        this.redirects = redirects;
        this.partition = partition;
        this.rack = consumer.name();
        String nodeRack =
                lookup.image().broker(lookup.self).map(BrokerImage::rack).orElse("");
        boolean isSameRack = !rack.isEmpty() && rack.equals(nodeRack);
        if (rack.isEmpty() || nodeRack.isEmpty()) {
            this.leaderPath = RackTraffic.Path.LEADER_UNKNOWN_RACK;
        } else {
            this.leaderPath = isSameRack ? RackTraffic.Path.LEADER_SAME_RACK : RackTraffic.Path.LEADER_OTHER_RACK;
        }
        boolean optedIn = lookup.selector == ReplicaSelector.RACK && consumer.followsRedirects();
        this.request = optedIn && isSameRack ? request.allowingFollower() : request;
        this.seeksFollower = optedIn && !rack.isEmpty() && !isSameRack;
        this.checkNanos = seeksFollower ? redirects.onRead(partition, request.offset(), System.nanoTime()) : 0;
    }

    ReadRequest request() {
        return request;
    }

    RackTraffic.Path path(boolean isFollower) {
        return isFollower ? RackTraffic.Path.FOLLOWER : leaderPath;
    }

    /** Whether {@link #selectFollower} can ever return a node. */
    boolean seeksFollower() {
        return seeksFollower;
    }

    /** Returns the follower at which the consumer must continue, or 0. */
    int selectFollower(long offset, IntPredicate canServe, long nowNanos) {
        if (!seeksFollower || nowNanos - checkNanos < 0) {
            return 0;
        }
        checkNanos = nowNanos + CHECK_INTERVAL_NANOS;
        MetadataImage image = lookup.image();
        List<Integer> candidates = image
                .partition(partition.topicId(), partition.partition())
                .map(PartitionImage::isr)
                .orElse(List.of())
                .stream()
                .filter(node -> image.broker(node).filter(this::isCandidate).isPresent() && canServe.test(node))
                .toList();
        // The consumers of a rack share one follower, and with it that node's caches.
        return !candidates.isEmpty() && redirects.add(partition, offset) ? candidates.get(0) : 0;
    }

    private boolean isCandidate(BrokerImage node) {
        return node.rack().equals(rack) && node.eligible() && !node.isStalled();
    }

    static Error toFollower(String partitionName, int follower) {
        Error moved = PartitionErrors.refused(
                RejectReason.NOT_LEADER_OR_FOLLOWER,
                "partition " + partitionName + ": node " + follower + " has an in-sync replica in the consumer's rack");
        return preferring(moved, follower);
    }

    /**
     * Names the leader as the preferred replica in a follower's refusal. After a plain error, older Kafka clients would retry at the follower for
     * minutes. A consumer that knows another leader epoch needs the plain error, which makes it refresh its metadata.
     */
    Error toLeader(Error error) {
        if (!request.allowsFollower() || !LOCAL_REFUSALS.contains(error.getReason())) {
            return error;
        }
        return lookup.image()
                .partition(partition.topicId(), partition.partition())
                .filter(known -> known.hasLeader() && known.leader() != lookup.self)
                .filter(known -> request.leaderEpoch() == 0 || request.leaderEpoch() == known.leaderEpoch())
                .map(known -> preferring(error, known.leader()))
                .orElse(error);
    }

    private static Error preferring(Error error, int node) {
        return error.toBuilder()
                .setHint("continue reading from node " + node)
                .putMetadata(ReadHandle.PREFERRED_REPLICA, Integer.toString(node))
                .build();
    }
}
