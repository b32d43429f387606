// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.node.config.ScrubConfig;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import io.varve.replication.MissingSnapshots;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import io.varve.storage.PartitionLog.Scrubbed;
import io.varve.storage.ScrubPosition;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically verifies all logs, one log at a time and at a limited rate. Otherwise, data that is never read could eventually be corrupt
 * on every replica. The log itself reports any damage. The scrubber also adds the producer snapshots that a log lacks (H19). A restart
 * continues its pass or its pause (H4, H22). <i>Thread-safe</i>; steps are confined to one thread.
 */
public final class Scrubber implements Job {

    /** Adds the first missing producer snapshot of a log above an offset. */
    public interface SnapshotAdder {
        CompletableFuture<Optional<MissingSnapshots.Added>> add(LogId log, long fromOffset);
    }

    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
    /** How soon the end of a rate of 0 is noticed. */
    private static final Duration RATE_CHECK = Duration.ofSeconds(1);

    /** How often the position is handed to the directory, which stores it. A longer pause is also divided into steps of this length. */
    private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

    private static final Duration PASS_MAX = Duration.ofDays(7);
    private static final Duration SNAPSHOT_POLL = Duration.ofMillis(5);
    private static final String COMPONENT = "scrub";
    private static final long SNAPSHOTS_COMPLETE = -1;

    private final DataDirectory directory;
    private final ScrubConfig config;
    private final SnapshotAdder snapshots;
    private final NodeHealth health;
    private final InstantSource clock;
    private final LongAdder bytes = new LongAdder();
    private final LongAdder passes = new LongAdder();
    private final LongAdder repaired = new LongAdder();
    private final LongAdder damaged = new LongAdder();
    private final Deque<LogId> left = new ArrayDeque<>();
    private long offset;
    private long snapshotOffset; // where the search for the current log's missing snapshots continues
    private @Nullable CompletableFuture<Optional<MissingSnapshots.Added>> adding;
    private boolean inPass;
    private boolean isLogDamaged;
    private long sinceMillis; // when the pass or the pause began
    private long savedMillis;
    private long bytesBefore;
    private long damagedBefore;
    private volatile int leftInPass; // volatile: written by steps, read by metrics
    private volatile long overdueSeconds; // volatile: the same

    public Scrubber(
            DataDirectory directory,
            ScrubConfig config,
            SnapshotAdder snapshots,
            NodeHealth health,
            InstantSource clock) {

        this.directory = directory;
        this.config = config;
        this.snapshots = snapshots;
        this.health = health;
        this.clock = clock;
        resume(directory.scrubPosition());
    }

    private void resume(ScrubPosition position) {
        sinceMillis = position.sinceMillis();
        savedMillis = clock.millis();
        LogId first = position.log();
        if (first != null) {
            inPass = true;
            enqueue(id -> order().compare(id, first) >= 0);
            offset = first.equals(left.peek()) ? position.offset() : 0;
        }
    }

    /**
     * Each pass has its own random order, so that the replicas of a partition are verified at different times (H4). The seed is the pass's start time,
     * which is stored, so a restart finds the same order even if logs have been added or deleted.
     */
    private Comparator<LogId> order() {
        long seed = new SplittableRandom(sinceMillis).nextLong();
        return Comparator.comparingLong((LogId id) ->
                        new SplittableRandom(seed ^ (31L * id.topicId().hashCode() + id.partition())).nextLong())
                .thenComparing(Comparator.naturalOrder());
    }

    private void enqueue(Predicate<LogId> isLeft) {
        directory.logs().keySet().stream().filter(isLeft).sorted(order()).forEach(left::add);
        leftInPass = left.size();
    }

    @Override
    public void suspend() {
        savePosition();
    }

    /** Hands the position to the directory. */
    private void savePosition() {
        savedMillis = clock.millis();
        directory.setScrubPosition(new ScrubPosition(sinceMillis, left.peek(), offset));
    }

    /** A log that fails is skipped until the next pass. */
    @Override
    public Completed step(long maxBytes) throws LogException {
        long nowMillis = clock.millis();
        if (nowMillis < sinceMillis) { // The wall clock was set back. That changes the order, so a pass starts again.
            sinceMillis = nowMillis;
            if (inPass) {
                left.clear();
                skip();
                enqueue(id -> true);
            }
        }
        reportOverdue(maxBytes == 0, nowMillis);
        if (Math.abs(nowMillis - savedMillis) >= SAVE_INTERVAL.toMillis()) {
            savePosition();
        }
        if (maxBytes == 0) {
            return new Completed(0, RATE_CHECK);
        }
        long pauseMillis = sinceMillis + config.interval().toMillis() - nowMillis;
        if (!inPass && pauseMillis > 0) {
            return new Completed(0, Duration.ofMillis(Math.min(pauseMillis, SAVE_INTERVAL.toMillis())));
        }
        boolean done = false;
        try {
            long readBytes = inPass ? next(maxBytes) : begin();
            done = true;
            return new Completed(readBytes, adding == null ? Duration.ZERO : SNAPSHOT_POLL);
        } finally {
            if (!done) {
                skip();
            }
            if (left.isEmpty()) {
                end();
            }
        }
    }

