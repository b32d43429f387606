// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Ages;
import io.varve.storage.AbortedRange;
import io.varve.storage.EpochEntry;
import io.varve.storage.TimestampOffset;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The records of a tiered partition in the object store, as its leader uses them in one leader epoch. Followers have none.
 *
 * <p>No method blocks or throws, and a future may complete on any thread. The message of a failed future is shown to the client as a
 * retriable error, after the partition's name. <i>Thread-safe.</i>
 */
public interface RemoteLog {
    /** The result of {@link #reconcile} if the local log stays as it is. */
    long NO_RESET = -1;

    /** Opens the remote logs of a node. */
    interface Opener {
        /**
         * Called on the partition's loop, once per leader epoch, when the local log is recovered and written. The claim (O4) starts now.
         *
         * @param reconciles whether the replica leads only after {@link #reconcile} has completed (O5); the local log does not change until then
         */
        RemoteLog open(LocalLog local, boolean reconciles);
    }

    /**
     * The manifest as this leader last read or committed it. <i>Immutable.</i>
     *
     * @param logStartOffset the manifest's log start, or the higher one that this leader has decided during an outage (O8); -1 while the manifest
     *     is unknown (O9). Clients see the lower of this and the local start.
     * @param endOffset the remote end; -1 while the manifest is unknown
     * @param epochs the leader epochs of the remote records, oldest first
     * @param isClaimed whether this leader has committed its epoch and has found no conflict and no higher epoch. Only then is the local log
     *     deleted, below {@code logStartOffset} and by local retention below {@code endOffset} (O6). An outage does not clear it.
     * @param conflict why the log and the manifest disagree (O4), or empty
     * @param storeError why the last call of the store failed, or empty if it succeeded
     */
    record Status(
            long logStartOffset,
            long endOffset,
            long sizeBytes,
            List<EpochEntry> epochs,
            boolean isClaimed,
            String conflict,
            String storeError) {
        public static final Status UNKNOWN = new Status(-1, -1, 0, List.of(), false, "", "");

        public boolean isKnown() {
            return logStartOffset >= 0;
        }
    }

    /** Consecutive whole batches whose checksums were verified. The receiver must call {@link #release} once. */
    interface Block {
        /** Returns the batches, from position to limit. The receiver changes neither the bytes nor the position. */
        ByteBuffer batches();

        /** Returns at least the aborted transactions that have records or their marker among the batches, in any order. */
        List<AbortedRange> aborted();

        void release();
    }

    /** Returns the current status. It is called for every delivery, so it must be a volatile read. */
    Status status();

    /**
     * Completes when the claim after an unclean election is decided (O5), with the remote end to which the local log must be reset, or with
     * {@link #NO_RESET}, also for a conflict. It waits out an outage and never fails. It is called only if the log was opened for it. Uploads can
     * begin when {@link LocalLog#stableOffset} is no longer negative, which is after the reset.
     */
    CompletableFuture<Long> reconcile();

    /** Hands over the encoded producer state for the reset that {@link #reconcile} has called for, once. It is null if the store has none. */
    default @Nullable ByteBuffer takeProducers() {
        return null;
    }

    /** Returns an offset below which all records were uploaded before this time, or 0 (O6). */
    default long uploadedBefore(long millis) {
        return 0;
    }

    /**
     * Loads the block that has the batch with {@code offset} (O10). It is called only while the status is known, and fails if the offset is not
     * in the manifest. The reader copies what it may take and releases the block at once, so it may ask for the same block again.
     *
     * @param isSequential whether this reader's previous read was remote too, so that reading ahead is worthwhile
     */
    CompletableFuture<Block> read(long offset, boolean isSequential);

    /**
     * Finds the first record from {@code fromOffset} on and below {@code endOffset} whose timestamp is {@code timestampMillis} or later (O11).
     * Records below the log start are skipped. It is called only while the status is known, and fails if a part of the range is missing.
     */
    CompletableFuture<Optional<TimestampOffset>> offsetForTimestamp(
            long timestampMillis, long fromOffset, long endOffset);

    /**
     * Commits a log start of at least {@code offset}, which is at most the high watermark, and completes when {@link #status} shows it (O7). The
     * caller has checked the lease, and then moves the local start. It fails if the store is unavailable, except where O8 lets a mirror go on (O20).
     */
    CompletableFuture<Void> trim(long offset);

    /**
     * Applies total retention in the background (O7, O8). It is called at each periodic maintenance of a leader, except on a mirror (O20).
     * The local start follows the new {@link Status#logStartOffset} at the next maintenance. The retention and the trims of a compacted log stay
     * local (O16), so its remote log gets only the time.
     *
     * @param localExpiredOffset the offset below which total retention would delete the local log if there were no remote records, or 0 if it
     *     would delete nothing. It counts only once all remote records have expired (O8).
     */
    void expire(Ages ages, long localExpiredOffset);

    /** Called once when the leader epoch has ended on this node. Pending futures may then fail, but those of reads and trims must complete. */
    void close();
}
