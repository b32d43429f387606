// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the bytes that are durable in the journal and wait in memory to be written to their segments.
 *
 * <p>Those bytes must be written even if the disk has filled up (P36). The budget is therefore available only while a file of its size
 * reserves the space. That file is deleted when recovery begins, and when a segment finds no room.
 *
 * <p><i>Thread-safe.</i>
 */
public final class WriteBehindBudget {
    private static final Logger LOG = LoggerFactory.getLogger(WriteBehindBudget.class);
    private static final int WRITE_BYTES = 64 << 10;

    /** The reserve takes at most this fraction of the free space. */
    private static final int FREE_SPACE_DIVISOR = 16;

    private final FileStore files;
    private final Path directory;
    private final Path reserve;
    private final long limitBytes;
    private final AtomicLong freeBytes;
    private volatile boolean reserved; // changed under this

    private boolean closed; // guarded by this

    WriteBehindBudget(FileStore files, Path journalDirectory, long limitBytes) {
        this.files = files;
        this.reserve = journalDirectory.resolve("reserve");
        this.limitBytes = limitBytes;
        this.directory = journalDirectory;
        this.freeBytes = new AtomicLong(limitBytes);
    }

    /** Takes {@code bytes} from the budget if it has that many. */
    public boolean tryAcquire(long bytes) {
        return reserved && freeBytes.getAndUpdate(free -> free >= bytes ? free - bytes : free) >= bytes;
    }

    public void release(long bytes) {
        freeBytes.addAndGet(bytes);
    }

    /** Makes the budget available. If the space cannot be reserved, logs keep writing each batch to their segments. */
    synchronized void reserveDiskSpace() {
        try {
            if (closed || reserved || limitBytes == 0 || files.freeBytes(directory) / FREE_SPACE_DIVISOR < limitBytes) {
                return;
            }
            try (StoreFile file = files.open(reserve, FileStore.Mode.REPLACE)) {
                ByteBuffer zeros = ByteBuffer.allocate((int) Math.min(WRITE_BYTES, limitBytes));
                for (long at = 0; at < limitBytes; at += zeros.capacity()) {
                    file.writeFully(zeros.clear(), at);
                }
            }
            reserved = true;
        } catch (IOException e) {
            LOG.warn("{} could not be written, so writes to many partitions will be slower: {}", reserve, e.toString());
            releaseDiskSpace();
        }
    }

    boolean isReserved() {
        return reserved;
    }

    /** Suspends the budget, and returns whether it was available. */
    synchronized boolean releaseDiskSpace() {
        boolean was = reserved;
        reserved = false;
        try {
            if (files.exists(reserve)) {
                files.delete(reserve);
            }
        } catch (IOException e) {
            LOG.warn("{} could not be deleted: {}", reserve, e.toString());
        }
        return was;
    }

    /** No file is written after this returns. */
    synchronized void close() {
        closed = true;
    }
}
