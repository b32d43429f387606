// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.record.BatchHeader;
import io.varve.storage.EpochEntry;
import io.varve.storage.directory.LogCopy.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One partition's batches from several copies, each batch once. The copy that got furthest decides the history, as in an unclean election. The
 * others fill its gaps with batches of the same offset and leader epoch (H2), unless a deleted key could return (H11). <i>Confined to one thread.</i>
 */
public final class MergedLog {
    private final LogCopy primary;
    private final long startOffset;

    /** For each copy, the offset below which it has the primary's history. */
    private final Map<LogCopy, Long> agreedEnds = new LinkedHashMap<>();

    private final List<Piece> pieces = new ArrayList<>();
    private final List<String> missing = new ArrayList<>();

    private record Piece(LogCopy copy, Run run, long from, long to) {}

    /**
     * @param copies at least one; of those that got equally far, the first is preferred
     * @param donors copies that may only fill gaps
     */
    public MergedLog(List<LogCopy> copies, List<LogCopy> donors) throws IOException {
        primary = copies.stream()
                .max(Comparator.comparingInt(MergedLog::lastEpoch)
                        .thenComparingLong(LogCopy::endOffset)
                        .thenComparing(copy -> copy.isLive)
                        .thenComparing(copy -> !copy.endsInDamage))
                .orElseThrow();
        startOffset = primary.checkpoint == null ? 0 : primary.checkpoint.logStartOffset();
        Map<Integer, Long> epochEnds = epochEnds();
        for (List<LogCopy> some : List.of(copies, donors)) {
            some.forEach(copy -> agreedEnds.put(copy, agreedEnd(copy, epochEnds)));
        }
        plan();
    }

    /** Of two replicas, the one with the later leader epoch has everything that was committed in the other. */
    private static int lastEpoch(LogCopy copy) {
        int epoch = EpochEntry.epochAt(copy.chain, copy.durableEndOffset() - 1);
        for (Run run : copy.runs.descendingMap().values()) {
            // A log that was set aside has no epoch chain, and one header may be wrong.
            if (copy.isLive
                    || run.batches() > 1
                    || run.equals(copy.runs.firstEntry().getValue())) {
                return Math.max(epoch, run.epoch());
            }
        }
        return epoch;
    }

    /** Returns the offset that each leader epoch is known to reach in the primary's history. */
    private Map<Integer, Long> epochEnds() {
        Map<Integer, Long> ends = new HashMap<>();
        primary.runs.values().forEach(run -> ends.merge(run.epoch(), run.endOffset(), Math::max));
        for (int i = 1; i < primary.chain.size(); i++) {
            ends.put(
                    primary.chain.get(i - 1).leaderEpoch(), primary.chain.get(i).startOffset());
        }
        ends.merge(lastEpoch(primary), primary.durableEndOffset(), Math::max);
        return ends;
    }

    /** Two logs that have the same epoch at an offset are equal up to it (I5). */
    private static long agreedEnd(LogCopy copy, Map<Integer, Long> epochEnds) {
        long agreed = 0;
        for (Run run : copy.runs.values()) {
            long end = epochEnds.getOrDefault(run.epoch(), 0L);
            agreed = run.baseOffset() < end ? Math.max(agreed, Math.min(run.endOffset(), end)) : agreed;
        }
        return agreed;
    }

    private void plan() throws IOException {
        long end = primary.endOffset();
        for (LogCopy copy : agreedEnds.keySet()) {
            end = Math.max(end, lastEpoch(copy) == lastEpoch(primary) ? copy.durableEndOffset() : 0);
        }
        long offset = takeCompactedPrefix();
        // Without a checkpoint, offsets before the first segment may have expired.
        long expected = primary.checkpoint == null ? Math.max(offset, primary.firstOffset) : offset;
        while (offset < end) {
            Piece piece = pieceAt(offset);
            if (piece == null) {
                offset = nextCandidate(offset);
            } else {
                noteMissing(expected, offset);
                pieces.add(piece);
                offset = piece.to;
                expected = offset;
            }
        }
        if (primary.endsInDamage && expected <= primary.endOffset()) {
            missing.add("offsets from " + expected + " on");
        } else {
            noteMissing(expected, end);
        }
    }

