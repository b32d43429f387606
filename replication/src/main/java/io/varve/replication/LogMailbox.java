// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.storage.Damage;
import io.varve.storage.LogException;
import io.varve.storage.LogListener;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Passes the log's progress from its I/O thread to the partition loop. Reports are coalesced: at most one event is queued, and it reads the
 * newest offsets. <i>Thread-safe.</i>
 */
final class LogMailbox implements LogListener, Runnable {
    private final PartitionLoop loop;
    private final ReplicaShell shell;
    private final AtomicBoolean posted = new AtomicBoolean();
    // These are written in this order and read in reverse, so that a reader never sees flushed above written.
    private volatile long writtenEndOffset;
    private volatile long flushedEndOffset;

    LogMailbox(PartitionLoop loop, ReplicaShell shell) {
        this.loop = loop;
        this.shell = shell;
    }

    @Override
    public void onProgress(long written, long flushed) {
        writtenEndOffset = written;
        flushedEndOffset = flushed;
        if (posted.compareAndSet(false, true)) {
            loop.post(this);
        }
    }

    @Override
    public void onFailure(LogException cause, long written, long flushed) {
        loop.post(() -> shell.logFailed(cause, written, flushed));
    }

    @Override
    public void onDamageFound(Damage damage) {
        loop.post(shell::damageFound);
    }

    @Override
    public void run() {
        posted.set(false); // Cleared before the reads, so that later progress posts a new event.
        long flushed = flushedEndOffset;
        long written = writtenEndOffset;
        shell.logProgressed(written, flushed);
    }
}
