// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.memory.StateMemory;
import io.varve.node.config.CompactionConfig;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.PartitionTable;
import io.varve.replication.BackgroundPace;
import io.varve.replication.Partition;
import io.varve.replication.StableLog;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionReport;
import io.varve.storage.CompactionRequest;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.PartitionLog;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the logs that are due, one after another and in small steps. Between steps it waits for the {@link BackgroundPace}, but never for so long
 * that the backlog would grow.
 *
 * <p>{@link #compactDueLogs} is <i>confined to one thread</i>; the other methods are <i>thread-safe</i>.
 */
public final class Compactor {

    private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);
    private static final long MAX_STEP_BYTES = 2 << 20;
    private static final long STEPS_PER_SECOND = 10;
    /** The pause while a finished segment waits for the log's writes, or a request for the partition's loop. */
    private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private static final long SURVEY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long a partition's loop may take to answer. A loop that has stopped never does. */
    private static final long ANSWER_SECONDS = 30;

    private final CompactionConfig config;
    private final LongSupplier bytesPerSecond;
    private final PartitionTable partitions;
    private final DiskWatch disk;
    private final StateMemory memory;
    private final BackgroundPace pace;
    private final InstantSource clock;
    private final CompactionBacklog backlog = new CompactionBacklog(System.nanoTime());
    private final LongAdder movedBytes = new LongAdder();
    private final CountDownLatch stopped = new CountDownLatch(1);

    /** @param bytesPerSecond the current limit, which a cluster config may change at any time */
    public Compactor(
            CompactionConfig config,
            LongSupplier bytesPerSecond,
            PartitionTable partitions,
            DiskWatch disk,
            StateMemory memory,
            BackgroundPace pace,
            InstantSource clock) {
        this.config = config;
        this.bytesPerSecond = bytesPerSecond;
        this.partitions = partitions;
        this.disk = disk;
        this.memory = memory;
        this.pace = pace;
        this.clock = clock;
    }

    /** Returns the uncompacted bytes of the logs that are due. */
    public long backlogBytes() {
        return backlog.bytes();
    }

    /** Returns the bytes that all passes have read and written. */
    public long movedBytes() {
        return movedBytes.sum();
    }

    private void survey() {
        Map<PartitionLog, Long> logs = new HashMap<>();
        for (HostedPartition hosted : partitions.all()) {
            if (hosted.log().settings().compaction().enabled()) {
                logs.put(hosted.log(), hosted.partition().highWatermark());
            }
        }
        backlog.survey(logs, clock.millis(), System.nanoTime());
    }

    /**
     * Gives every log that is due one pass. A failure in one log does not affect the others.
     *
     * @return how long to pause before the next call; zero if a log is compacted further than before
     * @throws CompactionFailure at the end, for all logs that have failed
     */
    public Duration compactDueLogs() throws InterruptedException, CompactionFailure {
        survey();
        List<String> failed = new ArrayList<>();
        Throwable first = null;
        boolean hasAdvanced = false;
        for (HostedPartition hosted : partitions.all()) {
            DiskWatch.State space = disk.now().state();
            if (stopped.getCount() == 0 || space == DiskWatch.State.FULL || space == DiskWatch.State.OFFLINE) {
                break; // Compaction needs free space before it frees any.
            }
            try {
                long before = hosted.log().compactedEndOffset();
                compact(hosted);
                hasAdvanced |= hosted.log().compactedEndOffset() > before;
            } catch (InterruptedException e) {
                throw e;
            } catch (Throwable e) { // Even an Error, as from a missing codec, must not stop the other logs.
                String name = hosted.partition().name();
                if (e instanceof LogException storage
                        && (storage.kind() == Kind.OUT_OF_RANGE || storage.kind() == Kind.CLOSED)) {
                    LOG.info("partition {}: compaction was interrupted and will be retried: {}", name, e.getMessage());
                } else {
                    failed.add(name);
                    first = first == null ? e : first;
                }
            }
        }
        if (first != null) {
            throw new CompactionFailure(failed, first);
        }
        return hasAdvanced ? Duration.ZERO : config.checkInterval();
    }

    /** Thrown when logs could not be compacted. They are retried. */
    public static final class CompactionFailure extends Exception {
        private static final long serialVersionUID = 1L;

        CompactionFailure(List<String> partitions, Throwable first) {
            super(
                    "%d partitions could not be compacted; the first failure was in %s: %s"
                            .formatted(
                                    partitions.size(),
                                    partitions.get(0),
                                    first instanceof LogException ? first.getMessage() : first.toString()),
                    first);
        }
    }

    private void compact(HostedPartition hosted) throws LogException, InterruptedException {
        long previousEndOffset = hosted.log().compactedEndOffset();
        Optional<CompactionPass> due = request(hosted).flatMap(hosted.log()::compaction);
        if (due.isEmpty()) {
            return;
        }
        try (CompactionPass pass = due.get()) {
            while (!pass.isDone()) {
                long stepBytes = Math.min(MAX_STEP_BYTES, bytesPerSecond.getAsLong() / STEPS_PER_SECOND);
                long began = System.nanoTime();
                long bytes = pass.step(stepBytes, clock.millis());
                movedBytes.add(bytes);
                if (began - backlog.surveyNanos() >= SURVEY_NANOS) {
                    survey();
                }
                if (stopped.await(pauseNanos(bytes, System.nanoTime() - began), TimeUnit.NANOSECONDS)) {
                    return;
                }
            }
            // T18: a reader that has read aborted records just before this pass removed them still needs their ranges.
            hosted.partition().abortedRecordsRemoved(previousEndOffset);
            logReport(hosted, pass.report());
        }
    }

    private long pauseNanos(long bytes, long stepNanos) {
        if (bytes == 0) {
            return WAIT_NANOS;
        }
        double shortest = 1e9 * bytes / bytesPerSecond.getAsLong() - stepNanos;
        double longest = 1e9 * bytes / backlog.neededBytesPerSecond() - stepNanos;
        long paced = pace.charge(bytes, Math.min((long) longest, BackgroundPace.MAX_PAUSE_NANOS));
        return Math.max((long) shortest, paced);
    }

    /** Returns empty if no pass is due, or if the replica cannot tell its last stable offset now. */
    private Optional<CompactionRequest> request(HostedPartition hosted) throws InterruptedException {
        // It is read first, so that the producer of every batch below it is among the ids unless it has expired.
        long highWatermark = hosted.partition().highWatermark();
        if (!hosted.log().isCompactionDue(clock.millis(), highWatermark)) {
            return Optional.empty();
        }
        return stableLog(hosted.partition()).map(stable -> {
            long[] producerIds = stable.producerIds();
            Arrays.sort(producerIds);
            return new CompactionRequest(
                    clock.millis(),
                    highWatermark,
                    stable.lastStableOffset(),
                    id -> Arrays.binarySearch(producerIds, id) >= 0,
                    memory.workBytes(config.keyMapBytes()));
        });
    }

    private Optional<StableLog> stableLog(Partition partition) throws InterruptedException {
        CompletableFuture<Optional<StableLog>> answer =
                partition.stableLog().completeOnTimeout(Optional.empty(), ANSWER_SECONDS, TimeUnit.SECONDS);
        while (!answer.isDone()) {
            if (stopped.await(WAIT_NANOS, TimeUnit.NANOSECONDS)) {
                return Optional.empty();
            }
        }
        return answer.join();
    }

    private static void logReport(HostedPartition hosted, CompactionReport report) {
        LOG.info(
                "partition {}: compacted below offset {}: removed {} records, from {} bytes to {} bytes{}",
                hosted.partition().name(),
                report.compactedTo(),
                report.records().removed(),
                report.sizeBytesBefore(),
                report.sizeBytesAfter(),
                report.complete()
                        ? ""
                        : "; the pass ended after " + report.keys()
                                + " keys, at the limit of compaction.key.map.bytes or of the free heap, or at an undecided transaction, so another pass follows");
        if (report.records().withoutKey() > 0) {
            LOG.warn(
                    "partition {}: {} records below offset {} have no key, so compaction never removes them;"
                            + " delete them with varve topic trim, or set cleanup.policy=compact,delete to expire them"
                            + " after retention.ms",
                    hosted.partition().name(),
                    report.records().withoutKey(),
                    report.compactedTo());
        }
    }

    /** Stops compaction after the current step. */
    public void stop() {
        stopped.countDown();
    }
}
