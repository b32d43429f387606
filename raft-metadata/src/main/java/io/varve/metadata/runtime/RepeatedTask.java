// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.runtime;

import io.varve.loop.Loop;
import io.varve.metadata.runtime.SteadyTimer.Chore;
import io.varve.metadata.runtime.SteadyTimer.PacedChore;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Something that is done again and again: whatever it throws is logged and told, and it comes again. <i>Confined to the thread or loop that runs it.</i>
 */
public final class RepeatedTask {

    private static final Logger LOG = LoggerFactory.getLogger(RepeatedTask.class);

    private final String name;
    private final Duration afterFailure;
    private final TaskWatch watch;
    private final PacedChore chore;
    private long failures; // since it last went well

    /** @param afterFailure how long to pause when a run could not say it */
    RepeatedTask(String name, Duration afterFailure, TaskWatch watch, PacedChore chore) {
        this.name = name;
        this.afterFailure = afterFailure;
        this.watch = watch;
        this.chore = chore;
    }

    /**
     * Repeats it on a loop until that is closed, the first time after one pause. Each run comes after every event that was there when its time had come: a loop that was busy knows
     * then what it has missed.
     */
    public static void start(Loop loop, String name, Duration pause, TaskWatch watch, Chore chore) {
        new RepeatedTask(name, pause, watch, () -> {
                    chore.run();
                    return pause;
                })
                .again(loop);
    }

    private void again(Loop loop) {
        loop.schedule(
                afterFailure.toNanos(),
                () -> loop.post(() -> {
                    again(loop);
                    run();
                }));
    }

    /** Returns how long to pause. */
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

    /** What fails every second must not fill the log. */
    private void log(Throwable t) {
        if (failures == 1) {
            LOG.warn("{} failed and will be retried in {}", name, afterFailure, t);
        } else if (Long.bitCount(failures) == 1) {
            LOG.warn("{} has failed {} times in a row and will be retried: {}", name, failures, t.toString());
        }
    }
}
