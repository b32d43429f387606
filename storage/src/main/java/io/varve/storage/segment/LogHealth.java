// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Damage;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import org.jspecify.annotations.Nullable;

/**
 * What is wrong with a log. One that has failed may be reopened (not after a failed flush, P36); one that is damaged or closed stays so.
 *
 * <p>Anybody may ask. Changes are for the log's I/O task, but for {@link #close} when the process died.
 */
final class LogHealth {
    private final LogId id;
    private final LogOffsets offsets;
    private volatile @Nullable Damage damage;
    /** What a read or the scrub found last while the log was in service; a mark names its place. */
    private volatile @Nullable Damage found;
    /** What the checkpoint file goes on saying of a log whose damage was found while it was open. */
    private volatile @Nullable Checkpoint checkpointBefore;

    private volatile @Nullable LogException failure;
    private volatile boolean closed;

    LogHealth(LogId id, LogOffsets offsets) {
        this.id = id;
        this.offsets = offsets;
    }

    @Nullable
    Damage damage() {
        return damage;
    }

    @Nullable
    LogException failure() {
        return failure;
    }

    /** Neither damaged nor closed: it can be read. */
    boolean isReadable() {
        return damage == null && !closed;
    }

    /** Neither failed nor closed: its files can be written. */
    boolean isRunning() {
        return failure == null && !closed;
    }

    boolean isUsable() {
        return damage == null && isRunning();
    }

    void requireReadable() throws LogException {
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

    void requireUsable() throws LogException {
        requireReadable();
        requireRunning();
    }

    LogException exception(Damage at) {
        return new LogException(Kind.DAMAGED, "log " + id + ": damaged at offset " + at.offset() + ": " + at.detail());
    }

    /** What the checkpoint file is to say; null for a log that was opened damaged, whose last checkpoint stays as it is. */
    @Nullable
    Checkpoint checkpoint() {
        return damage != null ? checkpointBefore : offsets.checkpoint();
    }

    /** The log goes on until somebody marks it. */
    void found(Damage confirmed) {
        found = confirmed;
    }

    /** The next start must not find the log whole: the checkpoint file goes on saying what it says now. */
    Damage mark(String detail) {
        Damage known = found;
        Damage marked = new Damage(known == null ? offsets.start() : known.offset(), detail);
        damaged(marked, offsets.checkpoint());
        return marked;
    }

    /** In this order: whoever sees the damage sees the checkpoint. */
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
