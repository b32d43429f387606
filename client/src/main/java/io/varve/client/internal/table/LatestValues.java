// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.table;

import io.varve.client.ErrorCode;
import io.varve.client.Serde;
import io.varve.client.Table;
import io.varve.client.VarveException;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import java.util.Collections;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A {@link Table}. It stores serialized values, so it decodes no superseded one, and a bad one affects only its key. <i>Thread-safe.</i> */
public final class LatestValues<K, V> extends AbstractTable<K, V> implements Table<K, V> {
    private final Serde<V> valueSerde;

    public LatestValues(TableSource source, Serde<K> keySerde, Serde<V> valueSerde) {
        super(source, keySerde, false);
        this.valueSerde = valueSerde;
        start();
    }

    @Override
    Object next(@Nullable Object stored, byte[] value) {
        return value;
    }

    @Override
    V stateOf(Object stored) {
        try {
            return valueSerde.deserialize(topic, ((byte[]) stored).clone());
        } catch (VarveException e) {
            throw e;
        } catch (RuntimeException e) {
            throw Exceptions.of(Errors.local(
                    ErrorCode.INVALID_ARGUMENT,
                    "SERIALIZATION",
                    "the key's latest value in topic " + topic + " could not be deserialized: " + e,
                    "replace or delete it with a producer"));
        }
    }

    @Override
    public @Nullable V update(K key, UnaryOperator<@Nullable V> change) {
        return write(key, before -> {
            V after = change.apply(before);
            return before == null && after == null
                    ? List.of()
                    : Collections.singletonList(after == null ? null : valueSerde.serialize(topic, after));
        });
    }
}
