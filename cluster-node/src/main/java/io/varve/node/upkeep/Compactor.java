// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.loop.LoopClock;
import io.varve.memory.StateMemory;
import io.varve.metadata.topic.TopicNames;
import io.varve.node.config.CompactionConfig;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.PartitionTable;
import io.varve.record.Sizes;
import io.varve.replication.StableLog;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionReport;
import io.varve.storage.CompactionRequest;
import io.varve.storage.CompactionSpace;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the logs that are due, in two {@link Job jobs}, so that a long pass over a user's topic does not delay the internal topics. On a full
 * disk, every record that may be compacted is due (H16). <i>Thread-safe.</i>
 */
public final class Compactor {

    private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);

    private static final long SURVEY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long a log or a partition's loop may take to answer. A loop that has stopped never does. */
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** A pass over an internal topic runs beside another one, so it takes this fraction of a key map. */
    private static final long INTERNAL_MAP_DIVISOR = 8;

    /** Without more room, a pass that has skipped segments is repeated only after this multiple of its duration. */
    private static final long SHORTAGE_PAUSE_FACTOR = 10;

    /** A log's latest pass has skipped segments, the smallest of which needs this room. */
    private record Shortage(long neededBytes, long retryAtNanos) {}

    /** Starts a pass as {@link PartitionLog#compaction} does. The simulator shrinks the key map here, so that its few keys overflow it. */
    public interface Passes {
        Optional<CompactionPass> begin(PartitionLog log, CompactionRequest request);
    }

    private final CompactionConfig config;
    private final Passes passes;
    private final PartitionTable partitions;
    private final CompactionSpace disk;
    private final StateMemory memory;
    private final LoopClock clock;
    private final CompactionBacklog backlog; // surveyed by the job of the users' topics
    private final LongAdder movedBytes = new LongAdder();
    private final Map<LogId, Shortage> shortages = new ConcurrentHashMap<>();
    private final Job userTopics = new Rounds(false);
    private final Job internalTopics = new Rounds(true);

    public Compactor(
            CompactionConfig config,
            PartitionTable partitions,
            CompactionSpace disk,
            StateMemory memory,
            LoopClock clock,
            Passes passes) {
        this.passes = passes;
        this.config = config;
        this.partitions = partitions;
        this.disk = disk;
        this.memory = memory;
        this.clock = clock;
        backlog = new CompactionBacklog(clock.nanoTime());
    }

    public Job userTopics() {
        return userTopics;
    }

    public Job internalTopics() {
        return internalTopics;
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
        backlog.survey(logs, clock.ages(), clock.nanoTime());
    }

    /**
     * In each round, every log that is due gets one pass. A failure in one log does not affect the others, and is thrown at the end. The next
     * round follows at once if a log is compacted further than before.
     */
    private final class Rounds implements Job {

        private final boolean isInternal;
        private final List<String> failed = new ArrayList<>();
        private @Nullable Iterator<HostedPartition> left;
        private @Nullable Attempt attempt;
        private @Nullable Throwable firstFailure;
        private @Nullable Long sealedNanos;
        private boolean seals;
        private boolean hasAdvanced;

        Rounds(boolean isInternal) {
            this.isInternal = isInternal;
        }

        @Override
        public Progress step(long maxBytes) throws CompactionFailure {
            if (!isInternal && (left == null || clock.nanoTime() - backlog.surveyNanos() >= SURVEY_NANOS)) {
                survey();
            }
            Iterator<HostedPartition> logs = left == null ? begin() : left;
            left = logs;
            while (attempt != null || logs.hasNext()) {
                Attempt current = attempt == null ? new Attempt(logs.next(), isInternal, seals) : attempt;
                attempt = current;
                try {
                    OptionalLong bytes = current.step(maxBytes);
                    if (bytes.isPresent()) {
                        return new Moved(bytes.getAsLong(), backlog.neededBytesPerSecond());
                    }
                    hasAdvanced |= current.hasAdvanced();
                } catch (Throwable e) { // Even an Error, as from a missing codec, must not stop the other logs.
                    noteFailure(current.hosted.partition().name(), e);
                }
                attempt = null;
                current.close();
            }
            left = null;
            if (firstFailure != null) {
                throw new CompactionFailure(failed, firstFailure);
            }
            return new Completed(0, hasAdvanced ? Duration.ZERO : config.checkInterval());
        }

        private Iterator<HostedPartition> begin() {
            long now = clock.nanoTime();
            shortages.values().removeIf(shortage -> now - shortage.retryAtNanos >= 0);
            failed.clear();
            firstFailure = null;
            hasAdvanced = false;
            // H16: once in each check interval, the active segments of a full disk are compacted too.
            seals = disk.isFull()
                    && (sealedNanos == null
                            || now - sealedNanos >= config.checkInterval().toNanos());
            if (seals) {
                sealedNanos = now;
            }
            return partitions.all().stream()
                    .filter(hosted -> TopicNames.isReserved(hosted.topic()) == isInternal)
                    .toList()
                    .iterator();
        }

        private void noteFailure(String partition, Throwable e) {
            if (e instanceof LogException storage
                    && (storage.kind() == LogException.Kind.OUT_OF_RANGE
                            || storage.kind() == LogException.Kind.CLOSED)) {
                LOG.info("partition {}: compaction was interrupted and will be retried: {}", partition, e.getMessage());
            } else {
                failed.add(partition);
                firstFailure = firstFailure == null ? e : firstFailure;
            }
        }

        @Override
        public void suspend() {
            if (attempt != null) {
                attempt.close();
            }
            attempt = null;
            left = null;
        }
    }

    /** One log's part in a round: it is sealed if the disk is full, its loop tells which offsets are stable, and then the pass runs. */
    private final class Attempt {

        final HostedPartition hosted;
        private final boolean isInternal;
        private final long beganNanos = clock.nanoTime();
        private final long previousEndOffset;
        private final CompletableFuture<Void> sealed;
        private long highWatermark;
        private @Nullable CompletableFuture<Optional<StableLog>> stable;
        private @Nullable CompactionPass pass;

        Attempt(HostedPartition hosted, boolean isInternal, boolean seals) {
            this.hosted = hosted;
            this.isInternal = isInternal;
            previousEndOffset = hosted.log().compactedEndOffset();
            // A log that cannot roll is compacted as it is.
            sealed = seals && hosted.log().settings().compaction().enabled()
                    ? hosted.log().roll()
                    : CompletableFuture.completedFuture(null);
        }

        /** Returns the bytes that the step has moved, or empty if nothing is left to do. */
        OptionalLong step(long maxBytes) throws LogException {
            if (pass == null) {
                if (stable == null && sealed.isDone()) {
                    // It is read first, so that the producer of every batch below it is among the ids unless it has
                    // expired.
                    highWatermark = hosted.partition().highWatermark();
                    stable = mayBeDue()
                            ? hosted.partition().stableLog()
                            : CompletableFuture.completedFuture(Optional.empty());
                }
                if (stable == null || !stable.isDone()) {
                    return clock.nanoTime() - beganNanos < ANSWER_NANOS ? OptionalLong.of(0) : OptionalLong.empty();
                }
                pass = stable.join()
                        .flatMap(known -> passes.begin(hosted.log(), request(known)))
                        .orElse(null);
            }
            if (pass == null || pass.isDone()) {
                return OptionalLong.empty();
            }
            long bytes = pass.step(maxBytes, clock.currentTimeMillis());
            movedBytes.add(bytes);
            if (pass.isDone()) {
                // T18: a reader that has read aborted records just before this pass removed them still needs their
                // ranges.
                hosted.partition().abortedRecordsRemoved(previousEndOffset);
                noteResult(hosted, pass.report(), clock.nanoTime() - beganNanos);
            }
            return OptionalLong.of(bytes);
        }

        private boolean mayBeDue() {
            Shortage shortage = shortages.get(hosted.log().id());
            if (shortage != null && disk.reservableBytes() < shortage.neededBytes) {
                return false;
            }
            return disk.isFull()
                    ? hosted.log().settings().compaction().enabled() // The log decides when it gets the request.
                    : hosted.log().isCompactionDue(clock.ages(), highWatermark);
        }

        private CompactionRequest request(StableLog known) {
            // A smaller map makes a pass use its scratch file sooner, and still covers the whole log (H20).
            long keyMapBytes = memory.workBytes(Math.max(
                    CompactionRequest.KEY_MAP_BYTES_MIN,
                    config.keyMapBytes() / (isInternal ? INTERNAL_MAP_DIVISOR : 1)));
            long[] producerIds = known.producerIds();
            Arrays.sort(producerIds);
            return new CompactionRequest(
                            clock.ages(),
                            highWatermark,
                            known.lastStableOffset(),
                            id -> Arrays.binarySearch(producerIds, id) >= 0,
                            keyMapBytes)
                    .withSpace(disk)
                    .withHorizonMax(known.horizonMax());
        }

        boolean hasAdvanced() {
            return hosted.log().compactedEndOffset() > previousEndOffset;
        }

        void close() {
            if (pass != null) {
                pass.close();
            }
        }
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

    private void noteResult(HostedPartition hosted, CompactionReport report, long passNanos) {
        CompactionReport.Sizes sizes = report.sizes();
        shortages.remove(hosted.log().id());
        if (sizes.skippedSegments() == 0) {
            logReport(hosted, report);
            return;
        }
        long pauseNanos = Math.max(config.checkInterval().toNanos(), SHORTAGE_PAUSE_FACTOR * passNanos);
        shortages.put(hosted.log().id(), new Shortage(sizes.neededBytes(), clock.nanoTime() + pauseNanos));
        LOG.warn(
                "partition {}: compaction freed {}, but skipped {} segments, the smallest of which needed {} of disk space;"
                        + " it continues when that much is free above half of disk.watermark.hard.bytes (now {})",
                hosted.partition().name(),
                Sizes.of(Math.max(0, sizes.beforeBytes() - sizes.afterBytes())),
                sizes.skippedSegments(),
                Sizes.of(sizes.neededBytes()),
                Sizes.of(disk.reservableBytes()));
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
}
