// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Lists the batches of a segment file. It only reads, and it also works on a damaged file and on one that a node is writing.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class SegmentDump {
    private static final long NO_OFFSET = -1;

    private final StoreFile file;
    private final long fileBytes;
    private long position;
    private long expectedOffset = NO_OFFSET;

    private SegmentDump(StoreFile file) throws IOException {
        this.file = file;
        fileBytes = file.size();
    }

    /**
     * One batch, or a range of bytes that is not a valid batch.
     *
     * @param position its position in the file
     * @param sizeBytes the distance to the next batch, or to the end of the file if the next batch cannot be located
     * @param header its read-only header at index 0, for the accessors of {@code BatchHeader}; for an intact marker, the whole batch
     * @param problem what is wrong with it; if its length is invalid, it is the last one listed and its header is meaningless
     */
    public record Batch(long position, long sizeBytes, ByteBuffer header, Optional<String> problem) {
        public long baseOffset() {
            return BatchHeader.baseOffset(header, 0);
        }

        public long lastOffset() {
            return BatchHeader.lastOffset(header, 0);
        }

        public int leaderEpoch() {
            return BatchHeader.partitionLeaderEpoch(header, 0);
        }

        public int recordCount() {
            return BatchHeader.recordCount(header, 0);
        }
    }

    /** Visits every batch in file order. */
    public static void read(FileStore files, Path segment, Consumer<Batch> visitor) throws LogException {
        try (StoreFile file = files.open(segment, FileStore.Mode.READ)) {
            SegmentDump dump = new SegmentDump(file);
            while (dump.position < dump.fileBytes) {
                visitor.accept(dump.next());
            }
        } catch (IOException e) {
            throw LogException.of(segment + ": reading", e);
        }
    }

    private Batch next() throws IOException {
        ByteBuffer header = ByteBuffer.allocate(BatchHeader.SIZE_BYTES);
        int read = file.read(header, position);
        long left = fileBytes - position;
        long size = read < BatchHeader.SIZE_BYTES
                ? left
                : (long) header.getInt(BatchHeader.LENGTH_AT) + BatchHeader.PREFIX_BYTES;
        if (read < BatchHeader.SIZE_BYTES || size < BatchHeader.SIZE_BYTES || size > left) {
            String why = header.getInt(BatchHeader.LENGTH_AT) == 0
                    ? "a length of zero ends the log; " + left + " bytes follow"
                    : "no valid batch: the declared size is " + size + ", and " + left + " bytes remain";
            return batch(header, left, Optional.of(why));
        }
        Optional<String> problem = check(header, (int) size);
        if (problem.isEmpty() && BatchHeader.isControl(header, 0)) {
            header = ByteBuffer.allocate((int) size);
            file.read(header, position);
        }
        return batch(header, size, problem);
    }

    private Optional<String> check(ByteBuffer header, int size) throws IOException {
        ByteBuf memory = UnpooledByteBufAllocator.DEFAULT.directBuffer(size, size);
        try {
            ByteBuffer whole = memory.nioBuffer(0, size);
            int read = file.read(whole, position);
            BatchCheck check = BatchCheck.check(whole, 0, read, Integer.MAX_VALUE);
            if (!check.isValid()) {
                return Optional.of(check.kind() + ": " + check.detail());
            }
        } finally {
            memory.release();
        }
        long baseOffset = BatchHeader.baseOffset(header, 0);
        return expectedOffset == NO_OFFSET || baseOffset == expectedOffset
                ? Optional.empty()
                : Optional.of("the batch has offset " + baseOffset + ", expected " + expectedOffset);
    }

    private Batch batch(ByteBuffer header, long size, Optional<String> problem) {
        Batch batch = new Batch(position, size, header.asReadOnlyBuffer(), problem);
        position += size;
        expectedOffset = BatchHeader.nextOffset(header, 0);
        return batch;
    }
}
