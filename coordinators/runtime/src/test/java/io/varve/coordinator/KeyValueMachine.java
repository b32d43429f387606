// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.coordinator.core.Entry;
import io.varve.coordinator.core.StateMachine;
import io.varve.coordinator.core.Timers;
import io.varve.coordinator.core.TopicsChange;
import io.varve.coordinator.core.TopicsView;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A map of strings, whose snapshots are copies. It cannot apply the key {@link #POISON}. */
final class KeyValueMachine implements StateMachine {
    static final String POISON = "poison";

    record Put(String name, String text) implements Entry {
        @Override
        public byte[] key() {
            return name.getBytes(UTF_8);
        }

        @Override
        public byte[] value() {
            return text.getBytes(UTF_8);
        }
    }

    final Timers timers;
    final TreeMap<Long, Map<String, String>> snapshots = new TreeMap<>();
    Map<String, String> values = new HashMap<>();
    TopicsView topics = TopicsView.EMPTY;
    boolean ended;

    KeyValueMachine(Timers timers) {
        this.timers = timers;
    }

    Map<String, String> at(long offset) {
        return Objects.requireNonNull(snapshots.get(offset));
    }

    @Override
    public long heapBytes() {
        return 1000L * values.size();
    }

    @Override
    public void load(long offset, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        replay(offset, new Put(text(key), text(value)));
    }

    private static String text(@Nullable ByteBuffer bytes) {
        return UTF_8.decode(Objects.requireNonNull(bytes).slice()).toString();
    }

    @Override
    public void begin(TopicsView view) {
        topics = view;
    }

    @Override
    public void replay(long offset, Entry entry) {
        Put put = (Put) entry;
        if (put.name().equals(POISON)) {
            throw new IllegalStateException("unreadable record");
        }
        values.put(put.name(), put.text());
    }

    @Override
    public void snapshot(long offset) {
        snapshots.putIfAbsent(offset, Map.copyOf(values));
    }

    @Override
    public void revertTo(long offset) {
        values = new HashMap<>(at(offset));
        snapshots.tailMap(offset, false).clear();
    }

    @Override
    public void forgetBefore(long offset) {
        snapshots.headMap(offset).clear();
    }

    @Override
    public void topicsChanged(TopicsChange change) {
        topics = change.now();
    }

    @Override
    public void end() {
        ended = true;
    }
}
