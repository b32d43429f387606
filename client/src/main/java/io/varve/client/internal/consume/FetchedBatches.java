// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.netty.buffer.ByteBuf;
import io.varve.client.internal.Connections;
import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.InvalidBatchException;
import io.varve.record.TransactionMarker;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The batches of one message, which are read in order. <i>Confined to the consumer's thread.</i> */
final class FetchedBatches {
    final int sizeBytes;
    /** Whether {@link #current} has opened an abort marker. */
    boolean hadAbortMarker;

    /** The offset at which the subscription continues after this message, and the leader epoch of the record before it. */
    long endOffset;

    int endEpoch;

    private final ByteBuf owned;
    private final ByteBuffer bytes;
    private int nextAt;
    private @Nullable BatchReader reader;
    private int openAt = -1;

    /** Takes ownership of the buffer's reference. */
    FetchedBatches(ByteBuf batches) {
        this.owned = batches;
        this.sizeBytes = batches.readableBytes();
        this.bytes = batches.nioBuffer();
        this.nextAt = bytes.position();
    }

    /**
     * Sets the end from the last batch, reading only the headers.
     *
     * @throws InvalidBatchException if the batch sizes do not add up to the size of the message
     */
    void findEnd() {
        int at = bytes.position();
        while (at < bytes.limit()) {
            int left = bytes.limit() - at;
            if (left < BatchHeader.SIZE_BYTES) {
                throw cut(at, BatchHeader.SIZE_BYTES, left);
            }
            int size = BatchHeader.sizeInBytes(bytes, at);
            if (size < BatchHeader.SIZE_BYTES || size > left) {
                throw cut(at, size, left);
            }
            endOffset = BatchHeader.nextOffset(bytes, at);
            endEpoch = BatchHeader.partitionLeaderEpoch(bytes, at);
            at += size;
        }
    }

    /** Returns the next batch that has an unread record, or null if there is none. */
    @Nullable
    BatchReader current() {
        while (true) {
            BatchReader open = reader;
            if (open != null && open.hasNext()) {
                return open;
            }
            if (nextAt >= bytes.limit()) {
                return null;
            }
            int size = BatchHeader.sizeInBytes(bytes, nextAt);
            openAt = nextAt;
            nextAt += size;
            reader = BatchReader.inParts(
                    bytes.duplicate().position(openAt).limit(openAt + size), Connections.MAX_BATCH_BYTES, 0);
            if (!reader.hasNext()) { // hasNext has validated the batch.
                hadAbortMarker |= isAbortMarker(openAt);
            }
        }
    }

    /** Makes {@link #current} begin the open batch again. */
    void reopen() {
        nextAt = openAt;
        reader = null;
    }

    private boolean isAbortMarker(int at) {
        try {
            TransactionMarker marker = TransactionMarker.decode(bytes, at);
            return marker != null && !marker.commit();
        } catch (InvalidBatchException otherControlBatch) {
            return false; // A consumer skips control batches of any kind.
        }
    }

    /** Returns the base offset of the batch that {@link #current} opened last. */
    long baseOffset() {
        return openAt < 0 ? 0 : BatchHeader.baseOffset(bytes, openAt);
    }

    /** Returns the offset after the batch that {@link #current} opened last. */
    long batchEndOffset() {
        return openAt < 0 ? 0 : BatchHeader.nextOffset(bytes, openAt);
    }

    /** Returns the leader epoch of the open batch. */
    int leaderEpoch() {
        return BatchHeader.partitionLeaderEpoch(bytes, openAt);
    }

    void release() {
        owned.release();
    }

    private static InvalidBatchException cut(int at, int size, int left) {
        return new InvalidBatchException(
                BatchCheck.Kind.TOO_SHORT,
                "the batch at byte " + at + " needs " + size + " bytes, but " + left + " remain");
    }
}
