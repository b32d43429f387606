// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Damage;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether a log has failed, is damaged or is closed. A failed log can be reopened, except after a failed flush (P36). Damage and
 * closing are permanent.
 *
 * <p>Any thread may read the state. Only the log's I/O task changes it, except that a simulated crash calls {@link #close}.
 */
public final class LogHealth {
    private final LogId id;
    private final LogOffsets offsets;
    private volatile @Nullable Damage damage;
    /** The latest damage that a read or the scrub confirmed while the log was in service. {@link #mark} records its offset. */
    private volatile @Nullable Damage found;
    /** The checkpoint that is kept for a log whose damage was found while it was open. */
    private volatile @Nullable Checkpoint checkpointBefore;

    private volatile @Nullable LogException failure;
    private volatile boolean closed;

    LogHealth(LogId id, LogOffsets offsets) {
        this.id = id;
        this.offsets = offsets;
    }

    @Nullable
    public Damage damage() {
        return damage;
    }

    @Nullable
    LogException failure() {
        return failure;
    }

    /** Returns whether the log can be read: it is neither damaged nor closed. */
    public boolean isReadable() {
        return damage == null && !closed;
    }

    /** Returns whether the log's files can be written: it has not failed and is not closed. */
    boolean isRunning() {
        return failure == null && !closed;
    }

    public boolean isUsable() {
        return damage == null && isRunning();
    }

    public void requireReadable() throws LogException {
        Damage known = damage;
        if (known != null) {
            throw exception(known);
        }
        if (closed) {
            throw new LogException(Kind.CLOSED, "log " + id + " is closed");
        }
    }

    void requireRunning() throws LogException {
        if (closed) {
            throw new LogException(Kind.CLOSED, "log " + id + " is closed");
        }
        LogException known = failure;
        if (known != null) {
            throw new LogException(Kind.CLOSED, "log " + id + " has already failed: " + known.getMessage());
        }
    }

    public void requireUsable() throws LogException {
        requireReadable();
        requireRunning();
    }

    public LogException exception(Damage at) {
        return new LogException(Kind.DAMAGED, "log " + id + ": damaged at offset " + at.offset() + ": " + at.detail());
    }

    /** Returns the checkpoint to store. It is null for a log that was already damaged when it was opened, whose stored checkpoint is kept. */
    @Nullable
    Checkpoint checkpoint() {
        return damage != null ? checkpointBefore : offsets.checkpoint();
    }

    /** Records confirmed damage. The log stays in service until {@link #mark} is called. */
    public void found(Damage confirmed) {
        found = confirmed;
    }

    /** Takes the log out of service and freezes its checkpoint, so that the next start does not consider the log intact. */
    Damage mark(String detail) {
        Damage known = found;
        Damage marked = new Damage(known == null ? offsets.start() : known.offset(), detail);
        damaged(marked, offsets.checkpoint());
        return marked;
    }

    /** Sets the checkpoint before the damage, so that a thread that sees the damage also sees the checkpoint. */
    void damaged(Damage at, @Nullable Checkpoint before) {
        checkpointBefore = before;
        damage = at;
    }

    void failed(LogException cause) {
        failure = cause;
    }

    void reopened() {
        failure = null;
    }

    void close() {
        closed = true;
    }
}
