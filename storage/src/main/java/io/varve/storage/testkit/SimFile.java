// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.testkit;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.SplittableRandom;

/**
 * The contents of one simulated file twice: as programs see them, and as the disk has them. In between lies the page cache, which goes to the disk sector by
 * sector, at any time and in any order, or never.
 *
 * <p>Invariant: both arrays are zero behind their sizes.
 *
 * <p><i>confined to the {@code SimFs} lock</i>
 */
final class SimFile implements SimNode {
    static final int SECTOR_BYTES = 512;
    private static final byte[] NOTHING = {};

    private byte[] cached = NOTHING;
    private int size;
    private byte[] disk = NOTHING;
    private int diskSize;
    /** The arrays belong to copies of this file as well, and are cloned before they change. */
    private boolean shared;

    private final BitSet dirty = new BitSet();
    /** Sizes the file has had since the last flush: the disk may know any of them. */
    private int smallestSize;
    /** The disk may have something else than programs see. */
    private boolean diverged;
    /** Whether a name stands for it, so that its bytes count, and whether {@link SimTree} looks at it when the power goes. */
    boolean named;

    boolean watched;
    /** A flush failed: some of that is not marked as dirty any more. */
    private boolean flushFailed;

    int size() {
        return size;
    }

    /** Whether a power loss may change it. */
    boolean isDirty() {
        return diverged;
    }

    private void makeWritable(int capacity) {
        if (shared) {
            cached = Arrays.copyOf(cached, Math.max(capacity, cached.length));
            disk = disk.clone();
            shared = false;
        } else if (capacity > cached.length) {
            cached = Arrays.copyOf(cached, Math.max(capacity, cached.length * 2));
        }
    }

    void write(ByteBuffer source, int length, int at) {
        if (length == 0) {
            return;
        }
        int end = at + length;
        makeWritable(end);
        source.get(cached, at, length);
        int from = Math.min(at, size); // a gap before the write is zeros, written too
        size = Math.max(size, end);
        dirty.set(from / SECTOR_BYTES, (end - 1) / SECTOR_BYTES + 1);
        diverged = true;
    }

    /** Fills {@code into} as far as the file goes. */
    int read(ByteBuffer into, long at) {
        int count = at >= size ? 0 : (int) Math.min(into.remaining(), size - at);
        into.put(cached, at >= size ? 0 : (int) at, count);
        return count;
    }

    void truncate(int newSize) {
        if (newSize < size) {
            makeWritable(0);
            Arrays.fill(cached, newSize, size, (byte) 0);
            size = newSize;
            smallestSize = Math.min(smallestSize, newSize);
            dirty.set(newSize / SECTOR_BYTES);
            diverged = true;
        }
    }

    /** Every dirty sector reaches the disk; one that a failed flush left clean does not. */
    void force() {
        if (!diverged) {
            return;
        }
        makeWritable(0);
        resizeDisk(size);
        for (int sector = dirty.nextSetBit(0); sector >= 0; sector = dirty.nextSetBit(sector + 1)) {
            toDisk(sector);
        }
        smallestSize = size;
        dirty.clear();
        diverged = flushFailed;
    }

    private void resizeDisk(int newSize) {
        if (newSize < diskSize) {
            Arrays.fill(disk, newSize, diskSize, (byte) 0);
        } else if (newSize > disk.length) {
            disk = Arrays.copyOf(disk, Math.max(newSize, disk.length * 2));
        }
        diskSize = newSize;
    }

    private void toDisk(int sector) {
        int from = sector * SECTOR_BYTES;
        int end = Math.min(from + SECTOR_BYTES, size);
        if (end > from) {
            if (end > diskSize) {
                resizeDisk(end);
            }
            System.arraycopy(cached, from, disk, from, end - from);
        }
    }

    /** A flush that failed: the kernel takes the pages for clean from now on, and nobody knows what reached the disk. */
    void failForce(SplittableRandom random) {
        writeBack(random, 2);
        dirty.clear();
        flushFailed = diverged;
    }

    /** The kernel writes one in {@code oneIn} dirty sectors on its own. They stay dirty: a later state of them may be lost. */
    void writeBack(SplittableRandom random, int oneIn) {
        if (!diverged) {
            return;
        }
        makeWritable(0);
        for (int sector = dirty.nextSetBit(0); sector >= 0; sector = dirty.nextSetBit(sector + 1)) {
            if (random.nextInt(oneIn) == 0) {
                toDisk(sector);
            }
        }
    }

    /** What a power loss leaves: each dirty sector old or new, a size of now or before; sectors that were never written are zeros. */
    void losePower(SplittableRandom random) {
        if (!diverged) {
            return;
        }
        writeBack(random, 1 + random.nextInt(4));
        int newSize = switch (random.nextInt(4)) {
            case 0 -> diskSize;
            case 1 -> size;
            case 2 -> between(random, Math.min(smallestSize, diskSize), Math.max(size, diskSize));
            default -> Math.min(smallestSize, diskSize);
        };
        // sizes below what was flushed are possible only after a truncation
        resizeDisk(Math.max(newSize, smallestSize));
        dropCache();
    }

    /** What the disk has is all there is. */
    private void dropCache() {
        size = diskSize;
        cached = Arrays.copyOf(disk, size);
        smallestSize = size;
        dirty.clear();
        diverged = false;
        flushFailed = false;
    }

    private static int between(SplittableRandom random, int low, int high) {
        return low + random.nextInt(high - low + 1);
    }

    /** Rot: changes one bit as programs see it and as the disk has it. */
    void flip(long bit) {
        makeWritable(0);
        int at = (int) (bit / Byte.SIZE);
        byte mask = (byte) (1 << (bit % Byte.SIZE));
        cached[at] ^= mask;
        if (at < diskSize) {
            disk[at] ^= mask;
        }
    }

    byte[] contents() {
        return Arrays.copyOf(cached, size);
    }

    /** A file of what programs see, all of it durable. */
    SimFile copy() {
        SimFile copy = new SimFile();
        copy.cached = cached;
        copy.size = size;
        copy.disk = cached;
        copy.diskSize = size;
        copy.smallestSize = size;
        copy.shared = true;
        shared = true;
        return copy;
    }
}
