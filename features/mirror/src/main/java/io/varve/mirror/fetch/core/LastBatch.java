// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;

/**
 * The last local batch that has records, which X11 compares with the source. Thousands of partitions can be waiting for their comparison, so it keeps
 * only digests of the batch's last records. <i>Immutable.</i>
 */
final class LastBatch {
    private static final int RECORDS_MAX = 64;
    private static final int EXPANDED_BYTES_MIN = 32 << 20;

    final long baseOffset;
    final long endOffset;
    final long newestMillis;

    private final long[] offsets;
    private final int[] digests;
    private final int expandedBytesMax;
    private int count;

    LastBatch(ByteBuffer batch, int maxBatchBytes) {
        expandedBytesMax = Math.max(EXPANDED_BYTES_MIN, maxBatchBytes);
        baseOffset = BatchHeader.baseOffset(batch, batch.position());
        endOffset = BatchHeader.nextOffset(batch, batch.position());
        newestMillis = BatchHeader.maxTimestamp(batch, batch.position());
        int records = BatchHeader.recordCount(batch, batch.position());
        offsets = new long[Math.min(records, RECORDS_MAX)];
        digests = new int[offsets.length];
        try {
            RecordDigest digest = new RecordDigest();
            BatchReader reader = BatchReader.withControl(batch, expandedBytesMax);
            for (int left = records; reader.hasNext(); left--) {
                LogRecord record = reader.next();
                if (left <= offsets.length) {
                    offsets[count] = record.offset();
                    digests[count++] = digest.of(record, reader);
                }
            }
        } catch (InvalidBatchException | CodecMissingException unreadable) {
            // Batches are opaque, so a valid one can have records that cannot be read. They are not compared.
        }
    }

    /**
     * Compares the records that both sides have.
     *
     * @param batches of the source, as {@code BatchCopy} returns them
     * @param onMatch runs for each equal record
     * @return the first offset at which they differ
     */
    OptionalLong compare(List<ByteBuffer> batches, Runnable onMatch) {
        RecordDigest digest = new RecordDigest();
        int next = 0;
        for (ByteBuffer batch : batches) {
            if (BatchHeader.baseOffset(batch, batch.position()) >= endOffset) {
                break;
            }
            try {
                BatchReader reader = BatchReader.withControl(batch, expandedBytesMax);
                while (next < count && reader.hasNext()) {
                    LogRecord record = reader.next();
                    while (next < count && offsets[next] < record.offset()) {
                        next++;
                    }
                    if (next < count && offsets[next] == record.offset()) {
                        if (digests[next] != digest.of(record, reader)) {
                            return OptionalLong.of(record.offset());
                        }
                        onMatch.run();
                    }
                }
            } catch (InvalidBatchException | CodecMissingException unreadable) {
                // As in the constructor.
            }
        }
        return OptionalLong.empty();
    }
}
