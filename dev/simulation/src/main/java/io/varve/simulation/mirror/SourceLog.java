// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.mirror;

import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.Batch.Item;
import io.varve.simulation.mirror.Batch.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One partition of the model source: the log that it serves now, and every batch that it has ever committed. */
public final class SourceLog {
    private static final long NEVER = Long.MAX_VALUE;

    /** A batch that was committed, and what has become of it. */
    static final class Entry {
        final Batch original;

        /** The number of truncations before it was written. */
        final int generation;

        /** What compaction has left of it. */
        Batch current;

        /** The marker that ended its transaction; null while it is open, and for other batches. */
        @Nullable
        Entry marker;

        /** The first generation without it. */
        int cutInGeneration = Integer.MAX_VALUE;

        /** When compaction first found it to be a tombstone, or a marker without records. */
        long obsoleteSinceNanos = NEVER;

        Entry(Batch batch, int generation) {
            this.original = batch;
            this.current = batch;
            this.generation = generation;
        }

        boolean isCut() {
            return cutInGeneration != Integer.MAX_VALUE;
        }

        boolean isOpen() {
            return original.kind() == Kind.TRANSACTIONAL && marker == null;
        }

        boolean isAborted() {
            return marker != null && marker.original.kind() == Kind.ABORT;
        }
    }

    private final NavigableMap<Long, Entry> log = new TreeMap<>(); // by base offset
    private final Map<Long, List<Entry>> history = new HashMap<>(); // by base offset
    private final List<Entry> open = new ArrayList<>();
    private final NavigableMap<Long, String> expiredTombstones = new TreeMap<>(); // keys by offset
    private long startOffset;
    private long endOffset;
    private int generation;
    private long lowestCut = NEVER;
    private long lostEndOffset;
    private boolean hasRemoved;
    private int leader;
    private int leaderEpoch;
    private long staleHighWatermark = NEVER;

    SourceLog(long startOffset, int leader) {
        this.startOffset = startOffset;
        this.endOffset = startOffset;
        this.leader = leader;
    }

    // ---- what a client sees

    public long startOffset() {
        return startOffset;
    }

    /** Returns the end of the committed records. */
    public long endOffset() {
        return endOffset;
    }

    /** Returns the high watermark that the leader reports, which is too low for a moment after an election. */
    public long highWatermark() {
        return Math.max(startOffset, Math.min(endOffset, staleHighWatermark));
    }

    /** Whether the leader is so new that it refuses ListOffsets (KIP-207). */
    public boolean isCatchingUp() {
        return highWatermark() < endOffset;
    }

    public long lastStableOffset() {
        long firstOpen = open.isEmpty() ? NEVER : open.get(0).original.baseOffset();
        if (isCatchingUp()) { // As in Kafka, a transaction is undecided until its marker is below the high watermark.
            for (Entry entry : log.values()) {
                if (entry.marker != null && entry.marker.original.endOffset() > highWatermark()) {
                    firstOpen = Math.min(firstOpen, entry.original.baseOffset());
                }
            }
        }
        return Math.max(startOffset, Math.min(highWatermark(), firstOpen));
    }

