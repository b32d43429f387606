// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.Console;
import io.varve.cli.Units;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;

/** Shows each node's start-up step and the elapsed time. On a terminal, the lines are redrawn in place. Confined to one thread. */
final class StartupProgress {
    private static final long TICK_NANOS = 30_000_000;
    private static final String UP_AND_ERASE = "\u001b[A\r\u001b[K";

    private final Console console;
    private final long began = System.nanoTime();
    private final Map<Integer, String> steps = new TreeMap<>(); // by node
    private int drawn; // the number of lines to erase before the next redraw

    StartupProgress(Console console) {
        this.console = console;
    }

    void show(int node, String step) {
        steps.put(node, step);
        if (console.showsProgress()) {
            draw();
        } else {
            console.err().println(step + " node " + node + " ...");
        }
    }

    /** Removes a node's line and clears the display, so that the caller can print the result. */
    void finish(int node) {
        clear();
        steps.remove(node);
    }

    /** Pauses briefly, and redraws the lines. */
    void tick() {
        LockSupport.parkNanos(TICK_NANOS);
        if (console.showsProgress()) {
            draw();
        }
    }

    /** Erases the lines until the next tick. */
    void clear() {
        console.err().print(UP_AND_ERASE.repeat(drawn));
        console.err().flush();
        drawn = 0;
    }

    double seconds() {
        return (System.nanoTime() - began) / 1e9;
    }

    private void draw() {
        StringBuilder text = new StringBuilder(UP_AND_ERASE.repeat(drawn));
        steps.forEach((node, step) -> text.append(step)
                .append(" node ")
                .append(node)
                .append(" ... ")
                .append(Units.seconds(seconds()))
                .append('\n'));
        console.err().print(text);
        console.err().flush();
        drawn = steps.size();
    }
}
