// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.checkpoint;

import io.varve.queue.state.QueueProgress;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * What one cluster stores for a consumer group or a queue. A group that does not exist has no offsets and no problem. <i>Immutable.</i>
 *
 * @param offsets the committed offsets of a consumer group, or the start offsets of a queue
 * @param configs the effective configs of a queue; empty for a consumer group
 * @param problem why the group could not be read, as a sentence; empty if it was read
 */
public record GroupOffsets(
        String group,
        boolean isQueue,
        boolean hasMembers,
        SortedMap<NamedPartition, Offset> offsets,
        SortedMap<String, String> configs,
        String problem) {
    /** Stands for a missing offset. */
    public static final long NONE = -1;

    /** The most progress that one checkpoint keeps for all queues together (Q24). */
    public static final long PROGRESS_BYTES_MAX = 16 << 20;

    /**
     * @param isLogStart whether the offset also stands for all lower ones, because a queue cannot start before the log does
     * @param progress what a queue has done above the offset
     */
    public record Offset(long offset, String metadata, boolean isLogStart, QueueProgress progress) {
        public Offset(long offset, String metadata, boolean isLogStart) {
            this(offset, metadata, isLogStart, QueueProgress.NONE);
        }

        public Offset(long offset, String metadata) {
            this(offset, metadata, false);
        }
    }

    public static GroupOffsets ofConsumers(
            String group, boolean hasMembers, SortedMap<NamedPartition, Offset> offsets) {
        return new GroupOffsets(group, false, hasMembers, offsets, Collections.emptySortedMap(), "");
    }

    public static GroupOffsets unreadable(String group, boolean isQueue, String problem) {
        return new GroupOffsets(
                group, isQueue, false, Collections.emptySortedMap(), Collections.emptySortedMap(), problem);
    }

    /** Returns whether there is nothing to copy. */
    public boolean isEmpty() {
        return offsets.isEmpty() && configs.isEmpty();
    }

    public long progressBytes() {
        return offsets.values().stream()
                .mapToLong(one -> one.progress().bytes().size())
                .sum();
    }

    /** Returns the same group with as much of its progress as fits into this size. */
    public GroupOffsets within(long maxBytes) {
        SortedMap<NamedPartition, Offset> kept = new TreeMap<>(offsets);
        long bytesLeft = maxBytes;
        for (var entry : kept.entrySet()) {
            Offset one = entry.getValue();
            QueueProgress progress = one.progress().within(bytesLeft);
            bytesLeft -= progress.bytes().size();
            entry.setValue(new Offset(one.offset(), one.metadata(), one.isLogStart(), progress));
        }
        return new GroupOffsets(group, isQueue, hasMembers, kept, configs, problem);
    }

    /** Returns the same group with only the offsets of these partitions. A queue that reads only other partitions also loses its configs. */
    public GroupOffsets only(Predicate<NamedPartition> partitions) {
        SortedMap<NamedPartition, Offset> kept = new TreeMap<>(offsets);
        kept.keySet().removeIf(partitions.negate());
        boolean readsOthers = kept.isEmpty() && !offsets.isEmpty();
        return new GroupOffsets(
                group, isQueue, hasMembers, kept, readsOthers ? Collections.emptySortedMap() : configs, problem);
    }
}
