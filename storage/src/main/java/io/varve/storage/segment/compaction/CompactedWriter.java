// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.storage.segment.SegmentIndex;
import io.varve.storage.segment.rewrite.SegmentRewrite;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the batches of a compacted segment. Adjacent batches without remaining records are merged into one empty batch, as long as they have
 * the same leader epoch and their offset range fits into 32 bits.
 *
 * <p><i>Confined to one thread.</i>
 */
final class CompactedWriter {

    private final @Nullable SegmentRewrite output;
    private long position;

    // The range of offsets without records that has not been written yet.
    private long emptyFrom;
    private long emptyUntil;
    private int emptyEpoch;
    private long emptyTimestamp;
    private boolean hasMergedBatches;

    /** @param output null for a writer that only measures the result */
    CompactedWriter(@Nullable SegmentRewrite output) {
        this.output = output;
    }

    /** Appends a batch unchanged. */
    void add(ByteBuffer batch, int at) throws IOException {
        writeEmpty();
        write(batch, at);
    }

    /** Appends only the offsets and the timestamp of a batch. The timestamp is kept so that compaction does not change a segment's age. */
    void addEmpty(ByteBuffer batch, int at) throws IOException {
        long from = BatchHeader.baseOffset(batch, at);
        long until = BatchHeader.nextOffset(batch, at);
        int epoch = BatchHeader.partitionLeaderEpoch(batch, at);
        boolean joins = emptyUntil > emptyFrom && emptyEpoch == epoch && until - emptyFrom < Integer.MAX_VALUE;
        if (!joins) {
            writeEmpty();
            emptyFrom = from;
            emptyEpoch = epoch;
            emptyTimestamp = SegmentIndex.NO_TIMESTAMP;
        }
        hasMergedBatches |= joins;
        emptyUntil = until;
        emptyTimestamp = Math.max(emptyTimestamp, BatchTimes.newestOfStored(batch, at));
    }

    /** Writes the empty batch that is still growing. It must be called after the last batch. */
    void writeEmpty() throws IOException {
        if (emptyUntil > emptyFrom) {

            ByteBuffer empty = BatchFilter.empty(emptyFrom, emptyUntil, emptyEpoch, emptyTimestamp);
            emptyUntil = emptyFrom;
            write(empty, 0);
        }
    }

    private void write(ByteBuffer batch, int at) throws IOException {
        position += BatchHeader.sizeInBytes(batch, at);
        if (output != null) {
            output.append(batch, at);
        }
    }

    /** Returns the size that the file would have if it were finished now. */
    long sizeBytes() {
        return position + (emptyUntil > emptyFrom ? BatchHeader.SIZE_BYTES : 0);
    }

    boolean hasMergedBatches() {
        return hasMergedBatches;
    }
}