    public int leader() {
        return leader;
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns the batches from the one that spans or follows this offset, in at most so many bytes, but at least one. */
    public List<Batch> read(long offset, int maxBytes) {
        List<Batch> batches = new ArrayList<>();
        int bytes = 0;
        for (Entry entry : from(offset)) {
            bytes += entry.current.bytes().remaining();
            if (entry.current.endOffset() > highWatermark() || (bytes > maxBytes && !batches.isEmpty())) {
                break;
            }
            batches.add(entry.current);
        }
        return batches;
    }

    // ---- what the checks see

    /** Returns the entries of the log that end above this offset. */
    Collection<Entry> from(long offset) {
        Map.Entry<Long, Entry> floor = log.floorEntry(offset);
        boolean spans = floor != null && floor.getValue().current.endOffset() > offset;
        return log.tailMap(floor != null && spans ? floor.getKey() : offset, true)
                .values();
    }

    /** Returns the record that a consumer gets at this offset now, or null. */
    @Nullable
    Item itemAt(long offset) {
        Map.Entry<Long, Entry> floor = log.floorEntry(offset);
        return floor == null || offset < startOffset
                ? null
                : floor.getValue().current.itemAt(offset);
    }

    /** Returns the newest committed batch that had this batch's place, kind and records, or null. */
    @Nullable
    Entry originOf(Batch copy) {
        Entry found = null;
        for (Entry entry : history.getOrDefault(copy.baseOffset(), List.of())) {
            Batch original = entry.original;
            boolean hasRecords = copy.kind().isMarker()
                    ? (copy.producerId() & Integer.MAX_VALUE) == (original.producerId() & Integer.MAX_VALUE)
                            && original.items().equals(copy.items())
                    : original.items().containsAll(copy.items());
            if (original.kind() == copy.kind() && original.endOffset() == copy.endOffset() && hasRecords) {
                found = entry;
            }
        }
        return found;
    }

    /** Whether a truncation may have removed an earlier record at this offset. */
    boolean wasLost(long offset) {
        return offset >= lowestCut && offset < lostEndOffset;
    }

    /** Returns the end of the offsets that truncations have removed, or 0. */
    long lostEndOffset() {
        return lostEndOffset;
    }

    boolean wasTruncated() {
        return lowestCut != NEVER;
    }

    /** Returns the keys of the tombstones that compaction removed although no later record had replaced them, by offset. */
    NavigableMap<Long, String> expiredTombstones() {
        return expiredTombstones;
    }

    /** Whether compaction has removed any record. */
    boolean hasRemoved() {
        return hasRemoved;
    }

    /** Returns the first offset of each open transaction, by producer id. */
    SortedMap<Long, Long> openTransactions() {
        SortedMap<Long, Long> first = new TreeMap<>();
        open.forEach(entry -> first.putIfAbsent(entry.original.producerId(), entry.original.baseOffset()));
        return first;
    }

    // ---- changes

    Entry append(ByteBuffer bytes) {
        Entry entry = new Entry(Batch.of(bytes, endOffset, leaderEpoch), generation);
        Batch batch = entry.original;
        log.put(endOffset, entry);
        history.computeIfAbsent(endOffset, offset -> new ArrayList<>()).add(entry);
        endOffset = batch.endOffset();
        if (batch.kind() == Kind.TRANSACTIONAL) {
            open.add(entry);
        } else if (batch.kind().isMarker()) {
            open.stream()
                    .filter(data -> data.original.producerId() == batch.producerId())
                    .forEach(data -> data.marker = entry);
            open.removeIf(data -> !data.isOpen());
        }
        return entry;
    }

    /** The new leader reports this high watermark until {@link #leaderCaughtUp}. */
    void elect(int broker, long reportedHighWatermark) {
        leader = broker;
        leaderEpoch++;
        staleHighWatermark = reportedHighWatermark;
    }

    void leaderCaughtUp() {
        staleHighWatermark = NEVER;
    }

    /** Returns the base offset of the batch that is so many from the end, but not below the log start. */
    long offsetBefore(int batches) {
        return log.descendingKeySet().stream()
                .limit(batches)
                .filter(base -> base >= startOffset)
                .min(Long::compare)
                .orElse(endOffset);
    }

    /** An unclean election loses the batches from this offset on. */
    void truncate(long offset) {
        generation++;
        lowestCut = Math.min(lowestCut, offset);
        lostEndOffset = Math.max(lostEndOffset, endOffset);
        log.tailMap(offset, true).values().forEach(entry -> entry.cutInGeneration = generation);
        log.tailMap(offset, true).clear();
        endOffset = offset;
        open.clear();
        for (Entry entry : log.values()) {
            if (entry.marker != null && entry.marker.isCut()) {
                entry.marker = null;
            }
            if (entry.isOpen()) {
                open.add(entry);
            }
        }
    }

    /** The offset may lie within a batch, which then stays whole. */
    void trim(long offset) {
        startOffset = Math.max(startOffset, offset);
        log.values().removeIf(entry -> entry.current.endOffset() <= startOffset);
    }

    /**
     * Compacts the log below an offset as Kafka does. It removes aborted and superseded records. Tombstones, and markers without records, stay
     * for the delete retention. The last batch stays even if it is empty, and so do others by chance, as those with a producer's last sequence do.
     */
    void compact(long belowOffset, long nowNanos, long deleteRetentionNanos, SimRandom random) {
        long below = Math.min(belowOffset, lastStableOffset());
        List<Entry> clean = log.values().stream()
                .filter(entry -> entry.current.endOffset() <= below)
                .toList();
        Map<String, Long> newest = new HashMap<>();
        clean.stream()
                .filter(entry -> entry.current.kind().isData() && !entry.isAborted())
                .forEach(entry -> entry.current.items().forEach(item -> newest.put(item.key(), item.offset())));
        Set<Entry> neededMarkers = new HashSet<>();
        for (Entry entry : clean) {
            Batch before = entry.current;
            if (!before.kind().isMarker() || !neededMarkers.contains(entry)) {
                entry.obsoleteSinceNanos = Math.min(entry.obsoleteSinceNanos, nowNanos);
            }
            boolean hasExpired =
                    entry.obsoleteSinceNanos < nowNanos && nowNanos - entry.obsoleteSinceNanos > deleteRetentionNanos;
            List<Item> kept = before.items().stream()
                    .filter(item -> before.kind().isMarker()
                            ? !hasExpired
                            : !entry.isAborted()
                                    && Objects.equals(newest.get(item.key()), item.offset())
                                    && (item.value() != null || !hasExpired))
                    .toList();
            before.items().stream()
                    .filter(item ->
                            hasExpired && item.value() == null && Objects.equals(newest.get(item.key()), item.offset()))
                    .forEach(item -> expiredTombstones.put(item.offset(), item.key()));
            hasRemoved |= kept.size() < before.items().size() || kept.isEmpty();
            if (kept.isEmpty() && entry != clean.get(clean.size() - 1) && random.nextInt(5) > 0) {
                log.remove(before.baseOffset());
            } else {
                entry.current = before.retaining(kept);
                if (entry.marker != null) {
                    neededMarkers.add(entry.marker);
                }
            }
        }
    }
}