    private void reportOverdue(boolean isPaused, long nowMillis) {
        long before = overdueSeconds;
        long runningMillis = inPass && !isPaused ? nowMillis - sinceMillis : 0;
        long seconds = Math.max(0, runningMillis - PASS_MAX.toMillis()) / 1000;
        overdueSeconds = seconds;
        if (seconds > 0 && seconds != before) {
            health.warn(
                    COMPONENT,
                    HealthReason.SCRUB_OVERDUE,
                    "its scrub pass has taken " + TimeUnit.MILLISECONDS.toHours(runningMillis)
                            + " hours instead of at most " + PASS_MAX.toHours() + ", with " + leftInPass
                            + " logs left, so damage may stay undetected");
        } else if (seconds == 0 && before > 0) {
            health.clear(COMPONENT);
        }
    }

    private long begin() throws LogException {
        inPass = true;
        sinceMillis = clock.millis();
        bytesBefore = bytes.sum();
        damagedBefore = damaged.sum();
        enqueue(id -> true);
        savePosition();
        repaired.add(directory.scrub().size());
        return 0;
    }

    /** Returns the bytes that it has read. */
    private long next(long maxBytes) throws LogException {
        LogId id = left.peek();
        if (id == null) {
            return 0; // All logs from the stored position on have been deleted.
        }
        PartitionLog log = directory.find(id).orElse(null);
        if (log == null || log.damage().isPresent()) {
            skip();
            return 0;
        }
        // Most logs lack none, and need no event on their loop.
        if (snapshotOffset != SNAPSHOTS_COMPLETE
                && (adding != null
                        || log.missingProducerSnapshot(snapshotOffset).isPresent())) {
            return addSnapshot(id);
        }
        snapshotOffset = SNAPSHOTS_COMPLETE;
        try {
            Scrubbed done = log.scrub(offset, (int) maxBytes);
            bytes.add(done.bytes());
            repaired.add(done.repaired());
            if (done.damaged() > 0) { // H4: the log continues past its holes.
                countDamaged();
            }
            offset = done.nextOffset();
            if (done.finished()) {
                skip();
            }
            return done.bytes();
        } catch (LogException e) {
            if (e.kind() == LogException.Kind.DAMAGED) {
                countDamaged();
                LOG.error("scrubbing: {}", e.getMessage());
            } else if (e.kind() != LogException.Kind.CLOSED) {
                throw e;
            }
            skip();
            return 0;
        }
    }

    private void countDamaged() {
        if (!isLogDamaged) {
            isLogDamaged = true;
            damaged.increment();
        }
    }

    /** Polls for the result, because a stop must not wait for the replay. */
    private long addSnapshot(LogId id) {
        CompletableFuture<Optional<MissingSnapshots.Added>> pending =
                adding == null ? snapshots.add(id, snapshotOffset) : adding;
        adding = pending.isDone() ? null : pending;
        if (adding != null) {
            return 0;
        }
        Optional<MissingSnapshots.Added> added = Optional.empty();
        try {
            added = pending.join();
        } catch (CompletionException e) { // The scrub of the batches reports damage, and the next pass tries again.
            LOG.warn("scrubbing: could not add a producer snapshot to log {}: {}", id, e.getMessage());
        }
        snapshotOffset = added.map(MissingSnapshots.Added::endOffset).orElse(SNAPSHOTS_COMPLETE);
        return added.map(MissingSnapshots.Added::replayedBytes).orElse(0L);
    }

    private void skip() {
        left.poll();
        leftInPass = left.size();
        offset = 0;
        snapshotOffset = 0;
        adding = null;
        isLogDamaged = false;
    }

    private void end() {
        inPass = false;
        passes.increment();
        LOG.info(
                "scrubbing: read {} MiB in {} s and found {} damaged logs; the next pass starts in {} s",
                (bytes.sum() - bytesBefore) >> 20,
                TimeUnit.MILLISECONDS.toSeconds(clock.millis() - sinceMillis),
                damaged.sum() - damagedBefore,
                config.interval().toSeconds());
        sinceMillis = clock.millis();
        savePosition();
    }

    public long bytes() {
        return bytes.sum();
    }

    /** Returns the number of completed passes over all logs. */
    public long passes() {
        return passes.sum();
    }

    /** Returns the number of logs that the current pass has not finished yet. */
    public long logsLeft() {
        return leftInPass;
    }

    /** Returns by how many seconds the running pass has exceeded a week, or 0. */
    public long overdueSeconds() {
        return overdueSeconds;
    }

    /** Returns the number of damaged files that were rebuilt. */
    public long repaired() {
        return repaired.sum();
    }

    /** Returns the number of logs found damaged, which only a copy from another replica can repair. */
    public long damaged() {
        return damaged.sum();
    }
}
