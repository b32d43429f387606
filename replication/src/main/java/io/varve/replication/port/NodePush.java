// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import java.util.HashMap;
import java.util.Map;

/** What all leaders of a node share for pushing to their followers. <i>Thread-safe.</i> */
public final class NodePush {
    /** When a node last acknowledged a write and a flush, of any partition (P23), and the window that its link needs (P58). */
    public static final class Progress {
        public volatile long writeNanos; // volatile: the leaders of all loops write and read it
        public volatile long flushNanos; // volatile: as above
        public volatile int windowFactor = 1; // volatile: the link's loop writes it

        private Progress(long nowNanos) {
            writeNanos = nowNanos;
            flushNanos = nowNanos;
        }
    }

    private final CatchUps catchUps;
    private final PushBudget live;
    private final PushBudget catchUp;
    private final ReplicationCounters counters = new ReplicationCounters();
    private final Map<Integer, Progress> progress = new HashMap<>(); // guarded by this

    /**
     * @param liveBytes the budget for ISR members, and for batches from the tail cache
     * @param catchUpBytes the budget for what other followers need from the disk
     */
    public NodePush(int catchUpSlots, long liveBytes, long catchUpBytes) {
        this.catchUps = new CatchUps(catchUpSlots);
        this.live = new PushBudget(liveBytes);
        this.catchUp = new PushBudget(catchUpBytes);
    }

    /** Creates one with the budgets of a node that has 256 MiB of direct memory. */
    public NodePush() {
        this(CatchUps.PLACES, 64L << 20, 32L << 20);
    }

    public CatchUps catchUps() {
        return catchUps;
    }

    public PushBudget live() {
        return live;
    }

    public PushBudget catchUp() {
        return catchUp;
    }

    public ReplicationCounters counters() {
        return counters;
    }

    public synchronized Progress progress(int node, long nowNanos) {
        return progress.computeIfAbsent(node, any -> new Progress(nowNanos));
    }
}
