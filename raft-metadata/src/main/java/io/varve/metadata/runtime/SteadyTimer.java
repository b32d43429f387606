// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.runtime;

import java.time.Duration;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A single thread for a component's delayed and periodic tasks. The JDK's executor silently cancels a periodic task that throws. This one logs and
 * reports the failure, and keeps the task scheduled. <i>Thread-safe.</i>
 */
public final class SteadyTimer extends ScheduledThreadPoolExecutor {

    private static final Logger LOG = LoggerFactory.getLogger(SteadyTimer.class);

    private final String name;
    private final TaskWatch watch;

    /** A periodic task. */
    @FunctionalInterface
    public interface Chore {
        void run() throws Exception;
    }

    /** A periodic task that returns the delay before its next run. */
    @FunctionalInterface
    public interface PacedChore {
        Duration run() throws Exception;
    }

    /** @param name the name of the daemon thread */
    public SteadyTimer(String name, TaskWatch watch) {
        super(1, Thread.ofPlatform().name(name).daemon().factory());
        this.name = name;
        this.watch = watch;
    }

    /** Runs a task periodically, starting after one pause. Returns an action that cancels it. */
    public Runnable every(String task, Duration pause, Chore chore) {
        return every(task, pause, pause, chore);
    }

    /** Runs a task periodically, starting after {@code firstAtMost} if the pause is longer, so that frequent restarts cannot prevent it. */
    public Runnable every(String task, Duration firstAtMost, Duration pause, Chore chore) {
        RepeatedTask repeated = new RepeatedTask(task, pause, watch, () -> {
            chore.run();
            return pause;
        });
        long firstNanos = Math.min(firstAtMost.toNanos(), pause.toNanos());
        ScheduledFuture<?> runs =
                super.scheduleWithFixedDelay(repeated::run, firstNanos, pause.toNanos(), TimeUnit.NANOSECONDS);
        return () -> runs.cancel(false);
    }

    /**
     * Runs a task repeatedly with the delays that it returns. Use a dedicated timer, because a shutdown then drops all delayed tasks.
     *
     * @param first the delay before the first run
     * @param afterFailure the delay after a run that threw
     */
    public void paced(String task, Duration first, Duration afterFailure, PacedChore chore) {
        setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        scheduleNext(new RepeatedTask(task, afterFailure, watch, chore), first);
    }

    private void scheduleNext(RepeatedTask task, Duration pause) {
        if (!isShutdown()) {
            var unused = super.schedule(() -> scheduleNext(task, task.run()), pause.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    /** Also guards the tasks of {@code execute} and {@code submit(Runnable)}, which delegate to this method. */
    @Override
    public ScheduledFuture<?> schedule(Runnable command, long delay, TimeUnit unit) {
        return super.schedule(() -> guarded(command), delay, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable command, long first, long period, TimeUnit unit) {
        return super.scheduleAtFixedRate(() -> guarded(command), first, period, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable command, long first, long delay, TimeUnit unit) {
        return super.scheduleWithFixedDelay(() -> guarded(command), first, delay, unit);
    }

    private void guarded(Runnable command) {
        try {
            command.run();
        } catch (Throwable t) {
            LOG.error("{}: an event failed; the timer continues with the next event", name, t);
            watch.broke(name, t);
        }
    }
}
