// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/** Handles Ctrl-C for a long-running command: stops it, and gives it time to report its results. The exit code is that of the signal. Thread-safe. */
public final class Interruption implements AutoCloseable {
    private final CountDownLatch finished = new CountDownLatch(1);
    private final Thread hook;

    private Interruption(Runnable stop, Duration timeout) {
        hook = new Thread(
                () -> {
                    if (finished.getCount() == 0) {
                        return;
                    }
                    stop.run();
                    var unused = Uninterruptibles.awaitUninterruptibly(finished, timeout);
                },
                "interruption");
    }

    /** Installs a shutdown hook that runs {@code stop}, and then waits for {@link #close} for at most the timeout. */
    public static Interruption stopsBy(Runnable stop, Duration timeout) {
        Interruption interruption = new Interruption(stop, timeout);
        Runtime.getRuntime().addShutdownHook(interruption.hook);
        return interruption;
    }

    /** Marks the command as finished, and removes the shutdown hook. */
    @Override
    public void close() {
        finished.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // The JVM is already shutting down, and the latch has released the hook.
        }
    }
}
