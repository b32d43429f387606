// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.checkpoint;

import io.varve.broker.checkpoint.GroupOffsets.Offset;
import io.varve.broker.checkpoint.OffsetCopy.Change;
import io.varve.queue.state.QueueProgress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Turns the offsets of a source into the writes of successive checkpoints. For each checkpoint, the caller reads a group's local offsets, then those
 * of the source, and then the source's end offsets. It carries out the {@link #plan} only when every local last stable offset has reached those
 * ends (X16), and reports that with {@link #done}. <i>Not thread-safe.</i>
 */
public final class OffsetCheckpoint {
    /** A partition of the checkpoint: its local topic, and the offset at which it ended on the source. */
    public record End(UUID topicId, long offset) {}

    /**
     * @param source the source's offsets in the partitions of the checkpoint
     * @param copy what to write; null if nothing
     * @param skipped why the group will differ from the source's even after that write; empty if it will not
     * @param isUnreadable whether it is skipped because a cluster did not return it, and not because it is in use here
     * @param isRefresh whether the write includes the unchanged offsets
     * @param copied the local offsets that follow the source's after the write
     * @param progressHashes the hashes of the progress that a queue then has
     */
    public record Plan(
            GroupOffsets source,
            @Nullable OffsetCopy copy,
            String skipped,
            boolean isUnreadable,
            boolean isRefresh,
            SortedMap<NamedPartition, Long> copied,
            Map<NamedPartition, Integer> progressHashes) {}

    /** What the completed checkpoints have left in this cluster for one group. */
    private static final class Seen {
        final SortedMap<NamedPartition, Long> copied = new TreeMap<>();
        final Map<NamedPartition, Integer> progressHashes = new TreeMap<>();
        long refreshDueMillis = Long.MIN_VALUE;
    }

    private final long refreshMillis;
    private final SortedMap<String, Seen> seen = new TreeMap<>();

    /** @param refreshMillis how often unchanged offsets are rewritten, so that they do not expire */
    public OffsetCheckpoint(long refreshMillis) {
        this.refreshMillis = refreshMillis;
    }

    /** Compares one group. Offsets of partitions that are not among the ends are left alone. */
    public Plan plan(GroupOffsets local, GroupOffsets all, Map<NamedPartition, End> ends, long nowMillis) {
        GroupOffsets source = all.only(ends::containsKey);
        String skipped = obstacle(local, source);
        if (!skipped.isEmpty() || source.isEmpty()) {
            boolean isUnreadable = !skipped.isEmpty()
                    && !(source.problem().isEmpty() && local.problem().isEmpty());
            return new Plan(source, null, skipped, isUnreadable, false, new TreeMap<>(), Map.of());
        }
        Seen before = seen.getOrDefault(source.group(), new Seen());
        // The state of a queue does not expire.
        boolean isRefresh = !source.isQueue() && nowMillis >= before.refreshDueMillis;
        List<Change> changes = new ArrayList<>();
        SortedMap<NamedPartition, Long> copied = new TreeMap<>();
        Map<NamedPartition, Integer> hashes = new TreeMap<>();
        for (var entry : source.offsets().entrySet()) {
            NamedPartition partition = entry.getKey();
            Offset there = entry.getValue();
            Offset here = local.offsets().getOrDefault(partition, new Offset(GroupOffsets.NONE, ""));
            End end = Objects.requireNonNull(ends.get(partition));
            long target = Math.min(there.offset(), end.offset()); // X16
            if (target < here.offset() && (here.isLogStart() || there.offset() >= here.offset())) {
                // The group has not moved back; only the log's start or the reported end differs.
                target = here.offset();
            }
            // X17: only an offset that a checkpoint has left here may move back. Any other is a local consumer's.
            if (target < here.offset() && !Objects.equals(before.copied.get(partition), here.offset())) {
                skipped = "its offset in " + partition + " is " + here.offset() + " here, but only " + there.offset()
                        + " on the source";
                continue;
            }
            if (!Objects.equals(
                            before.progressHashes.get(partition),
                            here.progress().hashCode())
                    && here.progress().isAheadOf(there.progress(), there.offset())) { // X17
                skipped = "it has finished records of " + partition + " here that are unfinished on the source";
                continue;
            }
            if (there.progress().isPartial()) {
                skipped = "only a part of its state in " + partition
                        + " could be read, so finished records may be delivered again";
            }
            QueueProgress progress = there.progress().upTo(end.offset()); // X16
            if (!progress.isEmpty()) {
                target = progress.startOr(target); // Below the log start, Q16 applies as on the source.
                hashes.put(partition, progress.hashCode());
            }
            copied.put(partition, target);
            if (isRefresh
                    || target != here.offset()
                    || !progress.equals(here.progress())
                    || !there.metadata().equals(here.metadata())) {
                changes.add(new Change(
                        partition, end.topicId(), here.offset(), target, there.metadata(), here.progress(), progress));
            }
        }
        SortedMap<String, String> configs = new TreeMap<>(source.configs()); // X18
        configs.entrySet()
                .removeIf(config -> config.getValue().equals(local.configs().get(config.getKey())));
        OffsetCopy copy = changes.isEmpty() && configs.isEmpty()
                ? null
                : new OffsetCopy(source.group(), source.isQueue(), changes, configs);
        return new Plan(source, copy, skipped, false, isRefresh, copied, hashes);
    }

    private static String obstacle(GroupOffsets local, GroupOffsets source) {
        if (!source.problem().isEmpty()) {
            return "it cannot be read on the source: " + source.problem();
        }
        if (source.isEmpty()) {
            return "";
        }
        if (!local.problem().isEmpty()) {
            return "it cannot be read in this cluster: " + local.problem();
        }
        return local.hasMembers() ? "it has members in this cluster" : ""; // X17
    }

    /** Reports that a plan was carried out. */
    public void done(Plan plan, long nowMillis) {
        if (plan.copied().isEmpty()) {
            return;
        }
        Seen group = seen.computeIfAbsent(plan.source().group(), name -> new Seen());
        group.copied.putAll(plan.copied());
        group.progressHashes.keySet().removeAll(plan.copied().keySet());
        group.progressHashes.putAll(plan.progressHashes());
        if (plan.isRefresh()) {
            group.refreshDueMillis = nowMillis + refreshMillis;
        }
    }

    /** Forgets all groups and topics but these. */
    public void retain(Collection<String> groups, Collection<String> topics) {
        seen.keySet().retainAll(groups);
        seen.values().forEach(group -> group.copied.keySet().removeIf(one -> !topics.contains(one.topic())));
        seen.values().forEach(group -> group.progressHashes.keySet().retainAll(group.copied.keySet()));
    }
}
