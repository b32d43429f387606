// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.state.BackupKey;
import io.varve.broker.state.ClusterState;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.MetadataImage;
import io.varve.mirror.api.Source;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * What a link's task needs of its own cluster. It is called on the link's loop, and must not block. Every future completes within a bounded time, on
 * any thread. A list has one result for each item of the request, in the same order.
 */
public interface TaskPort {
    /** Stands for an offset whose leader did not answer, or whose partition does not exist. */
    long UNKNOWN = -1;

    /** Returns the newest metadata of this node. */
    MetadataImage image();

    /** As {@code Controller.mirror}: when the future completes normally, {@link #image} has the change. */
    CompletableFuture<CommandResult> submit(MirrorCommand command);

    /** Completes a new topic with an id, a placement and the cluster's defaults for what a link does not copy. */
    TopicToCreate newTopic(String name, int partitions, SortedMap<String, String> configs);

    /** Asks the leaders for one offset of each partition. */
    CompletableFuture<List<Long>> offsets(List<NamedPartition> partitions, Source.OffsetKind kind);

    /** Returns the first offset of each partition that the topic's retention would keep if it applied now. */
    CompletableFuture<List<Long>> retainedFrom(List<NamedPartition> partitions);

    /** Returns, by topic id, when the partition that is furthest behind last had all of the source's records. A topic is missing if one never had. */
    CompletableFuture<Map<UUID, Long>> caughtUpMillis();

    /** Reads consumer groups, as {@code CheckpointCalls.read} does. */
    CompletableFuture<List<GroupOffsets>> readGroups(List<String> groups);

    /** Reads the start offsets, workers and effective configs of queues. */
    CompletableFuture<List<GroupOffsets>> readQueues(List<String> queues);

    /** Commits for consumer groups, as {@code CheckpointCalls.commit} does. Each result is the reason for a failure, or empty. */
    CompletableFuture<List<String>> commitGroups(List<OffsetCopy> copies);

    /** Sets the configs and then the start offsets of queues that have no workers. Each result is the reason for a failure, or empty. */
    CompletableFuture<List<String>> commitQueues(List<OffsetCopy> copies);

    /** Returns this cluster's kinds of state. By default, it has none. */
    default ClusterState state() {
        return new ClusterState(() -> "", () -> 0, BackupKey.NONE);
    }

    /** Returns a new map that says for each group whether it is a queue. It fails rather than omit one. By default, no group is examined for X27. */
    default CompletableFuture<SortedMap<String, Boolean>> listGroups() {
        return CompletableFuture.completedFuture(new TreeMap<>());
    }

    /** Deletes a group or a queue, unless it has members. The result is the reason for a failure, or empty. */
    default CompletableFuture<String> deleteGroup(String name, boolean isQueue) {
        return CompletableFuture.completedFuture("this cluster cannot delete it");
    }
}
