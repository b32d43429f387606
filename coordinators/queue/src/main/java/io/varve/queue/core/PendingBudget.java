// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

/** Bounds the unfinished runs of all cores on a node (Q9). <i>Confined to the queue loop.</i> */
public final class PendingBudget {
    /** The heap that one run occupies, with its entries in two trees. */
    public static final int RUN_BYTES = 152;

    /** A core may always have this many runs, so that one queue's backlog cannot stop the others. */
    static final int GUARANTEED_RUNS = 1_000;

    private final long maxRuns;
    private long runs;

    public PendingBudget(long maxBytes) {
        this.maxRuns = maxBytes / RUN_BYTES;
    }

    public long usedBytes() {
        return runs * RUN_BYTES;
    }

    boolean isFull() {
        return runs >= maxRuns;
    }

    void add(int change) {
        runs += change;
    }
}
