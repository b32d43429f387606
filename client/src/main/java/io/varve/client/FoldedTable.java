// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.function.Function;

/**
 * The result of folding the events of each key, such as the aggregates of event sourcing. Create one with {@link VarveClient#fold}. A tombstone
 * removes its key.
 *
 * @param <K> the type of the keys
 * @param <E> the type of the events
 * @param <S> the type of the states
 */
public interface FoldedTable<K, E, S> extends KeyedState<K, S> {
    /**
     * Appends a key's events together, on the condition that no other writer has added one. It repeats and fails as {@link Table#update} does,
     * and returns the state after these events.
     *
     * @param decide receives the current state, which is the initial one for an absent key, and returns the events, or none
     */
    S append(K key, Function<S, List<E>> decide);
}
