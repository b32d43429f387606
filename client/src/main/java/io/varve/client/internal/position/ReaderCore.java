// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.position;

import com.google.protobuf.ByteString;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.OutOfRange;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The positions of one reader in all its partitions. The kinds of reader differ only in when they finish a record: a consumer with its next
 * poll, a listener when the call returns, and a transform when the output is in the open transaction. <i>Confined to the reader's thread.</i>
 */
public final class ReaderCore {
    /** @param group empty for a reader without one */
    public record Settings(String group, Start start, OutOfRange outOfRange) {}

    private final Settings settings;
    private final ReaderPort port;
    private final Map<TopicPartition, PartitionPosition> partitions = new LinkedHashMap<>();

    public ReaderCore(Settings settings, ReaderPort port) {
        this.settings = settings;
        this.port = port;
    }

    // ---- the assignment

    /**
     * Adds a partition.
     *
     * @param topicId the id with which the group has assigned it; null if the application has
     */
    public PartitionPosition assign(TopicPartition partition, @Nullable ByteString topicId) {
        PartitionPosition position = new PartitionPosition(partition, topicId, settings, port);
        partitions.put(partition, position);
        return position;
    }

    /** Removes a partition. Its records in progress can still be finished and committed. */
    public void remove(TopicPartition partition) {
        get(partition).removed();
        partitions.remove(partition);
    }

    /** @throws IllegalStateException if the partition is not assigned */
    public PartitionPosition get(TopicPartition partition) {
        PartitionPosition position = partitions.get(partition);
        if (position == null) {
            throw new IllegalStateException("partition " + partition
                    + " is not assigned to this consumer; its assignment is " + partitions.keySet());
        }
        return position;
    }

    public Set<TopicPartition> assignment() {
        return Collections.unmodifiableSet(partitions.keySet());
    }

    public Collection<PartitionPosition> partitions() {
        return Collections.unmodifiableCollection(partitions.values());
    }

    // ---- finding positions

    /** Asks for whatever the partitions lack, and returns when it must be called again, or {@code Long.MAX_VALUE}. */
    public long maintain(long now) {
        List<Question> fetches = new ArrayList<>();
        List<Question> lookups = new ArrayList<>();
        List<Question> stores = new ArrayList<>();
        long next = Long.MAX_VALUE;
        for (PartitionPosition partition : partitions.values()) {
            next = Math.min(next, partition.ask(fetches, lookups, stores, now));
        }
        if (!fetches.isEmpty()) {
            port.fetchCommitted(fetches);
        }
        if (!lookups.isEmpty()) {
            port.lookUp(lookups);
        }
        if (!stores.isEmpty()) {
            port.store(
                    Commit.ofProgress(
                            stores.stream().map(store -> get(store.partition())).toList()),
                    stores);
        }
        return next;
    }

    /** Returns whether a partition waits for the commit of its start. */
    public boolean hasUnstoredStart() {
        return partitions.values().stream().anyMatch(PartitionPosition::hasUnstoredStart);
    }

    // ---- commits

    /** Notes that all returned records have been processed. */
    public void finishAll() {
        partitions.values().forEach(PartitionPosition::finishAll);
    }

    /** Returns a commit of the finished records that the group may not have yet. */
    public Commit commitProgress() {
        return Commit.ofProgress(partitions.values());
    }

    /** Finishes all returned records, and returns a commit of every known position. */
    public Commit commitAll() {
        finishAll();
        Map<PartitionPosition, Position> all = new LinkedHashMap<>();
        for (PartitionPosition partition : partitions.values()) {
            Position position = partition.committable();
            if (position != null) {
                all.put(partition, position);
            }
        }
        return new Commit(all, Map.of());
    }

    /** Returns a commit of offsets that the application has chosen, which finishes the records before them. */
    public Commit commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        Map<PartitionPosition, Position> assigned = new LinkedHashMap<>();
        Map<TopicPartition, Position> others = new LinkedHashMap<>();
        offsets.forEach((name, offset) -> {
            PartitionPosition partition = partitions.get(name);
            if (partition == null) {
                others.put(name, new Position(ByteString.EMPTY, offset.offset(), offset.leaderEpoch()));
            } else {
                assigned.put(partition, partition.finishBefore(offset.offset(), offset.leaderEpoch()));
            }
        });
        return new Commit(assigned, others);
    }

    /** Returns every partition to the group's offset, after a transaction has been aborted. */
    public void rewind() {
        partitions.values().forEach(PartitionPosition::rewind);
    }
}
