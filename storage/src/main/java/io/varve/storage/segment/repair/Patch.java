// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.storage.file.StoreFile;
import io.varve.storage.segment.BatchVerifier;
import io.varve.storage.segment.IndexEntry;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.SegmentIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Verified, consecutive batches that belong at the beginning of a gap (H2). Each is a buffer of its own. <i>Immutable.</i> */
record Patch(Gap gap, List<ByteBuffer> batches) {
    /** Selects the batches that fit into the gap. It clips empty ones, which another replica may have merged (X9). */
    static Patch of(LogState state, Gap gap, ByteBuffer offered) {
        long start = state.offsets.start();
        long from = Math.max(gap.baseOffset(), start);
        List<ByteBuffer> taken = new ArrayList<>();
        ByteBuffer bytes = offered.slice();
        for (int at = 0; at + BatchHeader.SIZE_BYTES <= bytes.limit() && from < gap.endOffset(); ) {
            long base = BatchHeader.baseOffset(bytes, at);
            if (BatchVerifier.problem(bytes, at, bytes.limit() - at, Integer.MAX_VALUE, base, state.chain()) != null) {
                break;
            }
            ByteBuffer batch = bytes.slice(at, BatchHeader.sizeInBytes(bytes, at));
            at += batch.limit();
            long next = BatchHeader.nextOffset(batch, 0);
            if (next <= from) {
                continue;
            }
            // The log start offset may lie inside the first batch, whose base offset is then unknown here.
            boolean follows = base == from || (base < from && from == start && isInFirstSegment(state, gap));
            if (isEmpty(batch) && base <= from && (base < gap.baseOffset() || next > gap.endOffset())) {
                long clipped = taken.isEmpty() ? Math.max(base, gap.baseOffset()) : from;
                int epoch = BatchHeader.partitionLeaderEpoch(batch, 0);
                next = Math.min(next, gap.endOffset());
                batch = BatchFilter.empty(clipped, next, epoch, BatchHeader.maxTimestamp(batch, 0));
            } else if (!follows || next > gap.endOffset()) {
                break;
            }
            taken.add(batch);
            from = next;
        }
        return new Patch(gap, List.copyOf(taken));
    }

    private static boolean isInFirstSegment(LogState state, Gap gap) {
        return state.segments().floorIndex(gap.baseOffset()) == 0;
    }

    static boolean isEmpty(ByteBuffer header) {
        return BatchHeader.recordCount(header, 0) == 0 && BatchHeader.producerId(header, 0) < 0;
    }

    long baseOffset() {
        return BatchHeader.baseOffset(batches.get(0), 0);
    }

    long endOffset() {
        return BatchHeader.nextOffset(batches.get(batches.size() - 1), 0);
    }

    long sizeBytes() {
        return batches.stream().mapToLong(ByteBuffer::limit).sum();
    }

    long newestTimestamp() {
        return batches.stream()
                .mapToLong(batch -> BatchTimes.newestOfStored(batch, 0))
                .max()
                .orElse(SegmentIndex.NO_TIMESTAMP);
    }

    /** Returns whether it begins a new first segment, because the gap reaches below the log start offset. */
    boolean beginsSegment() {
        return baseOffset() != gap.baseOffset();
    }

    /** Returns whether the bytes after the gap can stay where they are. */
    boolean fits() {
        long end = gap.position() + sizeBytes();
        return !beginsSegment()
                && (gap.isAtSegmentEnd()
                        || (endOffset() == gap.endOffset() ? end == gap.endPosition() : end <= gap.endPosition()));
    }

    /** H11: returns the leading batches that have the checksum of the damaged ones, either as it is stored or as their bytes give it. */
    Patch identical(StoreFile file) throws IOException {
        int count = 0;
        long position = gap.position();
        for (ByteBuffer batch : beginsSegment() ? List.<ByteBuffer>of() : batches) {
            ByteBuffer local = ByteBuffer.allocate(batch.limit());
            int crc = BatchHeader.crc(batch, 0);
            file.read(local, position);
            local.clear().putInt(BatchHeader.LENGTH_AT, batch.getInt(BatchHeader.LENGTH_AT));
            if (BatchHeader.crc(local, 0) != crc && BatchHeader.computeCrc(local, 0) != crc) {
                break;
            }
            position += batch.limit();
            count++;
        }
        return new Patch(gap, batches.subList(0, count));
    }

    /**
     * H11: returns the leading batches that have the sizes of the lost ones, as far as the index proves it. A pass that was interrupted, here
     * or on the replica that this one copied, leaves no other trace. Without an index, only aborted records could do harm by returning.
     */
    Patch withSameLayout(List<IndexEntry> index) {
        Map<Long, Long> known = new HashMap<>(Map.of(gap.endOffset(), gap.endPosition()));
        index.stream()
                .filter(entry -> entry.offset() > gap.baseOffset() && entry.offset() <= gap.endOffset())
                .forEach(entry -> known.put(entry.offset(), (long) entry.position()));
        int count = 0;
        long position = gap.position();
        for (int i = 0; i < batches.size() && !beginsSegment(); i++) {
            position += batches.get(i).limit();
            count = known.getOrDefault(BatchHeader.nextOffset(batches.get(i), 0), -1L) == position ? i + 1 : count;
        }
        boolean isUnknown = beginsSegment()
                || (gap.isAtSegmentEnd() && index.stream().noneMatch(entry -> entry.offset() > gap.baseOffset()));
        boolean isHarmless = isUnknown && batches.stream().noneMatch(batch -> BatchHeader.isTransactional(batch, 0));
        return isHarmless ? this : new Patch(gap, batches.subList(0, count));
    }

    void writeTo(StoreFile file, long position) throws IOException {
        long at = position;
        for (ByteBuffer batch : batches) {
            file.writeFully(batch.duplicate(), at);
            at += batch.limit();
        }
    }
}
