// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Loop;
import io.varve.loop.LoopClock;
import io.varve.replication.port.NodePush;
import io.varve.storage.TailBudget;
import io.varve.storage.TailCache;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs many partitions on one {@link Loop}. Each partition that had an event acts once at the end of the turn, which keeps the work per
 * event small under load. Then the loop passes on their messages for other nodes.
 *
 * <p><i>Thread-safe</i>, except for the methods that are marked as confined to the partition loop.
 */
public final class PartitionLoop implements AutoCloseable {
    /** The shortest interval between ticks, and therefore the granularity of the deadlines of appends. */
    static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** A tick visits every waiting member. The interval grows with each this many members, so that ticks do not starve the other events. */
    private static final int MEMBERS_PER_TICK = 20;

    private static final long MAX_TICK_NANOS = 10 * TICK_NANOS;

    private static final Logger LOG = LoggerFactory.getLogger(PartitionLoop.class);

    private final String name;
    private final ArrayList<LoopMember> touched = new ArrayList<>();
    private final Set<LoopMember> ticking = new LinkedHashSet<>();
    private final Map<Integer, Long> heartbeatsSinceTick = new TreeMap<>();
    private final LoopReplicas replicas = new LoopReplicas();
    private final LoopOutbox outbox;
    private final TailCache tailCache;
    private final NodePush push;
    private final Loop loop;
    private boolean isTickScheduled; // whether the next tick is scheduled
    private boolean closed;

    PartitionLoop(int index, Loop.Factory loops, TailBudget tail, NodePush push) {
        this.name = "partition-loop-" + index;
        this.outbox = new LoopOutbox(index);
        this.push = push;
        this.loop = loops.open(name, this::endOfTurn);
        this.tailCache = tail.open(loop::post);
    }

    /** Submits an event. Returns false, and does not run it, if the queue is full or the loop is closed. */
    boolean offer(Runnable event) {
        return loop.offer(event);
    }

    /** Submits an event that must not be rejected. */
    void post(Runnable event) {
        loop.post(event);
    }

    /** Confined to the partition loop. */
    void schedule(long delayNanos, Runnable event) {
        loop.schedule(delayNanos, event);
    }

    void assertInLoop() {
        loop.assertCurrent();
    }

    /** Marks a member that had an event, so that it acts at the end of the turn. Confined to the partition loop. */
    void touched(LoopMember member) {
        if (member.touch()) {
            touched.add(member);
        }
    }

    /** Confined to the partition loop. */
    void wantsTicks(LoopMember member) {
        ticking.add(member);
        scheduleTick();
    }

    /**
     * Records a heartbeat from a node, and passes it on with the next tick. Members that need no ticks have no lagging follower, so they
     * are not notified. Confined to the partition loop.
     */
    void linkHeard(int node) {
        replicas.linkHeard(node, loop.nowNanos());
        if (!ticking.isEmpty()) {
            heartbeatsSinceTick.put(node, loop.nowNanos());
        }
    }

    /** Returns the monotonic time at which this turn began. Confined to the partition loop. */
    long nowNanos() {
        return loop.nowNanos();
    }

    /** Returns the wall-clock time at which this turn began. Confined to the partition loop. */
    long nowMillis() {
        return loop.nowMillis();
    }

    LoopClock clock() {
        return loop.clock();
    }

    /** Confined to the partition loop. */
    TailCache tailCache() {
        return tailCache;
    }

    /** Returns the budgets that all loops of the node share. */
    NodePush push() {
        return push;
    }

    /** Confined to the partition loop. */
    LoopReplicas replicas() {
        return replicas;
    }

    /** Confined to the partition loop. */
    LoopOutbox outbox() {
        return outbox;
    }

    private void scheduleTick() {
        if (!isTickScheduled) {
            isTickScheduled = true;
            long nanos = Math.min(TICK_NANOS * (1 + ticking.size() / MEMBERS_PER_TICK), MAX_TICK_NANOS);
            loop.schedule(nanos, () -> {
                isTickScheduled = false;
                ticking.removeIf(member -> !tick(member));
                heartbeatsSinceTick.clear();
                if (!ticking.isEmpty()) {
                    scheduleTick();
                }
            });
        }
    }

    private boolean tick(LoopMember member) {
        try {
            heartbeatsSinceTick.forEach(member::linkHeard);
            return member.tick(loop.nowNanos());
        } catch (Throwable t) {
            member.failed(t);
            return false;
        }
    }

    private void endOfTurn() {
        // The loop uses an index, because a member may touch another one while it acts.
        for (int i = 0; i < touched.size(); i++) {
            LoopMember member = touched.get(i);
            try {
                member.turnEnds();
            } catch (Throwable t) {
                member.failed(t);
            }
        }
        touched.clear();
        try {
            outbox.flush();
        } catch (Throwable t) {
            LOG.error("{}: messages for other nodes were lost; their replication sessions will be reopened", name, t);
        }
        if (closed) {
            tailCache.close(); // A late event may have added batches to it.
        }
    }

    /** Runs the queued events, stops the loop, and waits for that. Idempotent. */
    @Override
    public void close() {
        loop.close();
        loop.post(() -> closed = true);
    }
}
