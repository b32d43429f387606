// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.coordinator;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps a sample of what this node coordinates for the metrics, so that a scrape never waits for other nodes. It samples only while the result is
 * being read. <i>Thread-safe.</i>
 */
public abstract class Sampler<T> {
    private final AtomicBoolean wasRead = new AtomicBoolean();
    private volatile List<T> latest = List.of(); // volatile: written when all nodes have answered

    /** Returns the latest sample, and enables the next one. */
    public final List<T> latest() {
        wasRead.set(true);
        return latest;
    }

    /** The node calls this periodically. */
    public final CompletableFuture<Void> sample() {
        return wasRead.getAndSet(false)
                ? take().thenAccept(taken -> latest = taken)
                : CompletableFuture.completedFuture(null);
    }

    protected abstract CompletableFuture<List<T>> take();
}
