// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;

/**
 * Determines the newest timestamp of a batch whose header does not state it. Kafka computes that field on the broker, so some clients leave it at -1 or
 * fill it in incorrectly. <i>Thread-safe.</i>
 */
public final class BatchTimes {
    /** The timestamp of a record that has none. */
    public static final long NO_TIMESTAMP = -1;

    /** Bounds the memory and the time that one batch can take. Clients limit a batch to about 1 MiB before compression by default. */
    public static final int DECOMPRESSED_BYTES_MAX = 16 << 20;

    private BatchTimes() {}

    /** Whether the header's max timestamp can be the newest one of the records. Reads only the header. */
    public static boolean hasPlausibleMax(ByteBuffer b, int at) {
        long max = BatchHeader.maxTimestamp(b, at);
        // The base timestamp is the producer's, so it may be later than the leader's clock. In a marker it may be the
        // delete horizon.
        return BatchHeader.timestampType(b, at) == TimestampType.LOG_APPEND_TIME
                || BatchHeader.isControl(b, at)
                || (max > 0 && max >= BatchHeader.baseTimestamp(b, at));
    }

    /**
     * The newest timestamp of a whole stored batch. The records are read only if the header is not plausible. If they cannot be read, the base timestamp
     * stands in for them.
     */
    public static long newestOfStored(ByteBuffer b, int at) {
        long stated = BatchHeader.maxTimestamp(b, at);
        // In a batch that Kafka has compacted, the base timestamp may be the delete horizon (X6).
        if (hasPlausibleMax(b, at) || BatchHeader.hasDeleteHorizon(b, at)) {
            return stated;
        }
        long newest = Math.max(stated, BatchHeader.baseTimestamp(b, at));
        try {
            return Math.max(newest, newestOfRecords(b, at, DECOMPRESSED_BYTES_MAX));
        } catch (InvalidBatchException | CodecMissingException unreadable) {
            return newest;
        }
    }

    /**
     * The newest timestamp that the records of a whole batch carry, or {@link #NO_TIMESTAMP}. Allocates nothing per record.
     *
     * @throws InvalidBatchException if the records are malformed, or TOO_LARGE if they exceed {@code maxDecompressedBytes}
     * @throws CodecMissingException if this process cannot use the codec
     */
    static long newestOfRecords(ByteBuffer b, int at, int maxDecompressedBytes) {
        int count = BatchHeader.recordCount(b, at);
        long newest = NO_TIMESTAMP;
        if (count > 0) {
            RecordCursor records = RecordCursor.of(b, at, maxDecompressedBytes);
            long base = BatchHeader.baseTimestamp(b, at);
            for (int i = 0; i < count; i++) {
                newest = Math.max(newest, base + records.skipReturningTimestampDelta());
            }
        }
        return newest;
    }
}
