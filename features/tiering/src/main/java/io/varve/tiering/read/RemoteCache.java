// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.read;

import io.varve.tiering.store.StoreException;
import io.varve.tiering.store.StoreException.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The one cache of a node for blocks and for indexes, which are manifests, pages and footers (O10). A load reserves its memory first or waits for it,
 * is shared by all who ask, and continues when they leave. An empty cache admits one item of any size (O12).
 *
 * <p><i>Thread-safe.</i> Loaders and callbacks run outside its lock.
 */
final class RemoteCache {
    /** Bounds the requests that wait for loads, including those whose fetch has timed out. */
    static final int WAITERS_MAX = 32_768;

    /** After this many loads in a row have found the store unavailable, the waiting ones fail without trying. */
    private static final int FAILURES_MAX = 4;

    /** The heap of a slot and its key. */
    private static final int SLOT_BYTES = 512;

    /** A loaded value, the memory that it takes, and the action that frees it. */
    record Loaded<T>(T value, long bytes, Runnable free) {}

    /**
     * Something to load. Equal keys have equal values, except for the keys that are passed to {@link #forget}.
     *
     * @param bytes the memory to reserve
     */
    record Item<T>(String key, boolean isBlock, long bytes, Supplier<CompletableFuture<Loaded<T>>> loader) {}

    private static final class Slot<T> {
        final String key;
        final boolean isBlock;
        final CompletableFuture<T> result = new CompletableFuture<>();
        long bytes;

        @Nullable
        Loaded<T> loaded;

        int waiters;
        int pins;
        long wantedAt; // the value of startedBytes when it was last asked for or read ahead
        boolean isAhead; // whether it is a block that was read ahead and is still unused

        Slot(Item<T> item) {
            this.key = item.key();
            this.isBlock = item.isBlock();
            this.bytes = item.bytes() + SLOT_BYTES;
        }
    }

    private record Load<T>(Slot<T> slot, Item<T> item) {}

    private final long budgetBytes;
    // Guarded by this. The sets hold what can be evicted, least recently used first.
    private final Map<String, Slot<?>> slots = new HashMap<>();
    private final Deque<Load<?>> queue = new ArrayDeque<>();
    private final SequencedSet<Slot<?>> indexes = new LinkedHashSet<>();
    private final SequencedSet<Slot<?>> usedBlocks = new LinkedHashSet<>();
    private final SequencedSet<Slot<?>> aheadBlocks = new LinkedHashSet<>();
    private long usedBytes;
    private long indexBytes;
    private long aheadBytes;
    private long startedBytes; // of all loads so far, which serves as a clock
    private long noAheadUntil;
    private int busy; // slots that are loading or pinned
    private int waiters;
    private int failures;
    private boolean isClosed;

    RemoteCache(long budgetBytes) {
        this.budgetBytes = budgetBytes;
    }

    synchronized long usedBytes() {
        return usedBytes;
    }

    /** Returns the item's value. If it is a block and the future succeeds, the block stays until the caller has called {@link #unpin}. */
    <T> CompletableFuture<T> get(Item<T> item) {
        Slot<T> slot;
        synchronized (this) {
            slot = find(item);
            boolean waits = slot == null || slot.loaded == null;
            if (isClosed || (waits && waiters >= WAITERS_MAX)) {
                return CompletableFuture.failedFuture(refusal());
            }
            if (slot == null) {
                slot = new Slot<>(item);
                slots.put(item.key(), slot);
                if (item.isBlock()) {
                    queue.addLast(new Load<>(slot, item));
                } else { // A lookup that has begun ends first, because it keeps the indexes above this one on the heap.
                    queue.addFirst(new Load<>(slot, item));
                }
            }
            if (waits) {
                slot.waiters++;
                waiters++;
            }
            use(slot);
        }
        admit();
        return slot.result;
    }

    private void use(Slot<?> slot) {
        slot.wantedAt = startedBytes;
        if (slot.isBlock) {
            slot.pins++;
            endAhead(slot);
            if (usedBlocks.remove(slot) || aheadBlocks.remove(slot)) {
                busy++;
            }
        } else if (indexes.remove(slot)) {
            indexes.add(slot);
        }
    }

    void unpin(String key) {
        synchronized (this) {
            Slot<?> slot = slots.get(key);
            if (slot == null || slot.pins == 0) {
                throw new IllegalStateException("the block " + key + " was released more often than it was read");
            }
            if (--slot.pins == 0) {
                busy--;
                usedBlocks.add(slot);
            }
        }
        admit();
    }

    /** Returns the item's value if it is loaded, without pinning it. Otherwise it starts the load if there is memory that no reader waits for. */
    <T> @Nullable T ahead(Item<T> item) {
        Slot<T> slot;
        synchronized (this) {
            Slot<T> known = find(item);
            if (known != null) {
                if (!known.isBlock) {
                    use(known);
                }
                return known.loaded == null ? null : known.loaded.value();
            }
            // The reader of such a block has left, or is too slow to gain from it.
            while (isOldestIdle(aheadBlocks)) {
                evict(aheadBlocks.getFirst());
            }
            slot = new Slot<>(item);
            boolean isAllowed = !item.isBlock() || aheadBytes + slot.bytes <= budgetBytes * 2 / 3;
            if (isClosed
                    || !queue.isEmpty()
                    || startedBytes < noAheadUntil
                    || !isAllowed
                    || !makeRoom(slot.bytes, false)) {
                return null;
            }
            slots.put(item.key(), slot);
            reserve(slot);
            if (item.isBlock()) {
                slot.isAhead = true;
                aheadBytes += slot.bytes;
            }
        }
        start(new Load<>(slot, item));
        return null;
    }

