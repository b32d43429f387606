// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Administrative operations for consumer groups and their committed offsets. Obtain an instance from
 * {@link Admin#groups}. Any node accepts these requests and forwards them to the groups' coordinators. {@link Admin}
 * describes failures, retries and threads. <i>Thread-safe.</i>
 */
public interface AdminGroups {
    /**
     * Lists the groups, ordered by id. If a coordinator cannot be reached, its groups are omitted and
     * {@link Listed#errors} reports the failure.
     */
    CompletableFuture<Listed<GroupListing>> list();

    /**
     * Lists the groups that are in one of the given states. Otherwise equivalent to {@link #list()}.
     *
     * @throws IllegalArgumentException if the states include {@link GroupState#UNKNOWN}
     */
    CompletableFuture<Listed<GroupListing>> list(Collection<GroupState> states);

    /** Describes a group's members, committed offsets and lag. The future fails if the group does not exist. */
    CompletableFuture<GroupDescription> describe(String group);

    /** Describes several groups, including their lag, in the same order. Each description reports its own failure. */
    CompletableFuture<List<GroupDescription>> describe(Collection<String> groups);

    /**
     * Describes several groups, like {@link #describe(Collection)}. If {@code includeLag} is false, lag is not computed
     * and the partition leaders are not contacted.
     */
    CompletableFuture<List<GroupDescription>> describe(Collection<String> groups, boolean includeLag);

    /** Returns the committed offsets of a group. The map is empty if the group does not exist. */
    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> listOffsets(String group);

    /**
     * Sets the committed offsets of a group that has no members, and creates the group if it does not exist. Returns
     * one result per partition, in the map's iteration order. Each result reports its own failure.
     */
    CompletableFuture<List<ItemResult<TopicPartition>>> alterOffsets(
            String group, Map<TopicPartition, OffsetAndMetadata> offsets);

    /**
     * Resets the committed offsets of a group that has no members. A {@link Start#offset} that is out of range is
     * adjusted to the nearest existing offset. Returns one result per partition, ordered by topic and partition. Each
     * result reports its own failure.
     *
     * @throws IllegalArgumentException if a position is {@link Start#NONE}
     */
    CompletableFuture<List<OffsetResetResult>> resetOffsets(String group, Map<TopicPartition, Start> positions);

    /**
     * Returns the offsets that {@link #resetOffsets} would commit, without changing anything. The group may have
     * members.
     */
    CompletableFuture<List<OffsetResetResult>> previewResetOffsets(String group, Map<TopicPartition, Start> positions);

    /**
     * Deletes a group's committed offsets for partitions of topics to which no member subscribes. Returns one result
     * per partition, in the same order. Each result reports its own failure.
     */
    CompletableFuture<List<ItemResult<TopicPartition>>> deleteOffsets(
            String group, Collection<TopicPartition> partitions);

    /**
     * Deletes a group that has no members, together with its committed offsets. The future fails if the group cannot be
     * deleted.
     */
    CompletableFuture<Void> delete(String group);

    /**
     * Deletes several groups and returns one result per group, in the same order. Each result reports its own failure.
     */
    CompletableFuture<List<ItemResult<String>>> delete(Collection<String> groups);

    /**
     * Removes members from a group, each identified by its member id or instance id. A removed member that is still
     * running rejoins the group. Returns one result per member. Each result reports its own failure.
     */
    CompletableFuture<List<ItemResult<String>>> removeMembers(String group, Collection<String> members);

    /** Removes all members from a group, like {@link #removeMembers}, and returns one result per member. */
    CompletableFuture<List<ItemResult<String>>> removeAllMembers(String group);
}
