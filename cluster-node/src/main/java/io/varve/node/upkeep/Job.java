// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A kind of log maintenance that runs in steps, whenever the {@link JobScheduler} gives it a turn. A job never sleeps. <i>Confined to one thread
 * at a time.</i>
 */
public interface Job {

    /** The jobs, most urgent first. */
    enum Kind {
        REPAIR("repair", 100),
        /** H15: it runs only on a full disk. */
        SHRINKING("freeing deleted records", 500),
        /** The coordinators read these logs whenever they load. */
        INTERNAL_COMPACTION("compaction of internal topics", 500),
        COMPACTION("compaction", 500),
        REPLACED_LOGS("deleting replaced logs", 1000),
        /** H23: it leaves a full disk to the jobs that free more than they write. */
        ERASURE("erasing deleted records", 1000),
        SCRUB("scrubbing", 250);

        final String task;
        final long firstRetryNanos;

        Kind(String task, long firstRetryMillis) {
            this.task = task;
            this.firstRetryNanos = TimeUnit.MILLISECONDS.toNanos(firstRetryMillis);
        }

        boolean runsOn(DiskWatch.State disk) {
            return switch (disk) {
                case OK, SOFT -> this != SHRINKING;
                case FULL -> this != ERASURE;
                case OFFLINE -> false; // P36
            };
        }
    }

    /** The result of a step. */
    sealed interface Progress {}

    /**
     * The job is in the middle of its work. With 0 bytes it waits for another thread, and is asked again shortly.
     *
     * @param neededBytesPerSecond the rate below which its work would pile up, so that it does not yield to producers any further
     */
    record Moved(long bytes, double neededBytesPerSecond) implements Progress {}

    /** A piece of work has succeeded, which ends a series of failures. The next one is due after the pause. */
    record Completed(long bytes, Duration pause) implements Progress {}

    /** The job could do nothing, and is retried as after a failure. */
    record Stalled() implements Progress {}

    /** The step waits for other nodes. It keeps its turn, but no thread. */
    record Later(CompletableFuture<? extends Progress> result) implements Progress {}

    /** The job has no more work, ever. */
    record Ended() implements Progress {}

    /**
     * Continues the work. A job that throws is retried after a growing pause.
     *
     * @param maxBytes about how much to read and write; 0 while an operator has set the job's rate to 0
     */
    Progress step(long maxBytes) throws Exception;

    /** Releases the files and the space of unfinished work, because the job is removed or may not run for now. */
    default void suspend() {}
}