    /** Returns whether a block that a reader had begun is gone. Memory is then too short for reading ahead, which pauses. */
    synchronized boolean hasLost(Item<?> item) {
        boolean isLost = !slots.containsKey(item.key());
        if (isLost) {
            noAheadUntil = startedBytes + budgetBytes;
        }
        return isLost;
    }

    /** Drops a loaded index, so that the next request loads it again. */
    synchronized void forget(String key) {
        Slot<?> slot = slots.get(key);
        if (slot != null && indexes.contains(slot)) {
            evict(slot);
        }
    }

    /** Fails the queued loads, and frees everything as soon as it is loaded and unpinned. */
    void close() {
        synchronized (this) {
            isClosed = true;
        }
        failQueued(refusal());
        admit();
    }

    private synchronized StoreException refusal() {
        return new StoreException(
                Kind.UNAVAILABLE,
                isClosed
                        ? "this node is shutting down, and reads no more remote records"
                        : WAITERS_MAX + " reads are already waiting for the remote store; try again later");
    }

    @SuppressWarnings("unchecked") // A key determines the type of its value.
    private <T> @Nullable Slot<T> find(Item<T> item) {
        return (Slot<T>) slots.get(item.key());
    }

    /** Starts the loads at the head of the queue while they fit. */
    private void admit() {
        while (true) {
            Load<?> load;
            synchronized (this) {
                load = queue.peekFirst();
                if (load == null) {
                    makeRoom(isClosed ? budgetBytes + 1 : 0, true);
                    return;
                }
                if (!makeRoom(load.slot.bytes, true) && usedBytes > 0) {
                    return;
                }
                reserve(queue.removeFirst().slot);
            }
            start(load);
        }
    }

    /** Indexes in use keep up to half of the budget, because every read needs three of them. Returns whether the bytes fit now. */
    private boolean makeRoom(long bytes, boolean isNeeded) {
        while (usedBytes + bytes > budgetBytes) {
            if (indexBytes > budgetBytes / 2 || isOldestIdle(indexes)) {
                evict(indexes.getFirst());
            } else if (!usedBlocks.isEmpty()) {
                evict(usedBlocks.getFirst());
            } else if (isNeeded && !aheadBlocks.isEmpty()) {
                evict(aheadBlocks.getFirst());
            } else if (isNeeded && busy == 0 && !indexes.isEmpty()) {
                evict(indexes.getFirst());
            } else {
                return false;
            }
        }
        return true;
    }

    private boolean isOldestIdle(SequencedSet<Slot<?>> set) {
        return !set.isEmpty() && startedBytes - set.getFirst().wantedAt > 3 * budgetBytes;
    }

    private void reserve(Slot<?> slot) {
        usedBytes += slot.bytes;
        startedBytes += slot.bytes;
        slot.wantedAt = startedBytes;
        busy++;
    }

    private void evict(Slot<?> slot) {
        if (indexes.remove(slot)) {
            indexBytes -= slot.bytes;
        }
        usedBlocks.remove(slot);
        aheadBlocks.remove(slot);
        endAhead(slot);
        slots.remove(slot.key);
        usedBytes -= slot.bytes;
        if (slot.loaded != null) {
            slot.loaded.free().run();
        }
    }

    private void endAhead(Slot<?> slot) {
        if (slot.isAhead) {
            slot.isAhead = false;
            aheadBytes -= slot.bytes;
        }
    }

    private <T> void start(Load<T> load) {
        var unused = load.item.loader().get().whenComplete((loaded, failure) -> {
            if (failure == null) {
                succeeded(load.slot, loaded);
            } else {
                failed(load.slot, StoreException.of(failure));
            }
            admit();
        });
    }

    private <T> void succeeded(Slot<T> slot, Loaded<T> loaded) {
        synchronized (this) {
            failures = 0;
            waiters -= slot.waiters;
            slot.loaded = loaded;
            if (!slot.isBlock) { // The size of a manifest is known only now.
                usedBytes += loaded.bytes() + SLOT_BYTES - slot.bytes;
                slot.bytes = loaded.bytes() + SLOT_BYTES;
                indexBytes += slot.bytes;
            }
            if (slot.pins == 0) { // O10: otherwise the block stays until its readers have had their turn.
                busy--;
                (slot.isBlock ? aheadBlocks : indexes).add(slot);
            }
        }
        slot.result.complete(loaded.value());
    }

    private void failed(Slot<?> slot, StoreException failure) {
        boolean isDown;
        synchronized (this) {
            waiters -= slot.waiters;
            busy--;
            evict(slot);
            failures = StoreException.isDamage(failure) ? 0 : failures + 1;
            isDown = failures >= FAILURES_MAX;
        }
        if (isDown) {
            failQueued(failure);
        }
        slot.result.completeExceptionally(failure);
    }

    private void failQueued(StoreException failure) {
        List<Load<?>> queued;
        synchronized (this) {
            queued = new ArrayList<>(queue);
            queue.clear();
            for (Load<?> load : queued) {
                slots.remove(load.slot.key);
                waiters -= load.slot.waiters;
            }
        }
        queued.forEach(load -> load.slot.result.completeExceptionally(failure));
    }
}
