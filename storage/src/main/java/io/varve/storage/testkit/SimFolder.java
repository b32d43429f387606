// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One simulated directory, with two copies of its entries: those that programs see, and those on disk. A rename is atomic.
 *
 * <p><i>Confined to the {@code SimFs} lock.</i>
 */
final class SimFolder implements SimNode {
    private record Change(
            @Nullable String removed,
            @Nullable String added,
            @Nullable SimNode node) {
        void applyTo(NavigableMap<String, SimNode> names) {
            if (removed != null) {
                names.remove(removed);
            }
            if (added != null && node != null) {
                names.put(added, node);
            }
        }
    }

    private final NavigableMap<String, SimNode> visible = new TreeMap<>();
    private final NavigableMap<String, SimNode> disk = new TreeMap<>();
    private final List<Change> pending = new ArrayList<>();

    @Nullable
    SimNode get(String name) {
        return visible.get(name);
    }

    /** Returns the visible entries, sorted by name. */
    NavigableMap<String, SimNode> names() {
        return visible;
    }

    void add(String name, SimNode node) {
        change(new Change(null, name, node));
    }

    void remove(String name) {
        change(new Change(name, null, null));
    }

    void rename(String from, String to) {
        change(new Change(from, to, visible.get(from)));
    }

    private void change(Change change) {
        change.applyTo(visible);
        pending.add(change);
    }

    /** Adds an entry that is durable at once. */
    void put(String name, SimNode node) {
        visible.put(name, node);
        disk.put(name, node);
    }

    void force() {
        pending.forEach(change -> change.applyTo(disk));
        pending.clear();
    }

    /** Returns whether a power loss may change the directory. */
    boolean isDirty() {
        return !pending.isEmpty();
    }

    /** Keeps a random subset of the unflushed changes. */
    void losePower(SplittableRandom random) {
        for (Change change : pending) {
            if (random.nextBoolean()) {
                change.applyTo(disk);
            }
        }
        pending.clear();
        visible.clear();
        visible.putAll(disk);
    }

    /** Returns a fully durable deep copy of the visible entries. File contents are copied on write. */
    SimFolder copy() {
        SimFolder copy = new SimFolder();
        visible.forEach(
                (name, node) -> copy.put(name, node instanceof SimFile file ? file.copy() : ((SimFolder) node).copy()));
        return copy;
    }
}
