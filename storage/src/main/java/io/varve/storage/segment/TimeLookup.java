// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import io.varve.storage.LogException;
import io.varve.storage.ReadCache;
import io.varve.storage.TimestampOffset;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first record at or after a timestamp. Timestamps need not be in order: a segment or a part of one is skipped only if all its
 * records are older. A transaction marker has the time of its commit, which says nothing about the records, so it is never the result.
 *
 * <p><i>Thread-safe.</i>
 */
final class TimeLookup {
    /** If a batch decompresses to more than this, the lookup returns the batch's first offset. */
    private static final int MAX_DECOMPRESSED_BYTES = BatchCheck.READABLE_BYTES;

    private final LogState state;
    private final ColdReads reads;

    TimeLookup(LogState state, ColdReads reads) {
        this.state = state;
        this.reads = reads;
    }

    Optional<TimestampOffset> find(long timestamp, long endOffset) throws LogException {
        state.health.requireReadable();
        long end = Math.min(endOffset, state.offsets.writtenEnd());
        long start = state.offsets.start();
        Segments segments = state.segments();
        for (int i = Math.max(0, segments.floorIndex(start)); i < segments.all().size(); i++) {
            Segment segment = segments.all().get(i);
            if (segment.baseOffset() >= end) {
                break;
            }
            if (segment.timestampBound() >= timestamp) {
                Optional<TimestampOffset> found = reads.withSegment(
                        segment, (s, file) -> Optional.ofNullable(findIn(s, file, timestamp, start, end)));
                if (found.isPresent()) {
                    return found;
                }
            }
        }
        return Optional.empty();
    }

    private @Nullable TimestampOffset findIn(Segment segment, StoreFile file, long timestamp, long start, long end)
            throws IOException {
        reads.finder().verifyTimes(segment, file);
        if (segment.timestampBound() < timestamp) {
            return null;
        }
        long from = Math.max(start, reads.finder().offsetBefore(segment, file, timestamp));
        if (from >= Math.min(end, segment.endOffset())) {
            return null;
        }
        HeaderWalk walk = reads.finder().find(segment, file, from);
        while (walk.offset() < end && walk.next()) {
            long newest = walk.newestTimestamp();
            if (newest >= timestamp && !BatchHeader.isControl(walk.header(), walk.at())) {
                TimestampOffset found = findInBatch(walk, newest, timestamp, start, end);
                if (found != null) {
                    return found;
                }
            }
            walk.step();
        }
        if (walk.problem() != null) {
            throw reads.finder().damaged(segment, walk);
        }
        return null;
    }

    private @Nullable TimestampOffset findInBatch(HeaderWalk walk, long newest, long timestamp, long start, long end)
            throws LogException {
        ByteBuf batch = reads.read(
                Math.max(start, walk.offset()), 1, Long.MAX_VALUE, UnpooledByteBufAllocator.DEFAULT, ReadCache.NONE);
        try {
            ByteBuffer bytes = batch.nioBuffer();
            int epoch = walk.leaderEpoch();
            try {
                BatchReader records = BatchReader.of(bytes, MAX_DECOMPRESSED_BYTES);
                while (records.hasNext()) {
                    LogRecord record = records.next();
                    if (record.offset() >= end) {
                        return null;
                    }
                    if (record.offset() >= start && record.timestampMs() >= timestamp) {
                        return new TimestampOffset(record.offset(), record.timestampMs(), epoch);
                    }
                }
                return null;
            } catch (InvalidBatchException unreadable) {
                // Its records cannot be decoded, but its header says that one is new enough.
                long first = Math.max(start, walk.offset());
                return first < end ? new TimestampOffset(first, newest, epoch) : null;
            }
        } finally {
            batch.release();
        }
    }
}
