// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.Units;
import io.varve.cli.WaitIndicator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Shuts down nodes of a local cluster gracefully. Confined to one thread. */
final class NodeStop {
    /** The default timeout. A node forces its own exit if its shutdown takes more than 30 s. */
    static final Duration LIMIT = Duration.ofSeconds(60);

    private static final long TICK_NANOS = 20_000_000;

    private final LocalDirectory local;
    private final Console console;

    NodeStop(LocalDirectory local, Console console) {
        this.local = local;
        this.console = console;
    }

    /**
     * Signals the nodes together and waits for them to exit. When the whole cluster stops, no node remains to take over leadership.
     *
     * @param reportStopped whether to report the nodes that were not running
     */
    void stop(List<LocalNode> nodes, WaitIndicator wait, boolean reportStopped) {
        List<LocalNode> stopping = new ArrayList<>();
        for (LocalNode node : nodes) {
            if (node.isAlive()) {
                stopping.add(node);
                // Send SIGTERM, unless the process has exited since the check.
                ProcessHandle.of(node.pid()).ifPresent(ProcessHandle::destroy);
            } else if (reportStopped) {
                console.println("node " + node.id() + " was not running");
            }
        }
        while (!stopping.isEmpty()) {
            for (LocalNode node : List.copyOf(stopping)) {
                if (!node.isAlive()) {
                    stopping.remove(node);
                    wait.clear();
                    console.println("node " + node.id() + " stopped after "
                            + Units.seconds(wait.elapsed().toMillis() / 1e3));
                }
            }
            if (!stopping.isEmpty() && wait.elapsed().compareTo(wait.limit()) > 0) {
                LocalNode late = stopping.get(0);
                throw CommandFailure.timedOut(
                        "node " + late.id() + " (process " + late.pid() + ") did not stop within "
                                + Units.span(wait.limit().toMillis()),
                        "see the node's log, " + local.log(late.id()) + ", or stop it with kill -9 " + late.pid()
                                + ", which loses no acknowledged record");
            }
            wait.tick();
            LockSupport.parkNanos(TICK_NANOS);
        }
    }
}
