// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.memory.SharedSum;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.record.Sizes;

/**
 * Bounds the unfinished runs of all cores on a node, by their own limit and by what is free in the node's pool (Q9). <i>Confined to one queue
 * loop</i>, except for {@link #forAnotherLoop}, {@link #pool} and {@link #admitWorker}.
 */
public final class PendingBudget {
    /** The heap that one run occupies, with its entries in two trees. */
    public static final int RUN_BYTES = 152;

    /** At a bound, a core may still have this many runs, so that one queue's backlog cannot stop the others. */
    static final int GUARANTEED_RUNS = 1_000;

    /** The same when the overdraft is used up, because thousands of cores with the full guarantee would not fit into the heap. */
    static final int OVERDRAWN_RUNS = 32;

    /** Workers and guaranteed runs may exceed a full share by this fraction of the pool, so that existing queues keep working. */
    private static final int OVERDRAFT_DIVISOR = 16;

    private final long maxRuns;
    private final StateMemory pool;
    private final long overdraftBytes;
    private final SharedSum nodeRuns;
    private long ownRuns;
    private long runsThatFit;
    private boolean isRefusalCounted;

    public PendingBudget(long maxBytes, StateMemory pool) {
        this(maxBytes / RUN_BYTES, pool, new SharedSum());
    }

    private PendingBudget(long maxRuns, StateMemory pool, SharedSum nodeRuns) {
        this.maxRuns = maxRuns;
        this.nodeRuns = nodeRuns;
        this.pool = pool;
        this.overdraftBytes = pool.limitBytes() / OVERDRAFT_DIVISOR;
        refresh();
    }

    /** Returns the same budget for the cores of another loop. */
    public PendingBudget forAnotherLoop() {
        return new PendingBudget(maxRuns, pool, nodeRuns.newPart());
    }

    public long usedBytes() {
        return nodeRuns.set(ownRuns) * RUN_BYTES;
    }

    public StateMemory pool() {
        return pool;
    }

    /** Reads how much room the pool has. The caller must have charged all runs to it. */
    public void refresh() {
        long runs = nodeRuns.set(ownRuns);
        runsThatFit = runs + pool.freeBytes(StateShare.QUEUES) / RUN_BYTES;
        isRefusalCounted &= runs >= runsThatFit;
    }

    /** Returns whether the pool has room for a worker or for what it opens, and counts a refusal if it has not. */
    public boolean admitWorker(long bytes) {
        return pool.admit(StateShare.QUEUES, bytes - overdraftBytes);
    }

    /** Returns whether a core with this many runs must stop reading. */
    boolean stops(int coreRuns) {
        long runs = nodeRuns.set(ownRuns);
        boolean isOverdrawn = runs - runsThatFit >= overdraftBytes / RUN_BYTES;
        if (coreRuns < (isOverdrawn ? OVERDRAWN_RUNS : GUARANTEED_RUNS)) {
            return false;
        }
        if (runs >= runsThatFit && !isRefusalCounted) {
            isRefusalCounted = true;
            pool.countRefusal(StateShare.QUEUES);
        }
        return runs >= Math.min(maxRuns, runsThatFit);
    }

    /** Names the bound at which cores stop, for an error message. */
    String describeBound() {
        return nodeRuns.set(ownRuns) >= maxRuns
                ? "its node's queue.pending.bytes is used up"
                : pool.describeFull(StateShare.QUEUES, Sizes::of);
    }

    void add(int change) {
        ownRuns += change;
    }
}
