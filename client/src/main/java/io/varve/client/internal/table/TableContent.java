// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.table;

import com.google.protobuf.ByteString;
import io.varve.client.VarveException;
import io.varve.client.internal.position.Position;
import io.varve.proto.v1.TopicMetadata;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What one pass over a topic has read: the states of its keys, and how far each partition is applied. A state is written before the position that
 * covers it, so the state read after a position is at least that new. <i>Thread-safe</i>, with one writing thread.
 */
final class TableContent {
    /**
     * @param state null for a deleted key while the table loads, or a {@link VarveException} if a record of the key was unusable
     * @param timestampMs with the partition, this orders the records of a key that is in several partitions
     */
    record Entry(@Nullable Object state, int partition, long timestampMs) {}

    /** @param records how many were applied, which tells whether offsets were passed without one */
    record Progress(Position position, long records) {}

    private record Waiter(long offset, CompletableFuture<Boolean> reached) {}

    final ByteString topicId;
    final Map<ByteString, Entry> entries = new ConcurrentHashMap<>();
    volatile TopicMetadata metadata; // volatile: the reader's thread replaces it

    /** Whether an entry may lack its state. Confined to the writing thread. */
    boolean hasTombstones;

    private final Map<Integer, Progress> progress = new ConcurrentHashMap<>();
    private final Map<Integer, Queue<Waiter>> waiters = new HashMap<>(); // guarded by this
    private boolean isAbandoned; // guarded by this

    TableContent(TopicMetadata metadata) {
        this.topicId = metadata.getTopicId();
        this.metadata = metadata;
    }

    @Nullable
    Object state(ByteString key) {
        Entry entry = entries.get(key);
        return entry == null ? null : entry.state();
    }

    /** Returns null until the partition has a position. */
    @Nullable
    Progress progress(int partition) {
        return progress.get(partition);
    }

    void advance(int partition, Position position, int records) {
        Progress before = progress.get(partition);
        if (before != null && before.position().equals(position)) {
            return;
        }
        List<Waiter> due = new ArrayList<>();
        synchronized (this) {
            progress.put(partition, new Progress(position, records + (before == null ? 0 : before.records())));
            Queue<Waiter> waiting = waiters.get(partition);
            while (waiting != null && !waiting.isEmpty() && waiting.element().offset() <= position.offset()) {
                due.add(waiting.remove());
            }
        }
        due.forEach(waiter -> waiter.reached().complete(true));
    }

    /** The future has true once the partition is applied up to the offset, or false if this content is abandoned first. */
    synchronized CompletableFuture<Boolean> reach(int partition, long offset) {
        Progress now = progress.get(partition);
        if (isAbandoned || (now != null && now.position().offset() >= offset)) {
            return CompletableFuture.completedFuture(!isAbandoned);
        }
        Waiter waiter = new Waiter(offset, new CompletableFuture<>());
        waiters.computeIfAbsent(partition, _ -> new PriorityQueue<>(Comparator.comparingLong(Waiter::offset)))
                .add(waiter);
        return waiter.reached();
    }

    /** Drops the waiters whose callers have given up, so that a partition that is stuck does not collect them. */
    synchronized void forgetExpired() {
        waiters.values()
                .forEach(waiting -> waiting.removeIf(waiter -> waiter.reached().isDone()));
    }

    synchronized boolean isAbandoned() {
        return isAbandoned;
    }

    void abandon() {
        List<Waiter> all;
        synchronized (this) {
            isAbandoned = true;
            all = waiters.values().stream().flatMap(Collection::stream).toList();
            waiters.clear();
        }
        all.forEach(waiter -> waiter.reached().complete(false));
    }
}
