// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * Receives the progress of one log's staged chunks. It is called on an I/O thread, one call at a time per log, in
 * order. An implementation must only post to its partition loop: it must not block or throw.
 */
public interface LogListener {
    /** Ignores every event. */
    LogListener NONE = new LogListener() {
        @Override
        public void onProgress(long writtenEndOffset, long flushedEndOffset) {}

        @Override
        public void onFailure(LogException cause, long writtenEndOffset, long flushedEndOffset) {}
    };

    /**
     * Reports that all records below {@code writtenEndOffset} have been handed to the kernel, and that all below
     * {@code flushedEndOffset} are on disk. Only a truncation lowers these offsets, and
     * {@code flushedEndOffset <= writtenEndOffset}.
     */
    void onProgress(long writtenEndOffset, long flushedEndOffset);

    /**
     * Reports that the log has failed, so a leader must resign. Both offsets are exact. Chunks staged beyond
     * {@code writtenEndOffset} are dropped, although some of their bytes may be on disk and a restart may find whole
     * batches of them. The log refuses {@link PartitionLog#stage} and reports no progress until
     * {@link PartitionLog#reopen()}. Called once per failure.
     */
    void onFailure(LogException cause, long writtenEndOffset, long flushedEndOffset);

    /**
     * Reports a new {@link PartitionLog#holes hole} that a read or the scrub has found (H1). The log stays in
     * service unless the listener calls {@link PartitionLog#markDamaged}.
     */
    default void onDamageFound(Damage damage) {}

    /**
     * Reports that a new segment begins at {@code baseOffset}. This is a good time to write a producer snapshot (P41),
     * from another thread.
     */
    default void onRoll(long baseOffset) {}
}
