// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.record.BatchHeader;
import io.varve.simulation.mirror.Batch;
import io.varve.simulation.mirror.Batch.Kind;
import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What one partition has committed, and how much of that it may delete. */
final class TierLog {
    final LogId id;

    /** The newest committed image of its topic, also after a deletion. */
    TopicImage topic;

    History history = new History();

    /** The end of {@link #history} by the true time of each commit. */
    final NavigableMap<Long, Long> endsByMillis = new TreeMap<>();

    /** The base offsets of transactional batches whose marker an unclean election may have lost, so that a second marker can contradict it. */
    final Set<Long> uncertain = new HashSet<>();

    /** The highest log start that was committed, or that a leader has chosen without the store. */
    long startOffset;

    /** The highest remote end of a prefix that was given up. */
    long givenUpOffset;

    /** The highest offset that an operator has asked to trim to. */
    long requestedTrim;

    /** The last acknowledged trim since the last unclean election, and its leader epoch. */
    long acknowledgedTrim;

    int trimEpoch;

    /** The bytes that leaders have appended but not committed, which count for their retention. */
    long uncommittedBytes;

    /** What had expired when the current hold began (O15, O18); negative without a hold. */
    long expiredBeforeHold = -1;

    /** Whether the operator has applied the remedy for a conflict (O4). */
    boolean hadRemedy;

    /** For each key of a lost or {@link #uncertain} batch, the offset of that loss. */
    private final Map<String, Long> uncertainKeys = new HashMap<>();

    /** The values of those batches. */
    final Set<String> uncertainValues = new HashSet<>();

    private final NavigableMap<Integer, History> abandoned = new TreeMap<>(); // by the epoch of the election
    private @Nullable History justAbandoned;

    /** Whether it has ever been something other than a mirror, which has no retention of its own (O20). */
    boolean hadRetention;

    /** By offset, the outcomes of uploaded batches whose markers a reset has lost. A mirror serves them while it copies those markers again (O20). */
    final Map<Long, Kind> uploadedOutcomes = new HashMap<>();

    /** The offset to which a link may have trimmed it (X12). */
    final LongSupplier sourceStart;

    TierLog(LogId id, TopicImage topic, LongSupplier sourceStart) {
        this.sourceStart = sourceStart;
        this.id = id;
        this.topic = topic;
    }

    PartitionImage partition() {
        return topic.partitions().get(id.partition());
    }

    /** Returns the offset that uploads must reach. Only a paused mirror or a lost marker (T14) may keep a transaction open. */
    long stableOffset() {
        return history.undecided().stream()
                .filter(batch -> topic.mode().pause().isPresent() || uncertain.contains(batch.baseOffset()))
                .mapToLong(Batch::baseOffset)
                .min()
                .orElse(history.endOffset());
    }

    /** Whether a transaction is open because an unclean election may have lost its marker. */
    boolean lacksMarker() {
        return history.undecided().stream().anyMatch(batch -> uncertain.contains(batch.baseOffset()));
    }

    boolean isCompacted() {
        return TopicConfigCatalog.isCompacted(topic);
    }

    /** An unclean election or the reset after it has given up the batches from this offset on. */
    void cutTo(long endOffset) {
        acknowledgedTrim = 0;
        if (endOffset < history.endOffset()) {
            history.between(endOffset, Long.MAX_VALUE)
                    .forEach(batch -> uncommittedBytes += batch.bytes().remaining());
            justAbandoned = history;
            history = history.prefix(endOffset);
            history.undecided().forEach(batch -> uncertain.add(batch.baseOffset()));
            Stream.concat(history.undecided().stream(), justAbandoned.between(endOffset, Long.MAX_VALUE).stream())
                    .filter(History::isData)
                    .flatMap(batch -> batch.items().stream())
                    .forEach(item -> {
                        uncertainKeys.put(item.key(), endOffset);
                        uncertainValues.add(item.value());
                    });
        }
    }

    /**
     * Returns a state of the backup without the keys that compaction may have removed because of records or markers
     * that were then lost. A key counts again once the backup has a later write of it.
     */
    Map<String, String> certain(Map<String, String> state, History of, long endOffset) {
        Map<String, String> certain = new TreeMap<>(state);
        uncertainKeys.forEach((key, offset) -> {
            if (!of.writes(key, offset, endOffset)) {
                certain.remove(key);
            }
        });
        return certain;
    }

    /** Attributes the last cut to the newest unclean election of {@link #topic}. */
    void noteElection() {
        if (justAbandoned != null) {
            abandoned.putIfAbsent(partition().lastUncleanEpoch(), justAbandoned);
            justAbandoned = null;
        }
    }

    /** Returns the end of the offsets that are committed, or were until a permitted loss. */
    long highestEndOffset() {
        return abandoned.values().stream().mapToLong(History::endOffset).reduce(history.endOffset(), Math::max);
    }

    /** Returns what the leader of this epoch regards as committed. */
    History historyOf(int leaderEpoch) {
        Map.Entry<Integer, History> earlier = abandoned.higherEntry(leaderEpoch);
        return earlier == null ? history : earlier.getValue();
    }

    /** Returns the highest offset to which an operator, or the source of a mirror, has asked to trim (O20). */
    long trimOffset() {
        requestedTrim = Math.max(requestedTrim, sourceStart.getAsLong());
        return requestedTrim;
    }

    /** Returns the offset below which trims and the total retention allow the deletion of these batches. */
    long expiredOffset(History of, long nowMillis) {
        long trimOffset = trimOffset();
        if (expiredBeforeHold >= 0 || isCompacted() || !hadRetention) {
            return Math.max(trimOffset, expiredBeforeHold);
        }
        return expiredFrom(
                Math.max(startOffset, trimOffset), of, nowMillis, stamp -> ClockBounds.withoutJump(stamp, nowMillis));
    }

    /**
     * Returns the first offset from this one on that the total retention keeps.
     *
     * @param timeOf maps a batch's timestamp to the time from which it ages
     */
    long expiredFrom(long offset, History of, long nowMillis, LongUnaryOperator timeOf) {
        long millis = TopicConfigCatalog.number(topic, TopicConfigCatalog.RETENTION_MS);
        long bytes = TopicConfigCatalog.number(topic, TopicConfigCatalog.RETENTION_BYTES);
        long expired = offset;
        List<Batch> left = of.between(expired, Long.MAX_VALUE);
        long leftBytes = uncommittedBytes
                + left.stream().mapToLong(batch -> batch.bytes().remaining()).sum();
        for (Batch batch : left) {
            long timestamp = timeOf.applyAsLong(BatchHeader.maxTimestamp(batch.bytes(), 0));
            boolean isOld = millis >= 0 && timestamp <= nowMillis - millis;
            if (!isOld && (bytes < 0 || leftBytes <= bytes)) {
                break;
            }
            leftBytes -= batch.bytes().remaining();
            expired = batch.endOffset();
        }
        return expired;
    }

    @Override
    public String toString() {
        return topic.name() + "-" + id.partition();
    }
}
