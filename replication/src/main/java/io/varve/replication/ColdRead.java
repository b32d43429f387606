// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.record.BatchHeader;
import io.varve.replication.producer.AbortedRanges;
import io.varve.storage.AbortedRange;
import io.varve.storage.LogException;
import io.varve.storage.ReadCache;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Batches that were read from the files or copied from a remote block, in a buffer that the receiver owns. No loop may create one.
 *
 * @param aborted the aborted transactions that have records or their marker among the batches, ascending by first offset (T16)
 */
record ColdRead(ByteBuf buffer, List<AbortedRange> aborted) implements RemoteLog.Block {
    /** @param ranges null if the reader needs no aborted transactions, or the log has never had one */
    static ColdRead ofFiles(
            Readers source,
            long from,
            int maxBytes,
            long visibleEnd,
            AbortedRanges.@Nullable View ranges,
            ReadCache cache)
            throws LogException {
        int rebuilds = source.aborted().rebuilds();
        ByteBuf batches =
                source.log().read(from, maxBytes, visibleEnd, source.runtime().allocator(), cache);
        if (ranges == null || !batches.isReadable()) {
            return new ColdRead(batches, List.of());
        }
        try {
            long end = endOffsetOf(batches);
            List<AbortedRange> aborted = source.aborted().among(batches, from, end, ranges);
            boolean isStale = source.aborted().rebuilds() != rebuilds; // I33: the ranges cover what is in the log now.
            return new ColdRead(isStale ? readAgain(source, from, end, maxBytes) : batches.retain(), aborted);
        } finally {
            batches.release();
        }
    }

    /** Reads the batches that begin below {@code end}. Only an empty batch that compaction has made can reach beyond it. */
    private static ByteBuf readAgain(Readers source, long from, long end, int maxBytes) throws LogException {
        ByteBuf batches = source.log()
                .read(from, maxBytes, Long.MAX_VALUE, source.runtime().allocator());
        ByteBuffer bytes = batches.nioBuffer();
        int at = 0;
        while (at < bytes.limit() && BatchHeader.baseOffset(bytes, at) < end) {
            at += BatchHeader.sizeInBytes(bytes, at);
        }
        return batches.writerIndex(batches.readerIndex() + at);
    }

    /**
     * Copies the batch that has offset {@code from}, and the next ones that begin below {@code end} and fit into {@code maxBytes}. A slow client
     * thus holds memory of its own read budget, and none of the remote cache (O10).
     */
    static ColdRead ofBlock(
            Readers source, RemoteLog.Block block, long from, int maxBytes, long end, ReadIsolation isolation)
            throws LogException {
        ByteBuffer bytes = block.batches().slice();
        int first = 0;
        while (first < bytes.limit() && BatchHeader.nextOffset(bytes, first) <= from) {
            first += BatchHeader.sizeInBytes(bytes, first);
        }
        // Delivering the next batch instead would make the reader skip records that may still exist (O9).
        if (first == bytes.limit() || BatchHeader.baseOffset(bytes, first) > from) {
            throw new LogException(
                    LogException.Kind.IO, "the remote block for offset " + from + " does not contain it");
        }
        int last = first + BatchHeader.sizeInBytes(bytes, first);
        while (last < bytes.limit()
                && BatchHeader.baseOffset(bytes, last) < end
                && last - first + BatchHeader.sizeInBytes(bytes, last) <= maxBytes) {
            last += BatchHeader.sizeInBytes(bytes, last);
        }
        List<AbortedRange> byMarker = isolation == ReadIsolation.COMMITTED
                ? block.aborted().stream()
                        .sorted(Comparator.comparingLong(AbortedRange::markerOffset))
                        .toList()
                : List.of();
        ByteBufAllocator allocator = source.runtime().allocator();
        ByteBuf copy = allocator.directBuffer(last - first, last - first).writeBytes(bytes.slice(first, last - first));
        return new ColdRead(copy, AbortedIndex.withRecords(copy, byMarker));
    }

    /** Returns a leader's error for a failed read of its files. */
    static OffsetAnswer.Refused refusal(Readers source, Throwable failure) {
        String subject = "partition " + source.name() + ": ";
        if (!(failure instanceof LogException storage)) {
            return new OffsetAnswer.Refused(RejectReason.UNKNOWN_SERVER_ERROR, subject + "a read failed: " + failure);
        }
        RejectReason reason = switch (storage.kind()) {
            case OUT_OF_RANGE -> RejectReason.OFFSET_OUT_OF_RANGE; // Retention has deleted the records meanwhile.
            case CLOSED -> RejectReason.NOT_LEADER_OR_FOLLOWER;
            default -> RejectReason.KAFKA_STORAGE_ERROR; // A reader at a hole retries until it is repaired (H1).
        };
        return new OffsetAnswer.Refused(reason, subject + storage.getMessage());
    }

    /** Returns the end of the last batch, or {@link Long#MIN_VALUE} if there is none. */
    long endOffset() {
        return endOffsetOf(buffer);
    }

    private static long endOffsetOf(ByteBuf batches) {
        ByteBuffer bytes = batches.nioBuffer();
        long end = Long.MIN_VALUE;
        for (int at = 0; at < bytes.limit(); at += BatchHeader.sizeInBytes(bytes, at)) {
            end = BatchHeader.nextOffset(bytes, at);
        }
        return end;
    }

    @Override
    public ByteBuffer batches() {
        return buffer.nioBuffer();
    }

    @Override
    public void release() {
        buffer.release();
    }
}
