// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the reads of backlogs that a node's streams have in flight, and lets the streams take turns. Hundreds of streams that start together would
 * otherwise fill the queues of the call threads and of the leaders' read budgets, where all other clients wait too. <i>Thread-safe.</i>
 */
final class ReadTurns {
    private final Set<Runnable> waiting = new LinkedHashSet<>();
    private int free;

    ReadTurns(int reads) {
        this.free = reads;
    }

    /**
     * Takes a turn, or returns false.
     *
     * @param onTurn runs once after any number of refusals, and then owns a turn; it must only enqueue
     */
    synchronized boolean tryTake(Runnable onTurn) {
        if (free == 0) {
            waiting.add(onTurn);
            return false;
        }
        free--;
        return true;
    }

    void giveBack() {
        Runnable next;
        synchronized (this) {
            Iterator<Runnable> first = waiting.iterator();
            if (!first.hasNext()) {
                free++;
                return;
            }
            next = first.next();
            first.remove();
        }
        next.run();
    }
}
