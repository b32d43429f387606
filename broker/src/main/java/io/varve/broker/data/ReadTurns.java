// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * Limits the reads that a node has in flight for one purpose, and lets the readers take turns. Hundreds of streams that start together would
 * otherwise fill the queues of the call threads and of the leaders' read budgets, where all other clients wait too. <i>Thread-safe.</i>
 */
public final class ReadTurns {
    private final SequencedSet<Runnable> waiting = new LinkedHashSet<>();
    private int free;

    public ReadTurns(int reads) {
        this.free = reads;
    }

    /**
     * Takes a turn, or returns false.
     *
     * @param onTurn runs once after any number of refusals, and then owns a turn; it must only enqueue
     */
    public synchronized boolean tryTake(Runnable onTurn) {
        if (free == 0) {
            waiting.add(onTurn);
            return false;
        }
        free--;
        return true;
    }

    public void giveBack() {
        Runnable next;
        synchronized (this) {
            if (waiting.isEmpty()) {
                free++;
                return;
            }
            next = waiting.removeFirst();
        }
        next.run();
    }
}
