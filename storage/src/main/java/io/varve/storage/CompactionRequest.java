// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.varve.loop.Ages;
import java.util.function.LongPredicate;

/**
 * The limits of one compaction pass. <i>Immutable.</i>
 *
 * @param ages decide which records are old enough, and which tombstones and markers have expired
 * @param highWatermark batches and markers at or above it are ignored
 * @param lastStableOffset the replica's own; the pass compacts only segments below it (T19)
 * @param isKnownProducer whether the replica still has state for a producer id; the last batches of other producers are not retained
 * @param keyMapBytes the heap that the key map may use, see {@link CompactionPass}
 * @param keysMax the number of keys that the map holds; it is lowered to what fits into {@code keyMapBytes}
 * @param space the disk space that the pass may use
 * @param horizonMax the pass removes no tombstone or marker that would raise the tombstone horizon above it (H12)
 */
public record CompactionRequest(
        Ages ages,
        long highWatermark,
        long lastStableOffset,
        LongPredicate isKnownProducer,
        long keyMapBytes,
        long keysMax,
        CompactionSpace space,
        long horizonMax) {
    /** The smallest key map, which has room for the keys of any batch of ordinary size. */
    public static final long KEY_MAP_BYTES_MIN = 64 << 10;

    /** The bytes that one key takes in the key map. */
    public static final int BYTES_PER_KEY = 30;

    /** The smallest {@link #keysMax}. */
    public static final int KEYS_MIN = 4;

    public CompactionRequest {
        keysMax = Math.max(KEYS_MIN, Math.min(keysMax, keyMapBytes / BYTES_PER_KEY));
        if (highWatermark < 0 || keyMapBytes < KEY_MAP_BYTES_MIN) {
            throw new IllegalArgumentException("invalid compaction request: high watermark " + highWatermark
                    + ", key map of " + keyMapBytes + " bytes (the minimum is " + KEY_MAP_BYTES_MIN + ")");
        }
    }

    /** Creates a request with unlimited disk space. */
    public CompactionRequest(
            Ages ages, long highWatermark, long lastStableOffset, LongPredicate isKnownProducer, long keyMapBytes) {
        this(
                ages,
                highWatermark,
                lastStableOffset,
                isKnownProducer,
                keyMapBytes,
                Long.MAX_VALUE,
                CompactionSpace.UNLIMITED,
                Long.MAX_VALUE);
    }

    /** Creates a request without a replica's state. Every producer counts as known, and the pass finds open transactions only in the log. */
    public CompactionRequest(Ages ages, long highWatermark, long keyMapBytes) {
        this(ages, highWatermark, highWatermark, producerId -> true, keyMapBytes);
    }

    /** Returns this request with a smaller key map, so that a simulation's few keys overflow it. */
    public CompactionRequest withKeysMax(long value) {
        return new CompactionRequest(
                ages, highWatermark, lastStableOffset, isKnownProducer, keyMapBytes, value, space, horizonMax);
    }

    public CompactionRequest withSpace(CompactionSpace value) {
        return new CompactionRequest(
                ages, highWatermark, lastStableOffset, isKnownProducer, keyMapBytes, keysMax, value, horizonMax);
    }

    public CompactionRequest withHorizonMax(long value) {
        return new CompactionRequest(
                ages, highWatermark, lastStableOffset, isKnownProducer, keyMapBytes, keysMax, space, value);
    }
}