    private void noteMissing(long from, long to) {
        if (from < to) {
            missing.add("offsets " + from + " to " + (to - 1));
        }
    }

    /**
     * Where tombstones were removed, batches of two copies do not mix. If the primary has a gap there, takes that whole part from a copy that has
     * removed at least the same tombstones. Returns the offset at which the plan continues.
     */
    private long takeCompactedPrefix() {
        for (LogCopy copy : agreedEnds.keySet()) {
            long horizon = copy.tombstoneHorizon;
            if (horizon >= primary.tombstoneHorizon
                    && horizon <= agreedEnds.getOrDefault(copy, 0L)
                    && prefix(primary, horizon) == null) {
                List<Piece> prefix = prefix(copy, horizon);
                if (prefix != null) {
                    pieces.addAll(prefix);
                    return prefix.get(prefix.size() - 1).to;
                }
            }
        }
        return startOffset;
    }

    /** Returns the copy's batches from the start to at least {@code endOffset}, or null if it lacks one. */
    private @Nullable List<Piece> prefix(LogCopy copy, long endOffset) {
        List<Piece> prefix = new ArrayList<>();
        for (long offset = startOffset; offset < endOffset; ) {
            Run run = copy.runAt(offset);
            if (run == null) {
                return null;
            }
            prefix.add(new Piece(copy, run, offset, Math.min(run.endOffset(), endOffset)));
            offset = run.endOffset();
        }
        return prefix;
    }

    private @Nullable Piece pieceAt(long offset) throws IOException {
        Run own = primary.runAt(offset);
        if (own != null) {
            return new Piece(primary, own, offset, own.endOffset());
        }
        Long resumes = primary.runs.higherKey(offset);
        for (Map.Entry<LogCopy, Long> donor : agreedEnds.entrySet()) {
            LogCopy copy = donor.getKey();
            Run run = copy.runAt(offset);
            if (run == null || offset >= donor.getValue()) {
                continue;
            }
            long to = Math.min(Math.min(run.endOffset(), donor.getValue()), resumes == null ? Long.MAX_VALUE : resumes);
            if (offset < Math.max(primary.tombstoneHorizon, copy.tombstoneHorizon)) {
                to = identicalEnd(copy, run, offset);
            }
            if (to > offset) {
                return new Piece(copy, run, offset, to);
            }
        }
        return null;
    }

    /** Returns the end of the copy's batch at this offset if it has the CRC of the primary's damaged one, and otherwise the offset. */
    private long identicalEnd(LogCopy copy, Run run, long offset) throws IOException {
        Integer crc = primary.damagedCrcs.get(offset);
        long[] end = {offset};
        if (crc != null) {
            copy.read(run, offset, offset + 1, batch -> {
                if (BatchHeader.crc(batch, 0) == crc && BatchHeader.baseOffset(batch, 0) == offset) {
                    end[0] = BatchHeader.nextOffset(batch, 0);
                }
            });
        }
        return end[0];
    }

    /** Returns the next offset at which some copy may have an acceptable batch. */
    private long nextCandidate(long offset) {
        long next = Long.MAX_VALUE;
        for (LogCopy copy : agreedEnds.keySet()) {
            Long run = copy.runs.higherKey(offset);
            next = Math.min(next, run == null ? next : run);
            next = Math.min(next, copy.tombstoneHorizon > offset ? copy.tombstoneHorizon : next);
        }
        return next;
    }

    /** Returns the offset below which records were deleted. The first batch may still contain such records. */
    public long logStartOffset() {
        return startOffset;
    }

    /** Returns the directory of the copy that got furthest. */
    public Path folder() {
        return primary.folder;
    }

    /** Returns the offsets of which no copy has an acceptable batch, such as {@code offsets 10 to 19}. */
    public List<String> missing() {
        return missing;
    }

    /** Returns whether compaction has removed tombstones from a copy, which restricts the batches that can fill a gap. */
    public boolean isCompacted() {
        return agreedEnds.keySet().stream().anyMatch(copy -> copy.tombstoneHorizon > startOffset);
    }

    /** Visits the batches in offset order. */
    public void read(LogCopy.Visitor visitor) throws IOException {
        for (Piece piece : pieces) {
            piece.copy.read(piece.run, piece.from, piece.to, visitor);
        }
    }
}
