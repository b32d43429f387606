// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The state of each key of a topic, which a thread keeps current in the application's heap. It reads committed records, without a consumer
 * group, and ignores records without a key. It loads the topic again if that is recreated or truncated, or if it has fallen so far behind
 * that it may have missed a tombstone. <i>Thread-safe.</i>
 *
 * @param <K> the type of the keys, which are compared by their serialized bytes
 * @param <S> the type of a key's state
 */
public interface KeyedState<K, S> extends AutoCloseable {
    /** Receives changes on the table's thread, which reads nothing meanwhile. An exception is logged. */
    @FunctionalInterface
    interface ChangeListener<K, S> {
        /** Reports that a key has a new state. Null stands for an absent key. */
        void onChange(K key, @Nullable S before, @Nullable S after);
    }

    /**
     * Returns a key's state, or null if it has none. The state may lag behind the topic; {@link #sync} removes that lag.
     *
     * @throws VarveException if the table is not ready within its timeout, or a record of this key cannot be deserialized or folded
     */
    @Nullable
    S get(K key);

    /** Returns a copy of all states. It throws as {@link #get} does, and may include a part of the changes that arrive meanwhile. */
    Map<K, S> toMap();

    /**
     * Returns a future that completes when the table has read what the topic had at its start. It fails if the topic cannot be
     * reached or read, or its configs would make the state wrong. The table keeps trying, so a later call can succeed.
     */
    CompletableFuture<Void> ready();

    /** Returns whether the table is ready, and is not loading the topic again. */
    boolean isReady();

    /**
     * Returns a future that completes when the table has every record that was acknowledged with {@code acks=all} before this call.
     * It waits for open transactions, and fails after the table's timeout.
     */
    CompletableFuture<Void> sync();

    /** Adds a listener. Once the table is ready, it receives each existing key, and then every change. */
    void onChange(ChangeListener<K, S> listener);

    /** Stops reading, and frees the state. */
    @Override
    void close();
}
