// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Closes the holes of a log, and reads batches for other replicas. The methods block on file I/O, and their futures complete on the I/O
 * pool. <i>Thread-safe</i>, but only one patch or fill of a log may run at a time.
 */
public interface LogRepair {
    /** The result of one step. */
    enum Outcome {
        /** The log has changed, and another step may follow at once. */
        APPLIED,
        /** Nothing is left to do. */
        DONE,
        /** The batches are not an acceptable copy (H11). */
        REFUSED,
        /** The log is changing, so the step must be repeated later. */
        RETRY
    }

    /**
     * Returns intact batches from the one that contains {@code offset}, up to {@code endOffset} and about {@code maxBytes}. The result is
     * empty unless this log has that batch in this leader epoch (H2).
     */
    Optional<Donation> donate(long offset, long endOffset, int leaderEpoch, int maxBytes) throws LogException;

    /** Verifies the batches, and writes those that belong into the hole that begins at {@code offset} (H3). */
    CompletableFuture<Outcome> patch(long offset, Donation donation) throws LogException;

    /** Replaces the next part of the offsets that these empty batches and markers cover, whether it is intact or not (H13). */
    CompletableFuture<Outcome> fill(ByteBuffer fillers) throws LogException;

    /** Closes the holes that have become readable, as after an outage of the disk or a restored file. */
    CompletableFuture<Void> recheck();

    /** Returns whether the log has no holes, but still has {@code .salvaged}, {@code .tail} or {@code .unreadable} files. It does not block. */
    boolean hasKeptFiles();

    /** Deletes those files, unless a hole is found first. The caller must have verified another copy (H10). */
    CompletableFuture<Void> deleteKeptFiles();

    /** Deletes a damaged producer snapshot at the log start offset, of which no copy is left. */
    void abandonStartSnapshot() throws LogException;
}
