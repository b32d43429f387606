// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

/**
 * The size at which a batch is full. <i>Immutable.</i>
 *
 * @param backlogBytes the size for a partition whose batches have to wait for earlier ones. A larger batch then adds no
 *     delay, and saves work on every replica
 * @param maxBytes the limit of that size when the round trip is long
 */
public record BatchSize(int bytes, int backlogBytes, int maxBytes) {
    private static final int DEFAULT_BYTES = 64 << 10;
    private static final int DEFAULT_BACKLOG_BYTES = 256 << 10;
    /** Batches grow only as far as this many still fit in the buffer memory. */
    private static final int MIN_BATCHES = 64;

    /** With a long round trip, a partition's five batches in flight may take about a third of the buffer memory. */
    private static final int MIN_DISTANT_BATCHES = 16;

    /** Five batches per round trip then carry about 400 MiB/s. */
    private static final int NANOS_PER_BYTE = 12;

    public static BatchSize fixed(int bytes) {
        return new BatchSize(bytes, bytes, bytes);
    }

    public static BatchSize defaultFor(long bufferMemoryBytes) {
        long backlogBytes = Math.min(DEFAULT_BACKLOG_BYTES, bufferMemoryBytes / MIN_BATCHES);
        long maxBytes = Math.min(16 << 20, bufferMemoryBytes / MIN_DISTANT_BATCHES);
        return new BatchSize(
                DEFAULT_BYTES, (int) Math.max(DEFAULT_BYTES, backlogBytes), (int) Math.max(DEFAULT_BYTES, maxBytes));
    }

    /** Returns the size for a partition with a backlog, whose leader needs at least this long to respond. */
    public int backlogBytes(long roundTripNanos) {
        // Powers of two let the batches share their arrays.
        return (int) Math.max(backlogBytes, Math.min(maxBytes, Long.highestOneBit(roundTripNanos / NANOS_PER_BYTE)));
    }
}
