// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the batch headers of one segment without reading the records. This is cheap, but checks only the structure: it accepts a
 * header that has the right magic byte, has the expected base offset, and whose batch ends within the limit.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class HeaderWalk {
    /** One read covers several headers if batches are small, and wastes little if they are large. */
    private static final int BLOCK_BYTES = 8 * 1024;

    /** No CRC has confirmed a batch's length, so the memory that is allocated for it is limited. */
    private static final int BATCH_BYTES_MAX = 16 << 20;

    private final StoreFile file;
    private final long limit;
    private final ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
    private long blockPosition;
    private long position;
    private long offset;
    private long previousPosition = -1;
    private long previousOffset;
    private int sizeBytes;
    private @Nullable String problem;

    /** Starts at the batch at {@code position}, whose base offset must be {@code offset}. */
    public HeaderWalk(StoreFile file, long position, long limit, long offset) {
        this.file = file;
        this.position = position;
        this.limit = limit;
        this.offset = offset;
        block.limit(0);
    }

    /** Loads the next header. Returns false at the limit and at an invalid header. */
    public boolean next() throws IOException {
        if (position >= limit || problem != null) {
            return false;
        }
        load();
        long available = limit - position;
        if (block.limit() - at() < BatchHeader.SIZE_BYTES) {
            return refuse(available + " bytes are too few for a batch header");
        }
        long size = (long) block.getInt(at() + BatchHeader.LENGTH_AT) + BatchHeader.PREFIX_BYTES;
        if (BatchHeader.magic(block, at()) != BatchHeader.MAGIC || size < BatchHeader.SIZE_BYTES) {
            return refuse("no valid batch header was found");
        }
        if (size > available) {
            return refuse("a batch declares " + size + " bytes, but " + available + " remain");
        }
        if (BatchHeader.baseOffset(block, at()) != offset || BatchHeader.lastOffsetDelta(block, at()) < 0) {
            return refuse("found a batch at offset " + BatchHeader.baseOffset(block, at()) + ", expected " + offset);
        }
        sizeBytes = (int) size;
        return true;
    }

    private boolean refuse(String why) {
        problem = why;
        return false;
    }

    private void load() throws IOException {
        long at = position - blockPosition;
        if (at >= 0 && at + BatchHeader.SIZE_BYTES <= block.limit()) {
            return;
        }
        block.clear().limit((int) Math.min(BLOCK_BYTES, limit - position));
        int read = file.read(block, position);
        block.position(0).limit(read);
        blockPosition = position;
    }

    /** Advances past the batch whose header is loaded. */
    public void step() {
        previousPosition = position;
        previousOffset = offset;
        offset = BatchHeader.nextOffset(block, at());
        position += sizeBytes;
    }

    public ByteBuffer header() {
        return block;
    }

    public int at() {
        return (int) (position - blockPosition);
    }

    /** Returns the file position of the current batch. */
    public long position() {
        return position;
    }

    /** Returns the base offset of the current batch. */
    public long offset() {
        return offset;
    }

    public long nextOffset() {
        return BatchHeader.nextOffset(block, at());
    }

    /**
     * Returns the newest timestamp of the batch. It reads the records if an earlier release stored the batch without a plausible max
     * timestamp.
     */
    long newestTimestamp() throws IOException {
        if (BatchTimes.hasPlausibleMax(block, at()) || at() + (long) sizeBytes <= block.limit()) {
            return BatchTimes.newestOfStored(block, at());
        }
        if (sizeBytes > BATCH_BYTES_MAX) {
            return BatchHeader.baseTimestamp(block, at());
        }
        ByteBuffer batch = ByteBuffer.allocate(sizeBytes);
        file.read(batch, position);
        return BatchTimes.newestOfStored(batch.clear(), 0);
    }

    /**
     * Returns the whole batch, unchecked, from index 0. It is meant for markers: a batch that is larger than a block is cut short, so that a damaged
     * length allocates nothing and fails the check.
     */
    ByteBuffer smallBatch() throws IOException {
        if (at() + (long) sizeBytes > block.limit()) {
            block.limit(0);
            load();
        }
        return block.slice(at(), Math.min(sizeBytes, block.limit() - at()));
    }

    public int leaderEpoch() {
        return BatchHeader.partitionLeaderEpoch(block, at());
    }

    /** Returns the file position of the previous batch, or -1 before the first {@link #step}. */
    public long previousPosition() {
        return previousPosition;
    }

    public long previousOffset() {
        return previousOffset;
    }

    /** Returns why {@link #next} stopped before the limit, or null if it did not. */
    @Nullable
    public String problem() {
        return problem;
    }
}
