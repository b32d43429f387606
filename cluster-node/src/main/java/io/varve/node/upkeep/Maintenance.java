// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.loop.Loop;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.replication.BackgroundPace;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link JobScheduler} on a loop, and the steps of its jobs on an executor. <i>Thread-safe.</i> */
public final class Maintenance {

    private static final Logger LOG = LoggerFactory.getLogger(Maintenance.class);

    private final Loop loop;
    private final Executor workers;
    private final TaskWatch tasks;
    private final JobScheduler scheduler;
    private final Map<Job, CompletableFuture<Void>> removals = new LinkedHashMap<>(); // confined to the loop
    private @Nullable Long wakeNanos; // confined to the loop; the earliest timer that is set
    private volatile Supplier<DiskWatch.State> disk = () -> DiskWatch.State.OK; // volatile: set once, read by the loop

    /** @param places how many steps may be in flight */
    public Maintenance(Loop loop, Executor workers, int places, BackgroundPace pace, TaskWatch tasks) {
        this.loop = loop;
        this.workers = workers;
        this.tasks = tasks;
        scheduler = new JobScheduler(places, pace);
    }

    /** Sets the source of the disk's state, which must not block. */
    public void watch(Supplier<DiskWatch.State> state) {
        disk = state;
    }

    /** @param rate null for a job that is not paced */
    public void add(Job job, Job.Kind kind, JobScheduler.@Nullable Rate rate, Duration delay) {
        loop.post(() -> {
            scheduler.add(job, kind, rate, loop.nowNanos() + delay.toNanos());
            dispatch();
        });
    }

    /** Completes when the job has ended its step and is suspended. No thread is interrupted, which would close the file that it is using. */
    public CompletableFuture<Void> remove(Job job) {
        CompletableFuture<Void> removed = new CompletableFuture<>();
        loop.post(() -> {
            scheduler.remove(job);
            removals.put(job, removed);
            dispatch();
        });
        return removed;
    }

    private void dispatch() {
        long now = loop.nowNanos();
        DiskWatch.State state = disk.get();
        for (JobScheduler.Turn turn = scheduler.next(now, state); turn != null; turn = scheduler.next(now, state)) {
            begin(turn);
        }
        removals.entrySet()
                .removeIf(
                        each -> !scheduler.has(each.getKey()) && each.getValue().complete(null));
        long waitNanos = scheduler.waitNanos(now, state);
        if (waitNanos != Long.MAX_VALUE && (wakeNanos == null || now + waitNanos - wakeNanos < 0)) {
            Long at = now + waitNanos;
            wakeNanos = at;
            loop.schedule(waitNanos, () -> {
                if (at.equals(wakeNanos)) {
                    wakeNanos = null;
                    dispatch();
                }
            });
        }
    }

    private void begin(JobScheduler.Turn turn) {
        workers.execute(() -> {
            var unused = run(turn).whenComplete((progress, failure) -> loop.post(() -> ended(turn, progress, failure)));
        });
    }

    private static CompletableFuture<? extends Job.Progress> run(JobScheduler.Turn turn) {
        try {
            if (turn.suspends()) {
                turn.job().suspend();
                return CompletableFuture.completedFuture(new Job.Stalled());
            }
            Job.Progress progress = turn.job().step(turn.maxBytes());
            return progress instanceof Job.Later later ? later.result() : CompletableFuture.completedFuture(progress);
        } catch (Throwable e) { // Even an Error, as from a missing codec, must not end the job.
            return CompletableFuture.failedFuture(e);
        }
    }

    private void ended(JobScheduler.Turn turn, Job.@Nullable Progress progress, @Nullable Throwable failure) {
        int failures = scheduler.ended(turn, progress == null ? new Job.Stalled() : progress, loop.nowNanos());
        if (Integer.bitCount(failures) == 1
                && failure != null) { // at doubling intervals, so that they do not flood the log
            LOG.warn("{} failed {} times in a row, and will be retried", turn.kind().task, failures, failure);
        }
        // A suspended job is not retried, so its warning would never end.
        if (failure != null || turn.suspends() || progress instanceof Job.Completed) {
            tasks.ran(turn.kind().task, failure);
        }
        dispatch();
    }
}
