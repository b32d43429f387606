// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.runtime;

import java.time.Duration;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one thread of a node's part that has to do things later, or again and again. Java's own executor forgets a periodic task for good, without a word,
 * when it throws anything once; here it comes again, whatever it was, and its failure is logged and told. <i>Thread-safe.</i>
 */
public final class SteadyTimer extends ScheduledThreadPoolExecutor {

    private static final Logger LOG = LoggerFactory.getLogger(SteadyTimer.class);

    private final String name;
    private final TaskWatch watch;

    /** Something that is done again and again. */
    @FunctionalInterface
    public interface Chore {
        void run() throws Exception;
    }

    /** The same, when each run knows how long to pause after it. */
    @FunctionalInterface
    public interface PacedChore {
        Duration run() throws Exception;
    }

    /** @param name of the daemon thread */
    public SteadyTimer(String name, TaskWatch watch) {
        super(1, task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        });
        this.name = name;
        this.watch = watch;
    }

    /**
     * Does something again and again, the first time after one pause.
     *
     * @return ends it
     */
    public Runnable every(String task, Duration pause, Chore chore) {
        RepeatedTask repeated = new RepeatedTask(task, pause, watch, () -> {
            chore.run();
            return pause;
        });
        ScheduledFuture<?> runs =
                super.scheduleWithFixedDelay(repeated::run, pause.toNanos(), pause.toNanos(), TimeUnit.NANOSECONDS);
        return () -> runs.cancel(false);
    }

    /**
     * Does something again and again at its own pace. The timer is good for nothing else: once shut down it forgets whatever it has not begun.
     *
     * @param first after which it begins
     * @param afterFailure when it could not say how long to pause
     */
    public void paced(String task, Duration first, Duration afterFailure, PacedChore chore) {
        setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        again(new RepeatedTask(task, afterFailure, watch, chore), first);
    }

    private void again(RepeatedTask task, Duration pause) {
        if (!isShutdown()) {
            var unused = super.schedule(() -> again(task, task.run()), pause.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    /** What is executed or submitted comes here, too. */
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
