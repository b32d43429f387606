// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import io.varve.loop.Ages;
import io.varve.replication.RemoteLog;
import io.varve.storage.TimestampOffset;
import io.varve.tiering.store.StoreException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The remote log of a leader whose node has no {@code remote.url}. It behaves as in an outage that never ends (O1): the partition accepts appends and
 * deletes nothing. <i>Immutable.</i>
 */
public final class WithoutStore implements RemoteLog {
    private final Status status;

    public WithoutStore(String message) {
        this.status = new Status(-1, -1, 0, List.of(), false, "", message);
    }

    @Override
    public Status status() {
        return status;
    }

    @Override
    public CompletableFuture<Long> reconcile() {
        return new CompletableFuture<>(); // O5
    }

    @Override
    public CompletableFuture<Block> read(long offset, boolean isSequential) {
        return refused();
    }

    @Override
    public CompletableFuture<Optional<TimestampOffset>> offsetForTimestamp(
            long timestampMillis, long fromOffset, long endOffset) {
        return refused();
    }

    @Override
    public CompletableFuture<Void> trim(long offset) {
        return refused();
    }

    @Override
    public void expire(Ages ages, long localExpiredOffset) {}

    @Override
    public void close() {}

    private <T> CompletableFuture<T> refused() {
        return CompletableFuture.failedFuture(
                new StoreException(StoreException.Kind.MISCONFIGURED, status.storeError()));
    }
}
