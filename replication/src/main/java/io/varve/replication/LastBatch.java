// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.record.BatchHeader;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/** Finds the batch by which a link recognizes its source's log (X11). It blocks on file I/O. */
final class LastBatch {
    private LastBatch() {}

    /** Returns a heap copy of the last batch below {@code endOffset} that is not empty, from either tier (O20). */
    static CompletableFuture<Optional<ByteBuffer>> below(Tiers tiers, long endOffset, PartitionRuntime runtime) {
        Optional<ByteBuffer> local = belowLocally(tiers.log(), endOffset, runtime.allocator());
        return local.isPresent() || !tiers.spansStore()
                ? CompletableFuture.completedFuture(local)
                : belowRemotely(tiers, Math.min(endOffset, tiers.log().localStartOffset()), runtime.coldReads());
    }

    private static CompletableFuture<Optional<ByteBuffer>> belowRemotely(Tiers tiers, long end, Executor threads) {
        RemoteLog.Status remote = tiers.status();
        // O20: neither tier has the batch if the store has missed a trim. The link must go on, because only it can
        // repeat that trim.
        if (end <= tiers.logStartOffset() || (remote.isKnown() && remote.endOffset() < end)) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return tiers.read(end - 1, false)
                .thenComposeAsync(
                        block -> {
                            try {
                                ByteBuffer bytes = block.batches().slice();
                                int last = -1;
                                for (int at = 0;
                                        at < bytes.limit() && BatchHeader.baseOffset(bytes, at) < end;
                                        at += BatchHeader.sizeInBytes(bytes, at)) {
                                    last = BatchHeader.recordCount(bytes, at) > 0 ? at : last;
                                }
                                if (last < 0) {
                                    return belowRemotely(
                                            tiers, Math.min(end - 1, BatchHeader.baseOffset(bytes, 0)), threads);
                                }
                                boolean isDeleted = BatchHeader.nextOffset(bytes, last) <= tiers.logStartOffset();
                                return CompletableFuture.completedFuture(
                                        isDeleted ? Optional.empty() : Optional.of(copy(bytes, last)));
                            } finally {
                                block.release();
                            }
                        },
                        threads);
    }

    private static ByteBuffer copy(ByteBuffer bytes, int at) {
        int size = BatchHeader.sizeInBytes(bytes, at);
        return ByteBuffer.allocate(size).put(0, bytes, at, size);
    }

    /** Steps back over the empty batches, one read each. */
    private static Optional<ByteBuffer> belowLocally(PartitionLog log, long endOffset, ByteBufAllocator allocator) {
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
                    return Optional.of(copy(batch, 0));
                }
                end = BatchHeader.baseOffset(batch, 0);
            } finally {
                read.release();
            }
        }
        return Optional.empty();
    }
}
