// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.testkit;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.SplittableRandom;

/**
 * One simulated file, with two copies of its contents: the page cache, which programs see, and the disk. Dirty sectors reach the disk
 * individually, at any time and in any order, or never.
 *
 * <p>Invariant: both arrays are zero beyond their sizes.
 *
 * <p><i>Confined to the {@code SimFs} lock.</i>
 */
final class SimFile implements SimNode {
    static final int SECTOR_BYTES = 512;
    private static final byte[] NOTHING = {};

    private byte[] cached = NOTHING;
    private int size;
    private byte[] disk = NOTHING;
    private int diskSize;
    /** Whether the arrays are shared with copies of this file, and must be cloned before a change. */
    private boolean shared;

    private final BitSet dirty = new BitSet();
    /** The smallest size since the last flush. After a power loss, the file may have any size from this one up. */
    private int smallestSize;
    /** Whether the disk may differ from the page cache. */
    private boolean diverged;
    /** Whether the file has a name, so that its bytes count as used, and whether it is in {@link SimTree}'s list of dirty files. */
    boolean named;

    boolean watched;
    /** Whether a failed flush has marked sectors as clean that may not be on disk. */
    private boolean flushFailed;
    /** The bytes that cannot be read. Writing them does not help. */
    final BitSet unreadable = new BitSet();

    int size() {
        return size;
    }

    /** Returns whether a power loss may change the file. */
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
        int from = Math.min(at, size); // a gap before the write is filled with zeros, which are dirty too
        size = Math.max(size, end);
        dirty.set(from / SECTOR_BYTES, (end - 1) / SECTOR_BYTES + 1);
        diverged = true;
    }

    /** Fills {@code into}, up to the end of the file. */
    int read(ByteBuffer into, long at) {
        int count = at >= size ? 0 : (int) Math.min(into.remaining(), size - at);
        into.put(cached, at >= size ? 0 : (int) at, count);
        return count;
    }

    void truncate(int newSize) {
        if (newSize < size) {
            makeWritable(0);
            Arrays.fill(cached, newSize, size, (byte) 0);
            unreadable.clear(newSize, size);
            size = newSize;
            smallestSize = Math.min(smallestSize, newSize);
            dirty.set(newSize / SECTOR_BYTES);
            diverged = true;
        }
    }

    /** Writes every dirty sector to the disk. Sectors that a failed flush marked as clean are not written. */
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

    /** Simulates a failed flush: a random subset of the dirty sectors reaches the disk, and all are marked as clean. */
    void failForce(SplittableRandom random) {
        writeBack(random, 2);
        dirty.clear();
        flushFailed = diverged;
    }

    /** Simulates background writeback of one in {@code oneIn} dirty sectors. They stay dirty, so a later version of them can still be lost. */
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

    /**
     * Simulates a power loss. Each dirty sector has its old or its new content, the size is the current or an earlier one, and unwritten
     * sectors are zeros.
     */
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

    /** Discards the page cache. */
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

    /** Simulates bit rot by flipping one bit in both the page cache and the disk. */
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

    /** Returns a fully durable file with the contents of this file's page cache. */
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
