// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import org.jspecify.annotations.Nullable;

/**
 * The newest chunks of one log, in a ring buffer ordered oldest first. Invariant: every chunk begins where the previous one ends.
 *
 * <p><i>Confined to the partition loop.</i>
 */
public final class LogTail {
    private static final int FIRST_CAPACITY = 8;
    private static final @Nullable Chunk[] NO_CHUNKS = {};

    private final TailCache cache;
    private @Nullable Chunk[] ring = NO_CHUNKS; // allocated lazily, because most logs are idle
    private int head;
    private int count;

    /** The end offset of the newest chunk. Every lookup needs it, and this copy avoids the CPU cache misses of reading the chunk. */
    private long endOffset;
    /** The number of entries in the cache's eviction queue whose chunks were already truncated. That many evictions remove no chunk. */
    private int staleEvictions;

    LogTail(TailCache cache) {
        this.cache = cache;
    }

    /** Retains {@code chunk} and appends it. If it does not follow the newest chunk, the tail is cleared first. */
    public void add(Chunk chunk) {
        if (count > 0 && endOffset != chunk.baseOffset()) {
            clear();
        }
        if (count == ring.length) {
            grow();
        }
        ring[index(count)] = chunk.retain();
        count++;
        endOffset = chunk.endOffset();
        cache.added(this, chunk.sizeBytes());
    }

    /** Returns the chunk that contains {@code offset}, or null. The caller must retain it to use it after the loop's current event. */
    public @Nullable Chunk find(long offset) {
        if (count == 0 || offset >= endOffset) {
            return null;
        }
        Chunk newest = at(count - 1);
        if (offset >= newest.baseOffset()) {
            return newest;
        }
        if (offset < at(0).baseOffset()) {
            return null;
        }
        int low = 0;
        int high = count - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (at(middle).baseOffset() <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return at(low);
    }

    /** Returns the first offset in the tail, or {@code logEndOffset} if the tail is empty. */
    public long startOffset(long logEndOffset) {
        return count == 0 ? logEndOffset : at(0).baseOffset();
    }

    public int size() {
        return count;
    }

    /** Removes every chunk that ends above {@code offset}. */
    public void truncateTo(long offset) {
        while (count > 0 && endOffset > offset) {
            count--;
            endOffset = at(count).baseOffset();
            staleEvictions++;
            drop(index(count));
        }
    }

    public void clear() {
        truncateTo(Long.MIN_VALUE);
    }

    void evictOldest() {
        if (staleEvictions > 0) {
            staleEvictions--;
            return;
        }
        int oldest = head;
        head = (head + 1) % ring.length;
        count--;
        drop(oldest);
    }

    private void drop(int slot) {
        Chunk chunk = chunkIn(slot);
        ring[slot] = null;
        cache.removed(chunk.sizeBytes());
        chunk.release();
    }

    private Chunk at(int position) {
        return chunkIn(index(position));
    }

    private Chunk chunkIn(int slot) {
        Chunk chunk = ring[slot];
        if (chunk == null) {
            throw new IllegalStateException("no chunk in slot " + slot + " of " + count);
        }
        return chunk;
    }

    private int index(int position) {
        return (head + position) % ring.length;
    }

    private void grow() {
        @Nullable Chunk[] larger = new Chunk[Math.max(FIRST_CAPACITY, ring.length * 2)];
        for (int i = 0; i < count; i++) {
            larger[i] = at(i);
        }
        ring = larger;
        head = 0;
    }
}
