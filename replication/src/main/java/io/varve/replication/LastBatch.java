// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.record.BatchHeader;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/** Finds the batch by which a link recognizes its source's log (X11). It blocks on file I/O. */
final class LastBatch {
    private LastBatch() {}

    /** Returns a heap copy of the last batch below {@code endOffset} that is not empty. It steps back over the empty ones, one read each. */
    static Optional<ByteBuffer> below(PartitionLog log, long endOffset, ByteBufAllocator allocator) {
        long end = endOffset;
        while (end > log.localStartOffset()) {
            ByteBuf read;
            try {
                read = log.read(end - 1, 1, Long.MAX_VALUE, allocator);
            } catch (LogException e) {
                if (e.kind() == LogException.Kind.OUT_OF_RANGE
                        && end <= log.localStartOffset()) { // It was trimmed meanwhile.
                    break;
                }
                throw new CompletionException(e);
            }
            try {
                if (!read.isReadable()) {
                    throw new CompletionException(new LogException(
                            LogException.Kind.OUT_OF_RANGE, "log " + log.id() + " was truncated below offset " + end));
                }
                ByteBuffer batch = read.nioBuffer().slice();
                if (BatchHeader.recordCount(batch, 0) > 0) {
                    int size = BatchHeader.sizeInBytes(batch, 0);
                    return Optional.of(ByteBuffer.allocate(size).put(0, batch, 0, size));
                }
                end = BatchHeader.baseOffset(batch, 0);
            } finally {
                read.release();
            }
        }
        return Optional.empty();
    }
}
