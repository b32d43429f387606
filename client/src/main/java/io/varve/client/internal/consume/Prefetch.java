// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.netty.buffer.ByteBuf;
import io.varve.client.internal.position.PartitionPosition;
import io.varve.client.internal.position.Position;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The batches of one partition that have arrived ahead of its position, and the credit for more. <i>Confined to the consumer's thread.</i> */
final class Prefetch {
    private final PartitionPosition position;
    private final ConsumerCounts counts;
    private final ArrayDeque<FetchedBatches> fetched = new ArrayDeque<>();

    /** The most bytes that the node may send ahead. Credit is replenished when half of it has been consumed. */
    private long creditBytes;

    private long consumedBytes;
    private long bufferedBytes;

    Prefetch(PartitionPosition position, ConsumerCounts counts) {
        this.position = position;
        this.counts = counts;
    }

    /** Returns the position after everything that has been fetched. */
    Position end() {
        Position next = Objects.requireNonNull(position.position());
        FetchedBatches last = fetched.peekLast();
        return last == null || last.endOffset <= next.offset() ? next : next.at(last.endOffset, last.endEpoch);
    }

    /**
     * Buffers the batches, and takes ownership of their reference.
     *
     * @throws io.varve.record.InvalidBatchException if their sizes do not add up
     */
    void add(ByteBuf batches) {
        FetchedBatches more = new FetchedBatches(batches);
        fetched.add(more);
        buffered(more.sizeBytes);
        more.findEnd();
    }

    /** T16: the node has left out aborted batches up to this offset. The position passes them after the records before them. */
    void skipTo(long offset, int leaderEpoch) {
        FetchedBatches last = fetched.peekLast();
        position.passed(last == null ? offset : 0, leaderEpoch);
        if (last != null && offset > last.endOffset) {
            last.endOffset = offset;
            last.endEpoch = leaderEpoch;
        }
    }

    @Nullable
    FetchedBatches head() {
        return fetched.peek();
    }

    boolean isEmpty() {
        return fetched.isEmpty();
    }

    /** Releases the first message, which has been read completely. */
    void removeHead() {
        FetchedBatches head = fetched.remove();
        head.release();
        buffered(-head.sizeBytes);
        consumedBytes += head.sizeBytes;
    }

    void drop() {
        fetched.forEach(FetchedBatches::release);
        fetched.clear();
        buffered(-bufferedBytes);
    }

    private void buffered(long bytes) {
        bufferedBytes += bytes;
        counts.buffered.add(bytes);
    }

    /** Returns the credit of a new subscription, which excludes the bytes that are still buffered. */
    long initialCredit(long totalBytes) {
        creditBytes = totalBytes;
        consumedBytes = 0;
        return Math.max(1, totalBytes - bufferedBytes);
    }

    boolean owesCredit() {
        return consumedBytes > 0 && consumedBytes >= creditBytes / 2;
    }

    long takeCredit() {
        long bytes = consumedBytes;
        consumedBytes = 0;
        return bytes;
    }
}
