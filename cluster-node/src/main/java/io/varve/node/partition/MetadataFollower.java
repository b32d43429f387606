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
 * Brings this node's replicas up to the metadata, on a loop of its own. What the quorum reports is only noted; the loop then
 * takes everything noted at once. What one replica waits for holds up no other. <i>Thread-safe.</i>
 *
 * <p>{@link #appliedIndex()} is the index that all partition loops and their I/O have applied, which is what heartbeats
 * report. Invariant: it never falls, and is at most the index of the newest image noted.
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
    private final List<MetadataUpdate> noted = new ArrayList<>(); // not looked at yet, oldest first
    private final Deque<MetadataUpdate> work = new ArrayDeque<>();
    private MetadataImage last = MetadataImage.EMPTY;
    private boolean lookWanted;
    private boolean busy; // the partition loops take something up
    private long busySinceNanos;
    private boolean watched; // somebody looks whether that is long
    private boolean retries; // a look is on its way
    private boolean over;

    // ---- any thread
    private final NavigableMap<Long, List<CompletableFuture<Void>>> waiting = new TreeMap<>(); // guarded by this
    private long readyIndex = -1; // of which whoever leads takes requests; guarded by this
    private volatile long appliedIndex = -1; // volatile: written by the loop, read by everybody

    /**
     * @param onChange hears every image that was taken up; must not block
     * @param onFatal hears when the metadata is followed no further: this node would lead on and know nothing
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

    /** The metadata moved. */
    public void note(MetadataUpdate update) {
        loop.post(() -> noted.add(update));
    }

    /** Something else than the metadata asks for a look at the replicas. */
    void look() {
        loop.post(() -> lookWanted = true);
    }

    /** The index of the metadata log up to which this node's replicas are as it says. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /**
     * Completes when {@link #appliedIndex()} has reached the index and the replicas that lead by it take requests. Those
     * that need longer than a moment are not waited for.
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
        loop.post(() -> over = true);
        loop.close();
        complete(Long.MAX_VALUE);
    }

    /** Does the next thing, unless one is under way. */
    private void next() {
        if (busy || over) {
            return;
        }
        if (work.isEmpty()) {
            work.addAll(merged(noted));
            noted.clear();
        }
        MetadataUpdate update = work.poll();
        if (update != null) {
            apply(update);
        } else if (lookWanted) {
            apply(new MetadataUpdate(List.of(), last, false));
        } else if (transitions.hasUnfinished() && !retries) {
            retries = true;
            loop.schedule(RETRY_NANOS, () -> {
                retries = false;
                lookWanted = true;
            });
        }
    }

    /** Deltas that follow each other are taken up in one go; every one of them is looked at. */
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
        lookWanted = false;
        last = update.image();
        guarded(() -> {
            CompletableFuture<Void> ready = transitions.take(update, loop.nowNanos());
            // What waits for other nodes, or for a long replay, is taken up all the same: it holds up nobody.
            var unused = transitions
                    .takenUp()
                    .whenComplete((done, failure) -> loop.post(() -> {
                        if (!over) {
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
            over = true;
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
