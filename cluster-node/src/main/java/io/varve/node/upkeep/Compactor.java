// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.loop.LoopClock;
import io.varve.memory.StateMemory;
import io.varve.metadata.topic.TopicNames;
import io.varve.node.config.CompactionConfig;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.PartitionTable;
import io.varve.record.Sizes;
import io.varve.replication.BackgroundPace;
import io.varve.replication.Partition;
import io.varve.replication.StableLog;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionReport;
import io.varve.storage.CompactionRequest;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the logs that are due, one after another and in small steps. Between steps it waits for the {@link BackgroundPace}, but never for so long
 * that the backlog would grow. Internal topics are compacted between the steps of a long pass. On a full disk, every record that may be compacted is
 * due (H16).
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

    /** A pass that may interrupt another one takes this fraction of a key map. */
    private static final long URGENT_MAP_DIVISOR = 8;

    /** Without more room, a pass that has skipped segments is repeated only after this multiple of its duration. */
    private static final long SHORTAGE_PAUSE_FACTOR = 10;

    /** The results of one call of {@link #compactDueLogs}. */
    private static final class Round {
        final Set<String> failed = new LinkedHashSet<>();

        @Nullable
        Throwable firstFailure;

        boolean hasAdvanced;
    }

    /** A log's latest pass has skipped segments, the smallest of which needs this room. */
    private record Shortage(long neededBytes, long retryAtNanos) {}

    private final CompactionConfig config;
    private final LongSupplier bytesPerSecond;
    private final PartitionTable partitions;
    private final CompactionDisk disk;
    private final StateMemory memory;
    private final BackgroundPace pace;
    private final LoopClock clock;
    private final CompactionBacklog backlog = new CompactionBacklog(System.nanoTime());
    private final LongAdder movedBytes = new LongAdder();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Map<LogId, Shortage> shortages = new HashMap<>();
    private long urgentAtNanos = System.nanoTime();

    /** @param bytesPerSecond the current limit, which a cluster config may change at any time */
    public Compactor(
            CompactionConfig config,
            LongSupplier bytesPerSecond,
            PartitionTable partitions,
            CompactionDisk disk,
            StateMemory memory,
            BackgroundPace pace,
            LoopClock clock) {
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
        backlog.survey(logs, clock.ages(), System.nanoTime());
    }

    /**
     * Gives every log that is due one pass. A failure in one log does not affect the others.
     *
     * @return how long to pause before the next call; zero if a log is compacted further than before
     * @throws CompactionFailure at the end, for all logs that have failed
     */
    public Duration compactDueLogs() throws InterruptedException, CompactionFailure {
        survey();
        shortages.values().removeIf(shortage -> System.nanoTime() - shortage.retryAtNanos >= 0);
        Round round = new Round();
        for (HostedPartition hosted : partitions.all()) {
            serveUrgent(round);
            attempt(hosted, round, false);
        }
        if (round.firstFailure != null) {
            throw new CompactionFailure(List.copyOf(round.failed), round.firstFailure);
        }
        return round.hasAdvanced ? Duration.ZERO : config.checkInterval();
    }

    /** Once in each check interval, seals the active segments of a full disk, and compacts the internal topics, even in the middle of another pass. */
    private void serveUrgent(Round round) throws InterruptedException {
        if (System.nanoTime() - urgentAtNanos < 0) {
            return;
        }
        if (disk.isFull() && disk.reservableBytes() > 0) { // H16; without any room, a roll would fail the log.
            partitions.all().forEach(Compactor::seal);
        }
        for (HostedPartition hosted : partitions.all()) {
            if (TopicNames.isReserved(hosted.topic())) {
                attempt(hosted, round, true);
            }
        }
        urgentAtNanos = System.nanoTime() + config.checkInterval().toNanos();
    }

    private static void seal(HostedPartition hosted) {
        if (hosted.log().settings().compaction().enabled()) {
            // A log that cannot roll reports that itself.
            hosted.log()
                    .roll()
                    .exceptionally(failure -> null)
                    .completeOnTimeout(null, ANSWER_SECONDS, TimeUnit.SECONDS)
                    .join();
        }
    }

    private void attempt(HostedPartition hosted, Round round, boolean isUrgent) throws InterruptedException {
        if (stopped.getCount() == 0 || disk.isOffline() || waitsForSpace(hosted)) {
            return;
        }
        try {
            long before = hosted.log().compactedEndOffset();
            compact(hosted, round, isUrgent);
            round.hasAdvanced |= hosted.log().compactedEndOffset() > before;
        } catch (InterruptedException e) {
            throw e;
        } catch (Throwable e) { // Even an Error, as from a missing codec, must not stop the other logs.
            String name = hosted.partition().name();
            if (e instanceof LogException storage
                    && (storage.kind() == Kind.OUT_OF_RANGE || storage.kind() == Kind.CLOSED)) {
                LOG.info("partition {}: compaction was interrupted and will be retried: {}", name, e.getMessage());
            } else {
                round.failed.add(name);
                round.firstFailure = round.firstFailure == null ? e : round.firstFailure;
            }
        }
    }

    private boolean waitsForSpace(HostedPartition hosted) {
        Shortage shortage = shortages.get(hosted.log().id());
        return shortage != null && disk.reservableBytes() < shortage.neededBytes;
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

    private void compact(HostedPartition hosted, Round round, boolean isUrgent)
            throws LogException, InterruptedException {
        long previousEndOffset = hosted.log().compactedEndOffset();
        Optional<CompactionPass> due = request(hosted, isUrgent).flatMap(hosted.log()::compaction);
        if (due.isEmpty()) {
            return;
        }
        long passBegan = System.nanoTime();
        try (CompactionPass pass = due.get()) {
            while (!pass.isDone()) {
                if (!isUrgent) {
                    serveUrgent(round);
                }
                long stepBytes = Math.min(MAX_STEP_BYTES, bytesPerSecond.getAsLong() / STEPS_PER_SECOND);
                long began = System.nanoTime();
                long bytes = pass.step(stepBytes, clock.currentTimeMillis());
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
            noteResult(hosted, pass.report(), System.nanoTime() - passBegan);
        }
    }

    private void noteResult(HostedPartition hosted, CompactionReport report, long passNanos) {
        CompactionReport.Sizes sizes = report.sizes();
        shortages.remove(hosted.log().id());
        if (sizes.skippedSegments() == 0) {
            logReport(hosted, report);
            return;
        }
        long pauseNanos = Math.max(config.checkInterval().toNanos(), SHORTAGE_PAUSE_FACTOR * passNanos);
        shortages.put(hosted.log().id(), new Shortage(sizes.neededBytes(), System.nanoTime() + pauseNanos));
        LOG.warn(
                "partition {}: compaction freed {}, but skipped {} segments, the smallest of which needed {} of disk space;"
                        + " it continues when that much is free above half of disk.watermark.hard.bytes (now {})",
                hosted.partition().name(),
                Sizes.of(Math.max(0, sizes.beforeBytes() - sizes.afterBytes())),
                sizes.skippedSegments(),
                Sizes.of(sizes.neededBytes()),
                Sizes.of(disk.reservableBytes()));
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
    private Optional<CompactionRequest> request(HostedPartition hosted, boolean isUrgent) throws InterruptedException {
        // It is read first, so that the producer of every batch below it is among the ids unless it has expired.
        long highWatermark = hosted.partition().highWatermark();
        boolean mayBeDue = disk.isFull()
                ? hosted.log().settings().compaction().enabled() // The log decides when it gets the request.
                : hosted.log().isCompactionDue(clock.ages(), highWatermark);
        if (!mayBeDue) {
            return Optional.empty();
        }
        // A smaller map makes a pass use its scratch file sooner, and still covers the whole log (H20).
        long keyMapBytes = memory.workBytes(Math.max(
                CompactionRequest.KEY_MAP_BYTES_MIN, config.keyMapBytes() / (isUrgent ? URGENT_MAP_DIVISOR : 1)));
        return stableLog(hosted.partition()).map(stable -> {
            long[] producerIds = stable.producerIds();
            Arrays.sort(producerIds);
            return new CompactionRequest(
                            clock.ages(),
                            highWatermark,
                            stable.lastStableOffset(),
                            id -> Arrays.binarySearch(producerIds, id) >= 0,
                            keyMapBytes)
                    .withSpace(disk)
                    .withHorizonMax(stable.horizonMax());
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
                "partition {}: compacted below offset {}: removed {} records, from {} to {}{}",
                hosted.partition().name(),
                report.compactedTo(),
                report.records().removed(),
                Sizes.of(report.sizes().beforeBytes()),
                Sizes.of(report.sizes().afterBytes()),
                report.complete()
                        ? ""
                        : "; the pass ended after " + report.keys()
                                + " keys, for lack of disk space or of compaction.key.map.bytes, or at an undecided transaction, so another pass follows");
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
