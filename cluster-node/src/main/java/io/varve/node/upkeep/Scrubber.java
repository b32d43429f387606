// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.metadata.runtime.SteadyTimer;
import io.varve.node.config.ScrubConfig;
import io.varve.replication.BackgroundPace;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import io.varve.storage.PartitionLog.Scrubbed;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically verifies all sealed segments, one log at a time and at a limited rate. Otherwise, data that is never read could eventually be corrupt
 * on every replica. The log itself reports any damage. <i>Thread-safe</i>; steps are confined to one thread.
 */
public final class Scrubber {

    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
    private static final int STEP_BYTES = 1 << 20;
    private static final Duration FIRST_DELAY = Duration.ofMinutes(1);
    private static final Duration AFTER_FAILURE = Duration.ofSeconds(1);
    /** How soon a new rate limit is noticed. */
    private static final Duration RATE_CHECK = Duration.ofSeconds(1);

    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    private final DataDirectory directory;
    private final ScrubConfig config;
    private final LongSupplier bytesPerSecond;
    private final BackgroundPace pace;
    private final LongAdder bytes = new LongAdder();
    private final LongAdder passes = new LongAdder();
    private final LongAdder repaired = new LongAdder();
    private final LongAdder damaged = new LongAdder();
    private final Deque<LogId> left = new ArrayDeque<>();
    private long offset;
    private long lastStepBytes;
    private long lastStepEndNanos;
    private boolean inPass;
    private long passBegan;
    private long bytesBefore;
    private long damagedBefore;
    private volatile int leftInPass; // volatile: written by steps, read by metrics

    /** @param bytesPerSecond the current limit, which a cluster config may change at any time; 0 pauses scrubbing */
    public Scrubber(DataDirectory directory, ScrubConfig config, LongSupplier bytesPerSecond, BackgroundPace pace) {
        this.bytesPerSecond = bytesPerSecond;
        this.pace = pace;
        this.directory = directory;
        this.config = config;
    }

    /** Starts scrubbing on a dedicated timer. It stops when the timer does. */
    public void start(SteadyTimer timer) {
        Duration first = config.interval().compareTo(FIRST_DELAY) < 0 ? config.interval() : FIRST_DELAY;
        timer.paced("scrubbing", first, AFTER_FAILURE, this::step);
    }

    /** Runs one step, and returns the pause before the next. A log that fails is skipped until the next pass. */
    Duration step() throws LogException {
        long rate = bytesPerSecond.getAsLong();
        if (rate == 0) {
            return RATE_CHECK;
        }
        long owedNanos = lastStepBytes * NANOS_PER_SECOND / rate - (System.nanoTime() - lastStepEndNanos);
        if (lastStepBytes > 0 && owedNanos > 0) {
            return Duration.ofNanos(Math.min(owedNanos, RATE_CHECK.toNanos()));
        }
        lastStepBytes = 0;
        boolean done = false;
        try {
            long nanos = inPass ? next() : begin();
            done = true;
            return Duration.ofNanos(nanos);
        } finally {
            if (!done) {
                skip();
            }
        }
    }

    private long begin() throws LogException {
        inPass = true;
        passBegan = System.nanoTime();
        bytesBefore = bytes.sum();
        damagedBefore = damaged.sum();
        left.addAll(directory.logs().keySet());
        leftInPass = left.size();
        repaired.add(directory.scrub().size());
        return 0;
    }

    private long next() throws LogException {
        LogId id = left.peek();
        if (id == null) {
            return end();
        }
        PartitionLog log = directory.find(id).orElse(null);
        if (log == null || log.damage().isPresent()) {
            skip();
            return 0;
        }
        try {
            Scrubbed done = log.scrub(offset, STEP_BYTES);
            bytes.add(done.bytes());
            repaired.add(done.repaired());
            offset = done.nextOffset();
            if (done.finished()) {
                skip();
            }
            lastStepBytes = done.bytes();
            lastStepEndNanos = System.nanoTime();
            return pace.charge(done.bytes(), BackgroundPace.MAX_PAUSE_NANOS);
        } catch (LogException e) {
            if (e.kind() == Kind.DAMAGED) {
                damaged.increment();
                LOG.error("scrubbing: {}", e.getMessage());
            } else if (e.kind() != Kind.CLOSED) {
                throw e;
            }
            skip();
            return 0;
        }
    }

    private void skip() {
        left.poll();
        leftInPass = left.size();
        offset = 0;
    }

    private long end() {
        inPass = false;
        passes.increment();
        LOG.info(
                "scrubbing: read {} MiB in {} s and found {} damaged logs; the next pass starts in {} s",
                (bytes.sum() - bytesBefore) >> 20,
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - passBegan),
                damaged.sum() - damagedBefore,
                config.interval().toSeconds());
        return config.interval().toNanos();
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

    /** Returns the number of damaged files that were rebuilt. */
    public long repaired() {
        return repaired.sum();
    }

    /** Returns the number of logs found damaged, which only a copy from another replica can repair. */
    public long damaged() {
        return damaged.sum();
    }
}
