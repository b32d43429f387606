// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.table;

import io.varve.client.FoldedTable;
import io.varve.client.Serde;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A {@link FoldedTable}. <i>Thread-safe.</i> */
public final class FoldedEvents<K, E, S> extends AbstractTable<K, S> implements FoldedTable<K, E, S> {
    private final Serde<E> eventSerde;
    private final S initial;
    private final BiFunction<S, E, S> fold;

    public FoldedEvents(
            TableSource source, Serde<K> keySerde, Serde<E> eventSerde, S initial, BiFunction<S, E, S> fold) {
        super(source, keySerde, true);
        this.eventSerde = eventSerde;
        this.initial = Objects.requireNonNull(initial, "the initial state");
        this.fold = fold;
        start();
    }

    @Override
    Object next(@Nullable Object stored, byte[] value) {
        S after = fold.apply(stored == null ? initial : stateOf(stored), eventSerde.deserialize(topic, value));
        return Objects.requireNonNull(after, "the result of the fold");
    }

    @Override
    @SuppressWarnings("unchecked")
    S stateOf(Object stored) {
        return (S) stored;
    }

    @Override
    public S append(K key, Function<S, List<E>> decide) {
        S after = write(
                key,
                before -> decide.apply(Objects.requireNonNullElse(before, initial)).stream()
                        .map(event -> eventSerde.serialize(topic, event))
                        .toList());
        return Objects.requireNonNullElse(after, initial);
    }
}
