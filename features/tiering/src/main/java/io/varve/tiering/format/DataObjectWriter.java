// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.format;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.proto.tiering.v1.AbortedTransaction;
import io.varve.proto.tiering.v1.Footer;
import io.varve.proto.tiering.v1.FooterBlock;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.storage.AbortedRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * Builds one data object: unchanged batches in blocks, and a footer. It copies the batches to the heap. The caller decides
 * when the object is large enough. <i>Not thread-safe.</i>
 */
public final class DataObjectWriter implements AutoCloseable {
    /** An object to upload under {@link Keys#object}. The caller owns the buffer, until it passes it to the store. */
    public record Finished(ObjectEntry entry, ByteBuf bytes) {}

    /** A part of a block of 1 MiB fits into the smallest window of a Kafka fetch. */
    private static final int PARTS = 16;

    private final long baseOffset;
    private final int blockBytes;
    private final ChunkPool chunks;
    private final List<ByteBuf> buffers = new ArrayList<>();
    private final Set<AbortedRange> aborted = new TreeSet<>(
            Comparator.comparingLong(AbortedRange::firstOffset).thenComparingLong(AbortedRange::producerId));
    private final Footer.Builder footer = Footer.newBuilder();
    private final OpenBlock block = new OpenBlock();
    private final OpenBlock part = new OpenBlock();
    private long endOffset;
    private long maxTimestampMillis = BatchTimes.NO_TIMESTAMP;
    private int sizeBytes;
    private int lastBatchCrc;

    /** Creates a writer that reuses no memory. */
    public DataObjectWriter(long baseOffset, int blockBytes) {
        this(baseOffset, blockBytes, new ChunkPool(blockBytes, 0));
    }

    /**
     * @param baseOffset where the previous object ends; the first batch may begin elsewhere, but must end above it
     * @param blockBytes the size of a block at most, unless it has only one batch
     */
    public DataObjectWriter(long baseOffset, int blockBytes, ChunkPool chunks) {
        this.baseOffset = baseOffset;
        this.endOffset = baseOffset;
        this.blockBytes = blockBytes;
        this.chunks = chunks;
    }

    /**
     * Appends whole batches, and releases the caller's reference to them.
     *
     * @param abortedAmong the aborted transactions that have a batch or their marker among them; repeated ones are stored once
     */
    public void add(ByteBuf batches, List<AbortedRange> abortedAmong) {
        aborted.addAll(abortedAmong);
        try {
            for (int at = batches.readerIndex(), size; at < batches.writerIndex(); at += size) {
                size = BatchHeader.PREFIX_BYTES + batches.getInt(at + BatchHeader.LENGTH_AT);
                addBatch(batches.nioBuffer(at, size).slice());
                copy(batches, at, at + size); // The checksums have just brought it into the processor's cache.
            }
        } finally {
            batches.release();
        }
    }

    private void copy(ByteBuf source, int from, int end) {
        for (int at = from, size; at < end; at += size) {
            if (buffers.isEmpty() || !buffers.get(buffers.size() - 1).isWritable()) {
                buffers.add(chunks.take());
            }
            ByteBuf chunk = buffers.get(buffers.size() - 1);
            size = Math.min(end - at, chunk.writableBytes());
            chunk.writeBytes(source, at, size);
        }
    }

    private void addBatch(ByteBuffer batch) {
        long next = BatchHeader.nextOffset(batch, 0);
        if (next <= endOffset) {
            throw new IllegalArgumentException("a batch ends at offset " + next + ", but must end above " + endOffset);
        }
        if (block.isTooFullFor(batch, blockBytes)) {
            endBlock();
        } else if (part.isTooFullFor(batch, blockBytes / PARTS)) {
            block.entry.addParts(part.end());
        }
        long newest = BatchTimes.newestOfStored(batch, 0);
        block.add(batch, newest);
        part.add(batch, newest);
        maxTimestampMillis = Math.max(maxTimestampMillis, newest);
        endOffset = next;
        sizeBytes += batch.limit();
        lastBatchCrc = BatchHeader.crc(batch, 0);
    }

    private void endBlock() {
        FooterBlock last = part.end();
        if (block.entry.getPartsCount() > 0) {
            block.entry.addParts(last);
        }
        footer.addBlocks(block.end());
    }

    /** The bytes of the batches so far. */
    public int sizeBytes() {
        return sizeBytes;
    }

    public long endOffset() {
        return endOffset;
    }

    /** The CRC in the header of the last batch (O4). */
    public int lastBatchCrc() {
        return lastBatchCrc;
    }

    /** Ends the object, which must have a batch. Afterwards the writer holds no buffer, and takes no more batches. */
    public Finished finish(int leaderEpoch, long random, long nowMillis) {
        if (block.entry.getSizeBytes() == 0) {
            throw new IllegalStateException("the object at offset " + baseOffset + " is empty or already finished");
        }
        endBlock();
        for (AbortedRange range : aborted) {
            footer.addAborted(AbortedTransaction.newBuilder()
                    .setProducerId(range.producerId())
                    .setFirstOffset(range.firstOffset())
                    .setMarkerOffset(range.markerOffset()));
        }
        byte[] encoded = Formats.encode(Formats.Type.FOOTER, footer.build());
        buffers.add(Unpooled.wrappedBuffer(encoded));
        ByteBuf bytes = Unpooled.wrappedBuffer(buffers.toArray(ByteBuf[]::new));
        buffers.clear();
        return new Finished(
                ObjectEntry.newBuilder()
                        .setBaseOffset(baseOffset)
                        .setLeaderEpoch(leaderEpoch)
                        .setRandom(random)
                        .setEndOffset(endOffset)
                        .setSizeBytes(sizeBytes)
                        .setMaxTimestampMs(maxTimestampMillis)
                        .setIndexBytes(encoded.length)
                        .setUploadedAtMs(nowMillis)
                        .build(),
                bytes);
    }

    /** Releases the batches of an unfinished object. */
    @Override
    public void close() {
        buffers.forEach(ByteBuf::release);
        buffers.clear();
    }

    private static final class OpenBlock {
        final FooterBlock.Builder entry = FooterBlock.newBuilder().setMaxTimestampMs(BatchTimes.NO_TIMESTAMP);
        private final CRC32C crc = new CRC32C();

        boolean isTooFullFor(ByteBuffer batch, int limitBytes) {
            return entry.getSizeBytes() > 0 && entry.getSizeBytes() + batch.limit() > limitBytes;
        }

        void add(ByteBuffer batch, long newestMillis) {
            entry.setEndOffset(BatchHeader.nextOffset(batch, 0))
                    .setSizeBytes(entry.getSizeBytes() + batch.limit())
                    .setMaxTimestampMs(Math.max(entry.getMaxTimestampMs(), newestMillis));
            crc.update(batch.duplicate());
        }

        /** Also begins the next block. */
        FooterBlock end() {
            FooterBlock ended = entry.setCrc((int) crc.getValue()).build();
            entry.clear().setMaxTimestampMs(BatchTimes.NO_TIMESTAMP);
            crc.reset();
            return ended;
        }
    }
}
