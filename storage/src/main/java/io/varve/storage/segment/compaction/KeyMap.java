// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.storage.CompactionRequest;
import java.util.Arrays;

/**
 * Maps the hash of each key to its highest offset. It is a single array with open addressing, and allocates no object per key. It grows up to its
 * limit, so that a log with few keys gets a map that fits into the processor's caches.
 *
 * <p><i>Confined to one thread.</i>
 */
final class KeyMap {
    static final long ABSENT = -1;

    private static final int SLOT_LONGS = 3;
    private static final int SLOT_BYTES = SLOT_LONGS * Long.BYTES;

    private static final int MIN_SLOTS = 4096;
    /** The old array exists beside the new one while the map grows, and this factor keeps it small. */
    private static final int GROWTH = 8;

    // Each slot has the two halves of the hash, which are both 0 if it is free, and the offset.
    private long[] slots;
    private int capacity;
    private final int maxCapacity;
    private final long maxKeys;
    private long keys;

    KeyMap(long bytes) {
        maxCapacity = (int) Math.min(bytes / SLOT_BYTES, Integer.MAX_VALUE / SLOT_LONGS - 1);
        maxKeys = Math.min(bytes / CompactionRequest.BYTES_PER_KEY, maxCapacity - 1L);
        capacity = capacityAbove(Math.min(MIN_SLOTS, maxCapacity) - 1);
        slots = new long[capacity * SLOT_LONGS];
    }

    private int capacityAbove(int slotCount) {
        int result = maxCapacity;
        while (result / GROWTH > slotCount) {
            result /= GROWTH;
        }
        return result;
    }

    private void grow() {
        long[] old = slots;
        capacity = capacityAbove(capacity);
        slots = new long[capacity * SLOT_LONGS];
        for (int at = 0; at < old.length; at += SLOT_LONGS) {
            if (old[at + 1] != 0) {
                System.arraycopy(old, at, slots, find(old[at], old[at + 1]), SLOT_LONGS);
            }
        }
    }

    long keys() {
        return keys;
    }

    long maxKeys() {
        return maxKeys;
    }

    long maxSizeBytes() {
        return (long) maxCapacity * SLOT_BYTES;
    }

    /** Removes all keys, and keeps the array. */
    void clear() {
        Arrays.fill(slots, 0);
        keys = 0;
    }

    /** Records the key's offset unless a higher one is known. Returns false, and records nothing, if the key is new and the map is full. */
    boolean put(KeyHash hash, long offset) {
        return put(hash.high(), hash.low(), offset);
    }

    boolean put(long high, long low, long offset) {
        if (capacity < maxCapacity && keys >= capacity / 2) {
            grow();
        }
        int at = find(high, nonZero(low));
        if (isFree(at)) {
            if (keys == maxKeys) {
                return false;
            }
            keys++;
            slots[at] = high;
            slots[at + 1] = nonZero(low);
            slots[at + 2] = offset;
        } else {
            slots[at + 2] = Math.max(slots[at + 2], offset);
        }
        return true;
    }

    /** Returns the key's highest offset, or {@link #ABSENT}. */
    long get(KeyHash hash) {
        return get(hash.high(), hash.low());
    }

    long get(long high, long low) {
        int at = find(high, nonZero(low));
        return isFree(at) ? ABSENT : slots[at + 2];
    }

    private int find(long high, long low) {
        int slot = (int) Math.multiplyHigh(high >>> 1, (long) capacity << 1);
        while (true) {
            int at = slot * SLOT_LONGS;
            if (isFree(at) || (slots[at] == high && slots[at + 1] == low)) {
                return at;
            }
            slot = slot + 1 == capacity ? 0 : slot + 1;
        }
    }

    private boolean isFree(int at) {
        return slots[at] == 0 && slots[at + 1] == 0;
    }

    private static long nonZero(long low) {
        return low == 0 ? 1 : low;
    }
}
