// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.broker.queue.hold.QueueHolds;
import io.varve.loop.Ages;
import io.varve.loop.LoopClock;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.Generations;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.metadata.runtime.SteadyTimer.Chore;
import io.varve.node.config.TimersConfig;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.PartitionTable;
import io.varve.replication.port.ReplicationCounters;
import io.varve.storage.DataDirectory;
import io.varve.storage.Durability;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs periodic housekeeping on one thread. A task that fails is retried at its next interval. <i>Thread-safe.</i> */
public record Upkeep(
        DataDirectory directory,
        PartitionTable partitions,
        DiskWatch disk,
        LoopClock clock,
        ReplicationCounters replication,
        QueueHolds queues,
        Supplier<MetadataImage> image) {

    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);
    private static final Duration STRAY_AGE = Duration.ofHours(24);

    /** How often a full disk is searched for something to free. */
    public static final Duration FULL_DISK_CHECK = Duration.ofSeconds(5);

    private static final Duration STRAY_CHECK = Duration.ofHours(1);
    private static final Duration STORE_TIMERS = Duration.ofSeconds(3);

    /** H22: a check with a longer interval first runs this long after the start, so that frequent restarts cannot prevent it. */
    public static final Duration FIRST_CHECK = Duration.ofSeconds(5);

    /** Schedules the tasks. They stop when the timer does. */
    public void start(SteadyTimer timer, TimersConfig intervals, Duration diskCheck) {
        timer.every("disk check", diskCheck, this::checkDisk);
        timer.every("retention", FIRST_CHECK, intervals.retentionCheck(), whileOnline(this::maintain));

        timer.every("freeing a full disk", FULL_DISK_CHECK, whileOnline(this::freeFullDisk));
        timer.every("timed flush", intervals.flush(), whileOnline(this::flush));
        timer.every("checkpoint", intervals.checkpoint(), whileOnline(this::checkpoint));
        timer.every(
                "erasing the journal",
                Erasure.interval(intervals.retentionCheck()),
                whileOnline(directory::eraseJournal));
        timer.every("storing timers", STORE_TIMERS, whileOnline(directory::storeTimers));
        timer.every("deleting stray logs", FIRST_CHECK, STRAY_CHECK, whileOnline(this::deleteStrays));
    }

    /** Measures free space now. */
    public void checkDisk() throws LogException {
        // An offline directory is not written again (P36).
        Optional<String> refusal = directory.failure().isEmpty() ? directory.probeSpace() : Optional.empty();
        disk.update(directory.freeBytes(), refusal);
        disk.measureSize();
    }

    /** Applies retention more often than usual, so that writes resume soon after an operator has lowered it or a queue has caught up. Leaders do so for their full followers too. */
    private void freeFullDisk() throws LogException {
        boolean isFull = disk.now().state() == DiskWatch.State.FULL;
        if (isFull) {
            deleteStrays();
        }
        boolean refusesForQueue = disk.isNearlyFull()
                && partitions.all().stream()
                        .anyMatch(hosted -> hosted.partition().hold().keepsExpired());
        if (isFull || refusesForQueue || replication.hasFullFollowers()) {
            maintain();
        }
    }

    private void maintain() {
        Ages ages = clock.ages();
        var unused = queues.retain(heldOffsets -> maintain(ages, heldOffsets)).exceptionally(failure -> {
            LOG.warn("retention failed", failure);
            return null;
        });
    }

    private void maintain(Ages ages, ToLongFunction<LogId> heldOffsets) {
        for (HostedPartition hosted : partitions.all()) {
            hosted.partition()
                    .hold()
                    .moveTo(heldOffsets.applyAsLong(hosted.partition().id()));
            var unused = hosted.partition().maintain(ages).whenComplete((start, failure) -> {
                if (failure != null
                        && hosted.log().failure().isEmpty()
                        && hosted.log().damage().isEmpty()) {
                    LOG.warn(
                            "partition {}: retention failed", hosted.partition().name(), failure);
                }
            });
        }
    }

    /** Moves the recovery point of logs that are not flushed before the acknowledgement. */
    private void flush() {
        for (HostedPartition hosted : partitions.all()) {
            boolean worthwhile = hosted.log().settings().durability() == Durability.WRITTEN
                    && hosted.log().failure().isEmpty()
                    && hosted.log().flushedEndOffset() < hosted.log().writtenEndOffset();
            if (worthwhile) {
                var unused = hosted.log().flush().whenComplete((none, failure) -> {
                    if (failure != null) {
                        LOG.warn(
                                "partition {}: flush failed", hosted.partition().name(), failure);
                    }
                });
            }
        }
    }

    private void checkpoint() throws LogException {
        try {
            directory.checkpoint();
        } catch (LogException e) {
            if (e.kind() != LogException.Kind.DISK_FULL) { // Health reports that already.
                throw e;
            }
        }
    }

    private void deleteStrays() throws LogException {
        while (directory.deleteOldestStray(strayCutoff(clock.ages(), disk.now().state(), image.get()))) {
            checkDisk();
        }
    }

    /**
     * Returns the time before which a log must have been set aside to be deleted. A topic that was deleted while the node was down leaves
     * such logs, so a full disk does not keep them (H15). After a forced recovery of the quorum, though, they may be the only copy of a topic
     * that the metadata has lost, and its operator gets the whole day.
     */
    static long strayCutoff(Ages ages, DiskWatch.State disk, MetadataImage image) {
        return disk == DiskWatch.State.FULL && Generations.of(image.index()) == 0
                ? Long.MAX_VALUE
                : ages.cutoff(STRAY_AGE.toMillis());
    }

    /** Skips the task once the directory is offline (P36), where it would only report the same failure again. */
    private Chore whileOnline(Chore chore) {
        return () -> {
            if (directory.failure().isEmpty()) {
                chore.run();
            }
        };
    }
}
