// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.runtime;

import io.varve.loop.Loop;
import io.varve.metadata.runtime.SteadyTimer.Chore;
import io.varve.metadata.runtime.SteadyTimer.PacedChore;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A periodic task that survives failures, which it logs and reports. <i>Confined to the thread or loop that runs it.</i> */
public final class RepeatedTask {

    private static final Logger LOG = LoggerFactory.getLogger(RepeatedTask.class);

    private final String name;
    private final Duration afterFailure;
    private final TaskWatch watch;
    private final PacedChore chore;
    private long failures; // since the last success

    /** @param afterFailure the delay after a run that threw */
    RepeatedTask(String name, Duration afterFailure, TaskWatch watch, PacedChore chore) {
        this.name = name;
        this.afterFailure = afterFailure;
        this.watch = watch;
        this.chore = chore;
    }

    /**
     * Runs a task periodically until the loop closes, starting after one pause. Each run follows the events that were queued when it became due, so
     * a busy loop catches up first.
     */
    public static void start(Loop loop, String name, Duration pause, TaskWatch watch, Chore chore) {
        new RepeatedTask(name, pause, watch, () -> {
                    chore.run();
                    return pause;
                })
                .scheduleNext(loop);
    }

    private void scheduleNext(Loop loop) {
        loop.schedule(
                afterFailure.toNanos(),
                () -> loop.post(() -> {
                    scheduleNext(loop);
                    run();
                }));
    }

    /** Runs the task once, and returns the delay before the next run. */
    Duration run() {
        try {
            Duration pause = chore.run();
            if (failures > 0) {
                LOG.info("{} succeeded again after {} failures", name, failures);
                failures = 0;
            }
            watch.ran(name, null);
            return pause;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // the node stops
        } catch (Throwable t) {
            failures++;
            log(t);
            watch.ran(name, t);
        }
        return afterFailure;
    }

    /** Logs consecutive failures at doubling intervals, so that they do not flood the log. */
    private void log(Throwable t) {
        if (failures == 1) {
            LOG.warn("{} failed and will be retried in {}", name, afterFailure, t);
        } else if (Long.bitCount(failures) == 1) {
            LOG.warn("{} has failed {} times in a row and will be retried: {}", name, failures, t.toString());
        }
    }
}
