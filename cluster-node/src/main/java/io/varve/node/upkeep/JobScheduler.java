// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.replication.BackgroundPace;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which maintenance {@link Job} takes a step, and when. It is pure: {@link Maintenance} supplies the time and runs the steps.
 *
 * <ul>
 *   <li><b>Priority.</b> A free place goes to the most urgent kind that is due, and within a kind to the job that has waited longest. Steps are
 *       short, so a long pass delays no other job for long.
 *   <li><b>Pace.</b> The bytes of a step are paid for afterwards, both to the job's {@link Rate} and to the {@link BackgroundPace}.
 *   <li><b>Space.</b> A job that may not run on the disk as it is now is suspended, and so gives back what it has reserved.
 *   <li><b>Back-off.</b> The pause after a failure doubles five times, until the job completes some work.
 * </ul>
 *
 * <p><i>Confined to one loop.</i>
 */
public final class JobScheduler {

    private static final long STEP_BYTES_MAX = 2 << 20;
    private static final long STEPS_PER_SECOND = 10;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** How soon a new rate or a new state of the disk is noticed. */
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int DOUBLINGS_MAX = 5;

    /** A limit that an operator may change at any time. The jobs that are added with one instance share it. */
    public static final class Rate {
        private final LongSupplier bytesPerSecond;
        private double owedBytes;
        private long sinceNanos;

        public Rate(LongSupplier bytesPerSecond) {
            this.bytesPerSecond = bytesPerSecond;
        }

        private double owedBytesAt(long nanos) {
            return Math.max(0, owedBytes - Math.max(0, nanos - sinceNanos) / 1e9 * bytesPerSecond.getAsLong());
        }

        private void charge(long bytes, long beganNanos) {
            long from = owedBytes > 0 && sinceNanos - beganNanos > 0 ? sinceNanos : beganNanos;
            owedBytes = owedBytesAt(from) + bytes;
            sinceNanos = from;
        }

        private long waitNanos(long nowNanos) {
            long limit = bytesPerSecond.getAsLong();
            return limit == 0 ? 0 : (long) Math.min(RECHECK_NANOS, 1e9 * owedBytesAt(nowNanos) / limit);
        }

        private long stepBytes() {
            return Math.min(STEP_BYTES_MAX, Math.ceilDiv(bytesPerSecond.getAsLong(), STEPS_PER_SECOND));
        }
    }

    /** An order to call {@link Job#suspend}, or else {@link Job#step}, and to report its end. */
    record Turn(Job job, Job.Kind kind, boolean suspends, long maxBytes, long beganNanos) {}

    private static final class Entry {
        final Job job;
        final Job.Kind kind;
        final @Nullable Rate rate;
        long dueNanos;
        int failures;
        boolean isRunning;
        boolean isSuspended = true;
        boolean isRemoved;

        Entry(Job job, Job.Kind kind, @Nullable Rate rate, long dueNanos) {
            this.job = job;
            this.kind = kind;
            this.rate = rate;
            this.dueNanos = dueNanos;
        }
    }

    private final int places;
    private final BackgroundPace pace;
    private final Map<Job, Entry> entries = new LinkedHashMap<>();
    private int running;

    /** @param places how many steps may be in flight */
    JobScheduler(int places, BackgroundPace pace) {
        this.places = places;
        this.pace = pace;
    }

    /** @param rate null for a job that is not paced, because producers wait for it */
    void add(Job job, Job.Kind kind, @Nullable Rate rate, long dueNanos) {
        entries.put(job, new Entry(job, kind, rate, dueNanos));
    }

    /** Has the job suspended after its current step, and then forgotten. */
    void remove(Job job) {
        Entry entry = entries.get(job);
        if (entry != null) {
            entry.isRemoved = true;
        }
    }

    boolean has(Job job) {
        return entries.containsKey(job);
    }

