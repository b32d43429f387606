// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

/**
 * The size at which a batch is full. <i>Immutable.</i>
 *
 * @param backlogBytes the size for a partition whose batches have to wait for earlier ones. A larger batch then adds no
 *     delay, and saves work on every replica
 */
public record BatchSize(int bytes, int backlogBytes) {
    private static final int DEFAULT_BYTES = 64 << 10;
    private static final int DEFAULT_BACKLOG_BYTES = 256 << 10;
    /** Batches grow only as far as this many still fit in the buffer memory. */
    private static final int MIN_BATCHES = 64;

    public static BatchSize fixed(int bytes) {
        return new BatchSize(bytes, bytes);
    }

    public static BatchSize defaultFor(long bufferMemoryBytes) {
        long backlogBytes = Math.min(DEFAULT_BACKLOG_BYTES, bufferMemoryBytes / MIN_BATCHES);
        return new BatchSize(DEFAULT_BYTES, (int) Math.max(DEFAULT_BYTES, backlogBytes));
    }
}
