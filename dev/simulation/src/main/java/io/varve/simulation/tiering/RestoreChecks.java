// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.group.machine.GroupRecord;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.CheckpointedOffset;
import io.varve.simulation.engine.FaultPlan;
import io.varve.storage.LogId;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;

/** Checks checkpoints and finished restores (I55). */
public final class RestoreChecks {
    /** How long a committed offset may take to become visible on its coordinator, without faults. */
    private static final long VISIBLE_MILLIS = 500;

    private final TierChecks checks;
    private final boolean hasFaults;
    private final Map<LogId, Backup> sources = new HashMap<>(); // by the restored partition
    private final Map<LogId, NavigableMap<Long, Long>> offsets = new HashMap<>(); // of the one group, by true time
    private final Map<String, Set<UUID>> idsByName = new HashMap<>();
    private final Map<Long, Long> writtenMillis = new HashMap<>(); // the true time of the last write, by round
    private final Set<UUID> released = new HashSet<>();
    private boolean areOffsetsLost;

    RestoreChecks(TierChecks checks, FaultPlan plan) {
        this.checks = checks;
        this.hasFaults = !plan.faults().isEmpty();
    }

    /** The operator is about to end the retention hold of a restored topic. */
    public void release(TopicImage topic) {
        released.add(topic.id());
    }

    boolean isReleased(TopicImage topic) {
        return released.contains(topic.id());
    }

    void topicSeen(TopicImage topic) {
        idsByName.computeIfAbsent(topic.name(), name -> new HashSet<>()).add(topic.id());
    }

    void offsetCommitted(GroupRecord.Position position) {
        GroupRecord.Stored stored = position.stored();
        if (stored != null) {
            offsetsOf(new LogId(stored.topicId(), position.partition())).put(checks.trueMillis(), stored.offset());
        }
    }

    void offsetsLost() {
        areOffsetsLost = true;
    }

    private NavigableMap<Long, Long> offsetsOf(LogId id) {
        return offsets.computeIfAbsent(id, absent -> new TreeMap<>());
    }

    private static long at(NavigableMap<Long, Long> byMillis, long millis) {
        Map.Entry<Long, Long> last = byMillis.lowerEntry(millis);
        return last == null ? 0 : last.getValue();
    }

    /** Copies the prefix of a topic as it is now, as if it belonged to another cluster with the same cluster id that has just been lost. */
    public void duplicate(TopicImage topic, RemotePrefix copy) {
        checks.bucketChecks.duplicate(
                topic.remotePrefix(), copy, topic.partitions().size());
    }

    /** Whether a prefix has a checkpoint of its topic, and its purge has not begun. */
    public boolean isRestorable(RemotePrefix prefix) {
        return !checks.bucketChecks.isPurging(prefix)
                && checkpoints(prefix).values().stream().anyMatch(checkpoint -> !checkpoint.getRemoved());
    }

    // ---- checkpoints

    private static Checkpoint decode(String key, byte[] bytes) {
        return Formats.decode(Formats.Type.CHECKPOINT, Checkpoint.parser(), key, ByteBuffer.wrap(bytes));
    }

    private Map<String, Checkpoint> checkpoints(RemotePrefix prefix) {
        Map<String, Checkpoint> all = new TreeMap<>();
        checks.bucket
                .under(Keys.checkpoints(Keys.topic(prefix)))
                .forEach((key, content) -> all.put(key, decode(key, content.bytes())));
        return all;
    }

    /** O17: the high watermarks are read last. A node with stale metadata can read those of another topic with the same name. */
    void checkpointing(RemotePrefix prefix, String key, byte[] bytes) {
        Checkpoint checkpoint = decode(key, bytes);
        writtenMillis.put(checkpoint.getTimeMs(), checks.trueMillis());
        if (checkpoint.getHighWatermarksCount() == 0
                || idsByName.getOrDefault(checkpoint.getTopic(), Set.of()).size() > 1) {
            return;
        }
        checks.count("complete checkpoints");
        for (int partition = 0; partition < checkpoint.getPartitions(); partition++) {
            TierLog log = checks.log(new LogId(prefix.topicId(), partition));
            long highWatermark = checkpoint.getHighWatermarks(partition);
            int number = partition;
            long needed = checkpoint.getGroupsList().stream()
                    .flatMap(group -> group.getOffsetsList().stream())
                    .filter(offset -> offset.getPartition() == number)
                    .mapToLong(CheckpointedOffset::getOffset)
                    .max()
                    .orElse(0);
            if (highWatermark < needed && !hasFaults) {
                checks.fail(
                        "I55",
                        log,
                        "has the high watermark " + highWatermark + " in " + key + ", below the group's offset "
                                + needed);
            } else if (highWatermark < 0) {
                checks.fail("I55", log, "has no high watermark in " + key + ", which counts as complete");
            }
        }
    }

