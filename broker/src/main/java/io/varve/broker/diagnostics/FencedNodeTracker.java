// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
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

    /** How long the node has been fenced, or empty if it is not. */
    Optional<Duration> of(int nodeId) {
        return Optional.ofNullable(sinceNanos.get(nodeId))
                .map(since -> Duration.ofNanos(nanoClock.getAsLong() - since));
    }
}
