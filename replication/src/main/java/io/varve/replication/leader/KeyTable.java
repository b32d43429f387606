// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.producer.KeyTableMemory;

/**
 * An upper bound for the end of each key's newest record (T33). A slot has the exact end for the key that was written to it last, and one bound
 * for all its other keys, which starts at the floor. So a bound is too high only if two other keys of its slot were written since, and it never
 * falls. <i>Confined to the partition loop.</i>
 */
final class KeyTable {
    private static final int FIRST_SLOTS = 256;
    private static final int SLOTS_MAX = 1 << 16;
    private static final int SLOT_BYTES = Integer.BYTES + 2 * Long.BYTES;

    /** The log end offset when the table was created. Nothing is known about the keys before it. */
    final long floor;

    private final KeyTableMemory memory;
    private int[] hashes = {0};
    private long[] ends;
    private long[] otherEnds;

    KeyTable(long floor, KeyTableMemory memory) {
        this.floor = floor;
        this.memory = memory;
        this.ends = new long[] {floor};
        this.otherEnds = new long[] {floor};
        grow();
    }

    void put(int hash, long endOffset) {
        int slot = slot(hash);
        if (hashes[slot] != hash) {
            hashes[slot] = hash;
            otherEnds[slot] = ends[slot];
        }
        ends[slot] = endOffset;
    }

    /** Returns an offset at and after which no record has a key with this hash. */
    long end(int hash) {
        int slot = slot(hash);
        return isExact(hash) ? ends[slot] : otherEnds[slot];
    }

    boolean isExact(int hash) {
        return hashes[slot(hash)] == hash;
    }

    /** The keys of a partition share the remainder of their hashes, so the slot comes from the high bits of a product. */
    private int slot(int hash) {
        return (int) (Integer.toUnsignedLong(hash * 0x9e3779b9) * hashes.length >>> Integer.SIZE);
    }

    /** Divides each slot, if the memory allows it. The parts inherit its bounds. */
    void grow() {
        int before = hashes.length;
        int slots = Math.max(FIRST_SLOTS, 4 * before);
        if (slots > SLOTS_MAX || !memory.tryCharge((long) (slots - before) * SLOT_BYTES, before == 1)) {
            return;
        }
        int[] newHashes = new int[slots];
        long[] newEnds = new long[slots];
        long[] newOtherEnds = new long[slots];
        for (int slot = 0; slot < slots; slot++) {
            int old = slot / (slots / before);
            newHashes[slot] = hashes[old];
            newEnds[slot] = ends[old];
            newOtherEnds[slot] = otherEnds[old];
        }
        hashes = newHashes;
        ends = newEnds;
        otherEnds = newOtherEnds;
    }

    void release() {
        memory.release((long) (hashes.length - 1) * SLOT_BYTES);
    }
}
