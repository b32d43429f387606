// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Loop;
import io.varve.loop.LoopThread;
import io.varve.replication.port.NodePush;
import io.varve.replication.port.ReplicationCounters;
import io.varve.replication.protocol.LinkId;
import io.varve.storage.TailBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The partition loops of a node, about one per core, and the tail cache that they share. A partition never changes its loop.
 * <i>Thread-safe.</i>
 */
public final class LoopGroup implements AutoCloseable {
    private final List<PartitionLoop> loops = new ArrayList<>();
    private final AtomicInteger next = new AtomicInteger();

    /** @param tailCacheBytes the size of the tail cache of all loops together */
    public LoopGroup(int loops, long tailCacheBytes) {
        this(loops, tailCacheBytes, LoopThread.factory());
    }

    public LoopGroup(int loops, long tailCacheBytes, Loop.Factory factory) {
        this(loops, tailCacheBytes, factory, new NodePush());
    }

    public LoopGroup(int loops, long tailCacheBytes, Loop.Factory factory, NodePush push) {
        if (loops < 1) {
            throw new IllegalArgumentException("a node needs at least 1 partition loop, not " + loops);
        }
        TailBudget tail = new TailBudget(tailCacheBytes);
        for (int i = 0; i < loops; i++) {
            this.loops.add(new PartitionLoop(i, factory, tail, push));
        }
    }

    public ReplicationCounters counters() {
        return loops.get(0).push().counters();
    }

    /** Returns what the leaders of all loops know of a follower's node. */
    public NodePush.Progress progress(int node, long nowNanos) {
        return loops.get(0).push().progress(node, nowNanos);
    }

    /** Chooses the loop for a new partition, by round robin. */
    PartitionLoop next() {
        return loops.get(Math.floorMod(next.getAndIncrement(), loops.size()));
    }

    // ---- events for all replicas, including those that are opened later

    public void linkUp(LinkId link) {
        onLoopsOf(link, loop -> loop.replicas().linkUp(link.node()));
    }

    /** Reports that a link is down, which ends all sessions on it. */
    public void linkDown(LinkId link) {
        onLoopsOf(link, loop -> loop.replicas().linkDown(link.node()));
    }

    /** Reports a heartbeat from a node (P23). */
    public void linkHeard(LinkId link) {
        onLoopsOf(link, loop -> loop.linkHeard(link.node()));
    }

    private void onLoopsOf(LinkId link, Consumer<PartitionLoop> event) {
        for (int i = 0; i < loops.size(); i++) {
            PartitionLoop loop = loops.get(i);
            if (link.carries(i)) {
                loop.post(() -> event.accept(loop));
            }
        }
    }

    /**
     * Sets whether the node has not heard from a controller for 0.8 of its session timeout. Meanwhile, appends with acks 0 and 1 are
     * rejected, and so are the reads that need the current end of the log or a follower.
     */
    public void isolated(boolean isolated) {
        loops.forEach(loop -> loop.post(() -> loop.replicas().isolated(isolated)));
    }

    /** Sets whether the node is cut off (P69). Leaders that may have been replaced then fail their appends instead of waiting for followers. */
    public void cutOff(boolean now) {
        loops.forEach(loop -> loop.post(() -> loop.replicas().cutOff(now)));
    }

    /** Sets why the node's disk is too full for appends, or null if it has room again. Followers reject appends meanwhile (P36). */
    public void diskFull(@Nullable DiskShortage shortage) {
        loops.forEach(loop -> loop.post(() -> loop.replicas().diskFull(shortage)));
    }

    /** Completes when every loop has run the events that were posted before this call. */
    public CompletableFuture<Void> caughtUp() {
        return CompletableFuture.allOf(loops.stream()
                .map(loop -> CompletableFuture.runAsync(() -> {}, loop::post))
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Runs the queued events and stops the threads. Close the partitions first. */
    @Override
    public void close() {
        loops.forEach(PartitionLoop::close);
    }
}
