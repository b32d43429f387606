// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.schema;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** A cache that is emptied when it is full, so that a hit takes no lock. Failures are not cached. <i>Thread-safe.</i> */
final class BoundedCache<K, V> {
    private static final int MAX_ENTRIES = 1000;

    private final Map<K, V> entries = new ConcurrentHashMap<>();
    private final Function<K, V> loader;

    BoundedCache(Function<K, V> loader) {
        this.loader = loader;
    }

    V get(K key) {
        V value = entries.get(key);
        if (value == null) {
            // With computeIfAbsent, threads would wait out each other's timeouts during an outage.
            value = loader.apply(key);
            if (entries.size() >= MAX_ENTRIES) {
                entries.clear();
            }
            entries.put(key, value);
        }
        return value;
    }
}
