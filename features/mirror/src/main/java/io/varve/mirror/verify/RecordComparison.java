// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import io.varve.mirror.verify.CommittedBatches.Batch;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Compares the committed records of one partition on both sides, in the order of their offsets. Batches with equal bytes are not decompressed.
 * <i>Confined to one thread.</i>
 */
final class RecordComparison {
    private static final int EXPANDED_BYTES_MIN = 32 << 20;

    private final CommittedBatches mirror;
    private final CommittedBatches source;
    private final boolean isCompacted;
    private final long endOffset;
    private final int expandedBytesMax;

    private long offset;
    private long equalRecords;
    private long compactedRecords;
    private @Nullable String difference;

    /** @param isCompacted whether either side may have removed a record that the other still has */
    RecordComparison(
            CommittedBatches.Log mirror,
            CommittedBatches.Log source,
            boolean isCompacted,
            long offset,
            long endOffset,
            int maxBatchBytes) {
        this.expandedBytesMax = Math.max(EXPANDED_BYTES_MIN, maxBatchBytes);
        this.mirror = new CommittedBatches(mirror);
        this.source = new CommittedBatches(source);
        this.isCompacted = isCompacted;
        this.offset = offset;
        this.endOffset = endOffset;
    }

    /** Returns the first offset that has not been compared. */
    long offset() {
        return offset;
    }

    long equalRecords() {
        return equalRecords;
    }

    /** Returns the number of records that only one side of a compacted topic has. */
    long compactedRecords() {
        return compactedRecords;
    }

    /** Returns the first difference, as the end of a sentence about the partition. */
    @Nullable
    String difference() {
        return difference;
    }

    boolean isFinished() {
        return difference != null || offset >= endOffset;
    }

    /** Compares up to the end of the next batch of either side. Returns false if a side does not serve the offset. */
    boolean step() {
        Batch ours = mirror.at(offset);
        Batch theirs = ours == null ? null : source.at(offset);
        if (ours == null || theirs == null) {
            return false;
        }
        long until = Math.min(endOffset, Math.min(ours.endOffset(), theirs.endOffset()));
        if (ours.hasData() && theirs.hasData() && ours.isAborted() != theirs.isAborted()) {
            difference = "has " + (ours.isAborted() ? "an aborted" : "a committed") + " record at offset " + offset
                    + ", where the source has " + (theirs.isAborted() ? "an aborted" : "a committed") + " one";
        } else if (ours.isVisible() && isWhole(ours.bytes(), until) && hasSameRecords(ours.bytes(), theirs.bytes())) {
            equalRecords += BatchHeader.recordCount(ours.bytes(), 0);
        } else {
            compareRecords(ours, theirs, until);
        }
        offset = until;
        return true;
    }

    private boolean isWhole(ByteBuffer batch, long until) {
        return BatchHeader.baseOffset(batch, 0) == offset && BatchHeader.nextOffset(batch, 0) == until;
    }

    /** The leader epoch, the producer and therefore the CRC differ by design (X6, X7). */
    private static boolean hasSameRecords(ByteBuffer ours, ByteBuffer theirs) {
        return ours.limit() == theirs.limit()
                && BatchHeader.baseOffset(ours, 0) == BatchHeader.baseOffset(theirs, 0)
                && isEqual(ours, theirs, BatchHeader.ATTRIBUTES_AT, BatchHeader.PRODUCER_ID_AT)
                && isEqual(ours, theirs, BatchHeader.RECORD_COUNT_AT, ours.limit());
    }

    private static boolean isEqual(ByteBuffer one, ByteBuffer other, int from, int until) {
        return one.slice(from, until - from).equals(other.slice(from, until - from));
    }

    private void compareRecords(Batch ours, Batch theirs, long until) {
        try {
            Iterator<LogRecord> ourRecords = records(ours);
            Iterator<LogRecord> theirRecords = records(theirs);
            LogRecord our = next(ourRecords, until);
            LogRecord their = next(theirRecords, until);
            while (difference == null && (our != null || their != null)) {
                long ourOffset = our == null ? Long.MAX_VALUE : our.offset();
                long theirOffset = their == null ? Long.MAX_VALUE : their.offset();
                if (our != null && our.equals(their)) {
                    equalRecords++;
                } else if (ourOffset == theirOffset) {
                    difference = "has another record than the source at offset " + ourOffset;
                } else if (isCompacted) {
                    compactedRecords++;
                } else if (ourOffset < theirOffset) {
                    difference = "has a record at offset " + ourOffset + ", where the source has none";
                } else {
                    difference = "lacks the source's record at offset " + theirOffset;
                }
                our = ourOffset <= theirOffset ? next(ourRecords, until) : our;
                their = theirOffset <= ourOffset ? next(theirRecords, until) : their;
            }
        } catch (InvalidBatchException | CodecMissingException e) {
            if (!hasSameRecords(ours.bytes(), theirs.bytes())) {
                difference = "has another batch than the source at offset " + offset
                        + ", and their records cannot be read (" + e.getMessage() + ")";
            }
        }
    }

    private Iterator<LogRecord> records(Batch batch) {
        return batch.isVisible() ? BatchReader.of(batch.bytes(), expandedBytesMax) : Collections.emptyIterator();
    }

    private @Nullable LogRecord next(Iterator<LogRecord> records, long until) {
        while (records.hasNext()) {
            LogRecord record = records.next();
            if (record.offset() >= offset) {
                return record.offset() < until ? record : null;
            }
        }
        return null;
    }
}
