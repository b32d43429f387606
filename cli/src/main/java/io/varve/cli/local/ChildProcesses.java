// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * The processes that were started for one cluster. Thread-safe.
 *
 * <p>{@link ProcessHandle#children} is no substitute. It also lists the children that Java inherited from the shell that
 * it replaced. Java never reaps those, so they stay in that list even after they are killed.
 */
final class ChildProcesses {
    private static final long TICK_NANOS = 10_000_000;

    private final List<Process> started = new ArrayList<>(); // guarded by this
    private boolean killed; // guarded by this

    synchronized Process start(ProcessBuilder builder) throws IOException {
        if (killed) {
            throw new IOException("the cluster is closed");
        }
        Process process = builder.start();
        started.add(process);
        return process;
    }

    /** Kills the processes, waits until they have exited or the timeout has passed, and refuses to start more. */
    synchronized void killAll(Duration timeout) {
        killed = true;
        // Process.destroyForcibly would also close the pipes, which other threads may be reading.
        started.forEach(process -> process.toHandle().destroyForcibly());
        long deadline = System.nanoTime() + timeout.toNanos();
        while (started.stream().anyMatch(Process::isAlive) && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(TICK_NANOS);
        }
        started.clear();
    }
}