    /** O17: a topic that has a restore point keeps one. */
    void deletingCheckpoint(RemotePrefix prefix, String key) {
        List<String> reached = checkpoints(prefix).entrySet().stream()
                .filter(checkpoint -> isReached(prefix, checkpoint.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        if (reached.equals(List.of(key))) {
            checks.fail("I55", key + " is deleted, although it is the topic's only restore point");
        }
    }

    private boolean isReached(RemotePrefix prefix, Checkpoint checkpoint) {
        return checkpoint.getHighWatermarksCount() > 0
                && IntStream.range(0, checkpoint.getPartitions()).allMatch(partition -> {
                    Backup backup = checks.bucketChecks.backup(prefix, partition);
                    return checkpoint.getHighWatermarks(partition) <= (backup == null ? 0 : backup.endOffset());
                });
    }

    // ---- restores

    /** A restore writes the first manifest of this partition. */
    void copied(TierLog log, Backup source) {
        sources.put(log.id, source);
        log.requestedTrim = source.startOffset();
        log.uncertain.addAll(source.log().uncertain);
    }

    /** The restored partition is about to become writable. */
    void finished(TierLog log) {
        checks.count(log.isCompacted() ? "compacted partitions restored" : "partitions restored");
        Backup source = sources.get(log.id);
        String key = Keys.topic(new RemotePrefix(log.id.topicId(), 0)) + BucketChecks.RESTORE;
        long pointMillis = decode(
                        key, Objects.requireNonNull(checks.bucket.find(key)).bytes())
                .getTimeMs();
        if (source == null || (log.isCompacted() && log.history.endOffset() < log.highestEndOffset())) {
            return;
        }
        long needed = hasFaults ? 0 : at(source.log().endsByMillis, pointMillis);
        long start = source.startOffset();
        if (log.highestEndOffset() < Math.max(source.endOffset(), needed)) {
            checks.fail(
                    "I55",
                    log,
                    "is restored up to offset " + log.history.endOffset() + ", but its backup ends at "
                            + source.endOffset() + " and its restore point at " + needed);
        } else if (log.isCompacted()) {
            Map<String, String> restored = log.history.state(start, Long.MAX_VALUE);
            Map<String, String> original = source.history().state(start, source.endOffset());
            if (!checks.haveSameKeys(source.log(), source, restored, original)) {
                checks.fail("I55", log, "is restored with the keys " + restored + " instead of " + original);
            }
        }
        log.history.undecided().stream()
                .filter(batch -> batch.endOffset() > start && !batch.items().isEmpty())
                .findFirst()
                .ifPresent(batch -> checks.fail("I55", log, "is restored without a marker for " + batch));
        checkOffset(log, source, pointMillis);
    }

    /** O18: the group may repeat records, but skips none. */
    private void checkOffset(TierLog log, Backup source, long pointMillis) {
        NavigableMap<Long, Long> original = offsetsOf(source.log().id);
        long restored = at(offsetsOf(log.id), Long.MAX_VALUE);
        long highest = original.headMap(writtenMillis.getOrDefault(pointMillis, Long.MAX_VALUE), true).values().stream()
                .reduce(0L, Math::max);
        if (!hasFaults && pointMillis > 0) {
            long lowest = at(original, pointMillis - VISIBLE_MILLIS);
            if (restored < lowest && !areOffsetsLost) {
                checks.fail(
                        "I55",
                        log,
                        "is restored with the group at offset " + restored + ", but it was at " + lowest
                                + " at the restore point");
            }
        }
        if (restored > Math.max(source.startOffset(), Math.min(highest, log.highestEndOffset()))) {
            checks.fail(
                    "I55",
                    log,
                    "is restored up to offset " + log.history.endOffset() + " with the group at " + restored
                            + ", but the group had committed only " + highest);
        }
    }
}
