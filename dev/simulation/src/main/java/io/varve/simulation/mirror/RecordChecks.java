// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.mirror;

import io.varve.record.BatchHeader;
import io.varve.simulation.mirror.Batch.Item;
import io.varve.simulation.mirror.Batch.Kind;
import io.varve.simulation.mirror.SourceLog.Entry;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** Compares the records of a mirror with those of its source (I57, I58). Each method returns what is wrong, if anything is. */
final class RecordChecks {
    private RecordChecks() {}

    /** I57: the batch is one that the source committed, or a filler or an abort marker where X9 and X12 allow one. */
    static Optional<String> ofCopy(Batch copy, LocalLog local, SourceLog source) {
        if (!copy.items().isEmpty()) {
            Entry origin = source.originOf(copy);
            if (origin == null && !(copy.kind() == Kind.ABORT && copy.baseOffset() < source.startOffset())) {
                return Optional.of("has " + copy + ", which the source never committed: " + copy.items());
            }
            if (origin != null && BatchHeader.codec(origin.original.bytes(), 0) != BatchHeader.codec(copy.bytes(), 0)) {
                return Optional.of("has " + copy + " with another codec than the source");
            }
        }
        if (copy.endOffset() > source.endOffset() && !source.wasLost(copy.endOffset() - 1)) {
            return Optional.of("has " + copy + ", but the source ends at offset " + source.endOffset());
        }
        for (Entry entry : source.from(copy.baseOffset())) {
            for (Item item : entry.current.items()) {
                // The source can only have lost records since the fetch, unless it was truncated and written again.
                boolean isOwed = item.offset() >= Math.max(copy.baseOffset(), source.startOffset())
                        && item.offset() < copy.endOffset()
                        && !source.wasLost(item.offset());
                if (isOwed && copy.itemAt(item.offset()) == null) {
                    return Optional.of("has " + copy + ", which lacks the source's " + item);
                }
            }
        }
        return Optional.empty();
    }

    /** I57: no batch that the source wrote after a truncation follows a last batch in which X11 would have found a difference. */
    static Optional<String> ofSuccessor(Batch copy, LocalLog local, SourceLog source) {
        Batch last = local.lastNonEmpty();
        Entry origin = copy.items().isEmpty() ? null : source.originOf(copy);
        if (last == null || origin == null || origin.isCut()) {
            return Optional.empty();
        }
        Entry before = source.originOf(last);
        if (before == null
                && local.isSealed
                && local.endOffset() > source.startOffset()
                && !last.kind().isMarker()) { // X23
            return Optional.of("has copied " + copy + " although the source never had its last batch, " + last);
        }
        return before != null && before.cutInGeneration > origin.generation
                ? Optional.empty()
                : difference(last, source).map(text -> "has copied " + copy + " although " + text);
    }

    /** Returns a record of this batch that the source now serves differently. */
    static Optional<String> difference(Batch last, SourceLog source) {
        for (Item item : last.items()) {
            Item there = source.itemAt(item.offset());
            // A marker is re-encoded, so only its kind counts.
            if (there != null
                    && !(last.kind().isMarker() ? Objects.equals(item.value(), there.value()) : item.equals(there))) {
                return Optional.of("its last batch has " + item + " and the source has " + there);
            }
        }
        return Optional.empty();
    }

    /** Returns the offset from which I58 holds, which is above every truncation of the source and accepted loss. */
    static long exactFrom(LocalLog local, SourceLog source) {
        long accepted = local.mode.acceptLoss() ? source.endOffset() : local.acceptedLossEndOffset;
        return Math.max(accepted, source.lostEndOffset());
    }

    /** I58: a marker gives these batches the outcome that they have on the source. */
    static Optional<String> ofOutcome(Batch marker, List<Batch> ended, LocalLog local, SourceLog source) {
        long start = Math.max(source.startOffset(), exactFrom(local, source));
        for (Batch data : ended) {
            Entry origin = source.originOf(data);
            Entry end = origin == null ? null : origin.marker;
            if (data.endOffset() > start && (end == null || end.original.kind() != marker.kind())) {
                return Optional.of("ends " + data + " with " + marker + ", but the source ends it with "
                        + (end == null ? "nothing" : end.original));
            }
        }
        return Optional.empty();
    }

    /** I58: the mirror has not skipped the marker of a transaction that it has begun, or the tombstone of a value that it has (X12, X13). */
    static Optional<String> ofSkipped(Batch copy, LocalLog local, SourceLog source) {
        long exactFrom = exactFrom(local, source);
        for (List<Batch> transaction : copy.kind().isMarker() ? List.<List<Batch>>of() : local.open.values()) {
            Entry origin = transaction.get(0).baseOffset() < exactFrom ? null : source.originOf(transaction.get(0));
            if (origin != null && origin.marker != null && origin.marker.original.endOffset() <= copy.endOffset()) {
                return Optional.of("has skipped the source's " + origin.marker.original + ", and " + origin.original
                        + " is still open");
            }
        }
        // An adopted log may have its own start.
        long start = Math.max(exactFrom, Math.max(source.startOffset(), local.startOffset()));
        for (Map.Entry<Long, String> tombstone : source.expiredTombstones()
                .subMap(copy.baseOffset(), copy.endOffset())
                .entrySet()) {
            if (copy.itemAt(tombstone.getKey()) == null
                    && lastValues(local, start, tombstone.getKey()).containsKey(tombstone.getValue())) {
                return Optional.of("has skipped the tombstone of key " + tombstone.getValue() + " at offset "
                        + tombstone.getKey());
            }
        }
        return Optional.empty();
    }

    /** Returns what the batches of the mirror that end at or below this offset leave of each key. */
    private static Map<String, String> lastValues(LocalLog local, long startOffset, long endOffset) {
        Map<String, String> values = new TreeMap<>();
        for (Batch batch : local.batches) {
            boolean isOpen =
                    local.open.getOrDefault(batch.producerId(), List.of()).contains(batch);
            if (batch.endOffset() <= endOffset && !isOpen && !local.aborted.contains(batch.baseOffset())) {
                read(batch, startOffset, values);
            }
        }
        return values;
    }

    /** I58: a committed reader of the caught-up mirror gets the source's last value of each key. */
    static Optional<String> ofLastValues(LocalLog local, SourceLog source) {
        long start = Math.max(source.startOffset(), exactFrom(local, source));
        Map<String, String> here = lastValues(local, start, Long.MAX_VALUE);
        Map<String, String> there = new TreeMap<>();
        for (Entry entry : source.from(start)) {
            if (!entry.isAborted() && !entry.isOpen()) {
                read(entry.current, start, there);
            }
        }
        return here.equals(there)
                ? Optional.empty()
                : Optional.of("has the last values " + here + ", but the source has " + there);
    }

    private static void read(Batch batch, long startOffset, Map<String, String> values) {
        for (Item item : batch.kind().isData() ? batch.items() : List.<Item>of()) {
            if (item.offset() >= startOffset) {
                values.compute(item.key(), (key, before) -> item.value());
            }
        }
    }
}