    /** Returns the next turn that may begin now, or null. */
    @Nullable
    Turn next(long nowNanos, DiskWatch.State disk) {
        entries.values().removeIf(entry -> entry.isRemoved && entry.isSuspended && !entry.isRunning);
        Entry best = null;
        for (Entry entry : entries.values()) {
            boolean mayRun = !entry.isRemoved && entry.kind.runsOn(disk);
            if (!entry.isRunning && !entry.isSuspended && !mayRun) {
                return begin(entry, true, nowNanos);
            }
            if (running < places
                    && mayRun
                    && waitNanos(entry, nowNanos, disk) == 0
                    && (best == null || precedes(entry, best))) {
                best = entry;
            }
        }
        return best == null ? null : begin(best, false, nowNanos);
    }

    private static boolean precedes(Entry one, Entry other) {
        return one.kind == other.kind ? one.dueNanos - other.dueNanos < 0 : one.kind.compareTo(other.kind) < 0;
    }

    private Turn begin(Entry entry, boolean suspends, long nowNanos) {
        running++;
        entry.isRunning = true;
        entry.isSuspended = suspends;
        return new Turn(
                entry.job,
                entry.kind,
                suspends,
                entry.rate == null ? STEP_BYTES_MAX : entry.rate.stepBytes(),
                nowNanos);
    }

    /** Returns when to ask for the {@link #next} turn again, or {@link Long#MAX_VALUE} if only the end of a turn can bring one. */
    long waitNanos(long nowNanos, DiskWatch.State disk) {
        return running >= places
                ? Long.MAX_VALUE
                : entries.values().stream()
                        .mapToLong(entry -> waitNanos(entry, nowNanos, disk))
                        .min()
                        .orElse(Long.MAX_VALUE);
    }

    private static long waitNanos(Entry entry, long nowNanos, DiskWatch.State disk) {
        if (entry.isRunning) {
            return Long.MAX_VALUE;
        }
        long heldNanos =
                !entry.kind.runsOn(disk) ? RECHECK_NANOS : entry.rate == null ? 0 : entry.rate.waitNanos(nowNanos);
        return Math.max(heldNanos, entry.dueNanos - nowNanos);
    }

    /**
     * Ends a turn. The progress is {@link Job.Stalled} if the step has failed, and is ignored for a suspension.
     *
     * @return how many steps in a row have failed or stalled
     */
    int ended(Turn turn, Job.Progress progress, long nowNanos) {
        Entry entry = Objects.requireNonNull(entries.get(turn.job));
        running--;
        entry.isRunning = false;
        if (!turn.suspends) {
            entry.dueNanos = nowNanos + pauseNanos(entry, turn, progress, nowNanos);
        }
        return entry.failures;
    }

    private long pauseNanos(Entry entry, Turn turn, Job.Progress progress, long nowNanos) {
        return switch (progress) {
            case Job.Moved(long bytes, double needed) -> {
                long affordable = (long) (1e9 * bytes / needed - (nowNanos - turn.beganNanos));
                yield bytes == 0
                        ? POLL_NANOS
                        : pay(entry, turn, bytes, Math.min(affordable, BackgroundPace.MAX_PAUSE_NANOS));
            }
            case Job.Completed(long bytes, Duration pause) -> {
                entry.failures = 0;
                yield Math.max(pause.toNanos(), pay(entry, turn, bytes, BackgroundPace.MAX_PAUSE_NANOS));
            }
            case Job.Stalled _ -> entry.kind.firstRetryNanos << Math.min(entry.failures++, DOUBLINGS_MAX);
            case Job.Ended _ -> {
                entries.remove(entry.job);
                yield 0;
            }
            case Job.Later _ -> throw new IllegalArgumentException("the step of " + entry.kind.task + " has not ended");
        };
    }

    private long pay(Entry entry, Turn turn, long bytes, long pauseNanosMax) {
        if (entry.rate == null || bytes == 0) {
            return 0;
        }
        entry.rate.charge(bytes, turn.beganNanos);
        return pace.charge(bytes, pauseNanosMax);
    }
}
