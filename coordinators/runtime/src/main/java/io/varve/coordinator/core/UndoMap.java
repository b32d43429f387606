// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A state machine's map that can be rolled back to any offset that is not committed yet. It iterates from the least to the most recently written
 * key. Values must be immutable. <i>Not thread-safe.</i>
 */
public final class UndoMap<K, V> {
    private record Undo<K, V>(long offset, K key, @Nullable V before) {}

    private final Map<K, V> values = new LinkedHashMap<>();
    private final Deque<Undo<K, V>> uncommitted = new ArrayDeque<>();
    private final ToLongBiFunction<K, V> weigher;
    private long heapBytes;

    public UndoMap() {
        this((key, value) -> 0);
    }

    /** @param weigher estimates the heap of one entry */
    public UndoMap(ToLongBiFunction<K, V> weigher) {
        this.weigher = weigher;
    }

    /** Returns the sum of the weights of the newest entries. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Returns the newest value, which may not be committed yet. */
    public @Nullable V get(K key) {
        return values.get(key);
    }

    /** Returns a read-only view of the newest values. */
    public Map<K, V> newest() {
        return Collections.unmodifiableMap(values);
    }

    /** Applies a committed record. A null value deletes the key. */
    public void load(K key, @Nullable V value) {
        V before = values.remove(key);
        if (before != null) {
            heapBytes -= weigher.applyAsLong(key, before);
        }
        if (value != null) {
            heapBytes += weigher.applyAsLong(key, value);
            values.put(key, value);
        }
    }

    /** Applies the record at this offset, which is not committed yet. A null value deletes the key. */
    public void write(long offset, K key, @Nullable V value) {
        uncommitted.addLast(new Undo<>(offset, key, values.get(key)));
        load(key, value);
    }

    /** Undoes the records at and after this offset. */
    public void revertTo(long offset) {
        while (!uncommitted.isEmpty() && uncommitted.getLast().offset() >= offset) {
            Undo<K, V> undo = uncommitted.removeLast();
            load(undo.key(), undo.before());
        }
    }

    /** Marks the records before this offset as committed. */
    public void forgetBefore(long offset) {
        while (!uncommitted.isEmpty() && uncommitted.getFirst().offset() < offset) {
            uncommitted.removeFirst();
        }
    }

    /** Returns the committed value. */
    public @Nullable V committed(K key) {
        for (Undo<K, V> undo : uncommitted) {
            if (undo.key().equals(key)) {
                return undo.before();
            }
        }
        return values.get(key);
    }

    /** Visits every committed entry. */
    public void forEachCommitted(BiConsumer<K, V> visitor) {
        Set<K> changed = new HashSet<>();
        for (Undo<K, V> undo : uncommitted) {
            V before = undo.before();
            if (changed.add(undo.key()) && before != null) {
                visitor.accept(undo.key(), before);
            }
        }
        values.forEach((key, value) -> {
            if (!changed.contains(key)) {
                visitor.accept(key, value);
            }
        });
    }
}
