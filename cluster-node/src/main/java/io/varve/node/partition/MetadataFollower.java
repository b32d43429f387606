// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.loop.Loop;
import io.varve.metadata.MetadataListener;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.stream.MetadataUpdate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies metadata changes to this node's replicas, on its own loop. Updates are queued, and the loop applies all queued ones together. A replica
 * that has to wait delays no other. <i>Thread-safe.</i>
 *
 * <p>{@link #appliedIndex()} is the index that all partition loops and their I/O have applied, which is what heartbeats report. Invariant: it never
 * decreases, and is at most the index of the latest image received.
 */
public final class MetadataFollower implements MetadataListener, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataFollower.class);
    private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long READY_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RoleTransitions transitions;
    private final Consumer<MetadataImage> onChange;
    private final Consumer<Throwable> onFatal;
    private final Loop loop;

    // ---- confined to the loop
    private final List<MetadataUpdate> queued = new ArrayList<>(); // oldest first
    private final Deque<MetadataUpdate> work = new ArrayDeque<>();
    private MetadataImage last = MetadataImage.EMPTY;
    private boolean checkRequested;
    private boolean busy; // The partition loops are applying an update.
    private long busySinceNanos;
    private boolean watched; // A check for a slow update is scheduled.
    private boolean retryScheduled; // A retry is scheduled.
    private boolean stopped;

    // ---- any thread
    private final NavigableMap<Long, List<CompletableFuture<Void>>> waiting = new TreeMap<>(); // guarded by this
    private long readyIndex = -1; // The leaders as of this index accept requests. Guarded by this.
    private volatile long appliedIndex = -1; // volatile: written by the loop, read by any thread

    /**
     * @param onChange receives every image that was applied; it must not block
     * @param onFatal is called when metadata can no longer be applied; the node must stop, or it would keep leading with stale metadata
     */
    MetadataFollower(
            Loop.Factory loops,
            RoleTransitions transitions,
            Consumer<MetadataImage> onChange,
            Consumer<Throwable> onFatal) {
        this.transitions = transitions;
        this.onChange = onChange;
        this.onFatal = onFatal;
        this.loop = loops.open("metadata-follower", this::next);
    }

    @Override
    public void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {
        note(MetadataUpdate.of(delta, image));
    }

    @Override
    public void onImageReset(MetadataImage image) {
        note(MetadataUpdate.reset(image));
    }

    /** Queues an update. */
    public void note(MetadataUpdate update) {
        loop.post(() -> queued.add(update));
    }

    /** Requests a check of the replicas although the metadata has not changed. */
    void requestCheck() {
        loop.post(() -> checkRequested = true);
    }

    /** Returns the index of the metadata log that all of this node's replicas have applied. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /**
     * Completes when {@link #appliedIndex()} has reached the index and the replicas that it makes leaders accept requests. It waits for those
     * leaders for at most two seconds.
     */
    public CompletableFuture<Void> whenApplied(long index) {
        synchronized (this) {
            if (readyIndex < index) {
                CompletableFuture<Void> reached = new CompletableFuture<>();
                waiting.computeIfAbsent(index, i -> new ArrayList<>()).add(reached);
                return reached;
            }
        }
        return CompletableFuture.completedFuture(null);
    }

    /** Stops following; replicas stay as they are. */
    @Override
    public void close() {
        loop.post(() -> stopped = true);
        loop.close();
        complete(Long.MAX_VALUE);
    }

    /** Starts the next update or retry, unless one is in progress. */
    private void next() {
        if (busy || stopped) {
            return;
        }
        if (work.isEmpty()) {
            work.addAll(merged(queued));
            queued.clear();
        }
        MetadataUpdate update = work.poll();
        if (update != null) {
            apply(update);
        } else if (checkRequested) {
            apply(new MetadataUpdate(List.of(), last, false));
        } else if (transitions.hasUnfinished() && !retryScheduled) {
            retryScheduled = true;
            loop.schedule(RETRY_NANOS, () -> {
                retryScheduled = false;
                checkRequested = true;
            });
        }
    }

    /** Merges consecutive deltas into one update, which still contains each of them. */
    private static List<MetadataUpdate> merged(Collection<MetadataUpdate> updates) {
        List<MetadataUpdate> merged = new ArrayList<>();
        List<MetadataDelta> deltas = new ArrayList<>();
        MetadataImage last = null;
        for (MetadataUpdate update : updates) {
            if (update.reset()) {
                if (last != null) {
                    merged.add(new MetadataUpdate(deltas, last, false));
                    deltas.clear();
                    last = null;
                }
                merged.add(update);
            } else {
                deltas.addAll(update.deltas());
                last = update.image();
            }
        }
        if (last != null) {
            merged.add(new MetadataUpdate(deltas, last, false));
        }
        return merged;
    }

    private void apply(MetadataUpdate update) {
        busy = true;
        checkRequested = false;
        last = update.image();
        guarded(() -> {
            CompletableFuture<Void> ready = transitions.apply(update, loop.nowNanos());
            // The update counts as applied even while a replica waits for other nodes or replays its log.
            var unused = transitions
                    .loopsCaughtUp()
                    .whenComplete((done, failure) -> loop.post(() -> {
                        if (!stopped) {
                            guarded(() -> applied(update, ready));
                        }
                    }));
        });
        busySinceNanos = loop.nowNanos();
        if (!watched) {
            watched = true;
            loop.schedule(BUSY_NANOS, this::watch);
        }
    }

    private void guarded(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException | Error e) {
            stopped = true;
            LOG.error("could not apply a metadata change, so the node is shutting down", e);
            onFatal.accept(e);
        }
    }

    private void watch() {
        watched = busy;
        if (busy) {
            if (loop.nowNanos() - busySinceNanos >= BUSY_NANOS) {
                LOG.warn("metadata index {} is not applied yet because the partition loops are busy", last.index());
            }
            loop.schedule(BUSY_NANOS, this::watch);
        }
    }

    private void applied(MetadataUpdate update, CompletableFuture<Void> ready) {
        busy = false;
        long index = update.image().index();
        appliedIndex = Math.max(appliedIndex, index);
        onChange.accept(update.image());
        var unused = ready.whenComplete((done, failure) -> complete(index));
        if (!ready.isDone()) {
            loop.schedule(READY_NANOS, () -> complete(index));
        }
    }

    private void complete(long index) {
        List<CompletableFuture<Void>> reached = new ArrayList<>();
        synchronized (this) {
            readyIndex = Math.max(readyIndex, index);
            var due = waiting.headMap(index, true);
            due.values().forEach(reached::addAll);
            due.clear();
        }
        reached.forEach(future -> future.complete(null));
    }
}
