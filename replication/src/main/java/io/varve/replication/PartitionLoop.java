// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Loop;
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
 * The many partitions of one {@link Loop}. Each that was touched acts once at the end of the turn, so that the work per event stays small under load; then
 * what all of them have for other nodes is handed over.
 *
 * <p>*Thread-safe*; methods that say so are *confined to the partition loop*.
 */
public final class PartitionLoop implements AutoCloseable {
    /** Granularity of the deadlines of appends, while few wait. */
    static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** A tick visits all that wait. With more than this ticks are rarer, or waiting would take the time that ends it. */
    private static final int MEMBERS_PER_TICK = 20;

    private static final long LONGEST_TICK_NANOS = 10 * TICK_NANOS;

    private static final Logger LOG = LoggerFactory.getLogger(PartitionLoop.class);

    private final String name;
    private final ArrayList<LoopMember> touched = new ArrayList<>();
    private final Set<LoopMember> ticking = new LinkedHashSet<>();
    private final Map<Integer, Long> heardSinceTick = new TreeMap<>();
    private final LoopReplicas replicas = new LoopReplicas();
    private final LoopOutbox outbox = new LoopOutbox();
    private final TailCache tailCache;
    private final NodePush push;
    private final Loop loop;
    private boolean ticks; // the next tick is on its way
    private boolean closed;

    PartitionLoop(String name, Loop.Factory loops, TailBudget tail, NodePush push) {
        this.name = name;
        this.push = push;
        this.loop = loops.open(name, this::endOfTurn);
        this.tailCache = tail.open(loop::post);
    }

    /** Brings an event, unless too many wait or the loop is closed; false: it will not run. */
    boolean offer(Runnable event) {
        return loop.offer(event);
    }

    /** Brings an event that must not be lost. */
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

    /** Something happened to the member: it acts when the turn ends. Confined to the partition loop. */
    void touched(LoopMember member) {
        if (member.touch()) {
            touched.add(member);
        }
    }

    /** Confined to the partition loop. */
    void wantsTicks(LoopMember member) {
        ticking.add(member);
        tickLater();
    }

    /**
     * A sign of life from a node, passed on with the next tick. Whoever is at rest has nobody who could be late, and is spared the news. Confined to the
     * partition loop.
     */
    void linkHeard(int node) {
        replicas.linkHeard(node, loop.nowNanos());
        if (!ticking.isEmpty()) {
            heardSinceTick.put(node, loop.nowNanos());
        }
    }

    /** When this turn began. Confined to the partition loop. */
    long nowNanos() {
        return loop.nowNanos();
    }

    /** When this turn began. Confined to the partition loop. */
    long nowMillis() {
        return loop.nowMillis();
    }

    /** Confined to the partition loop. */
    TailCache tailCache() {
        return tailCache;
    }

    /** Of the whole node. */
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

    private void tickLater() {
        if (!ticks) {
            ticks = true;
            long nanos = Math.min(TICK_NANOS * (1 + ticking.size() / MEMBERS_PER_TICK), LONGEST_TICK_NANOS);
            loop.schedule(nanos, () -> {
                ticks = false;
                ticking.removeIf(member -> !tick(member));
                heardSinceTick.clear();
                if (!ticking.isEmpty()) {
                    tickLater();
                }
            });
        }
    }

    private boolean tick(LoopMember member) {
        try {
            heardSinceTick.forEach(member::linkHeard);
            return member.tick(loop.nowNanos());
        } catch (Throwable t) {
            member.failed(t);
            return false;
        }
    }

    private void endOfTurn() {
        // by index: a member may touch another one while it acts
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
            tailCache.close(); // a late event may have put something into it
        }
    }

    /** Runs what is queued, and ends; waits for that. Idempotent. */
    @Override
    public void close() {
        loop.close();
        loop.post(() -> closed = true);
    }
}
