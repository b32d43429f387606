// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Tracks since when this node has seen each node as fenced, because the metadata has no timestamps. <i>Thread-safe.</i> */
final class FencedNodeTracker {

    private final Supplier<MetadataImage> image;
    private final LongSupplier nanoClock;
    private final Map<Integer, Long> sinceNanos = new ConcurrentHashMap<>();

    FencedNodeTracker(Supplier<MetadataImage> image, LongSupplier nanoClock) {
        this.image = image;
        this.nanoClock = nanoClock;
    }

    /** Never blocks. */
    void imageChanged() {
        for (BrokerImage broker : image.get().brokers().values()) {
            if (broker.fenced()) {
                sinceNanos.putIfAbsent(broker.id(), nanoClock.getAsLong());
            } else {
                sinceNanos.remove(broker.id());
            }
        }
    }

    /** Returns the longest time for which one of these nodes has been fenced, or -1 if none is. */
    long longestMillis(Collection<Integer> nodes) {
        return nodes.stream()
                .map(sinceNanos::get)
                .filter(Objects::nonNull)
                .mapToLong(since -> TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - since))
                .max()
                .orElse(-1);
    }
}
