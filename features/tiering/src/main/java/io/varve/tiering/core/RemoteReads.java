// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import io.varve.replication.RemoteLog;
import io.varve.tiering.store.StoreException;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * The remote reads of one partition. A Kafka consumer that meets a missing or corrupt object retries without a message, so this class keeps the
 * failure for the health check, and repeats that read until it succeeds or the offset is deleted. {@link #read} is <i>thread-safe</i>; all else is
 * confined to the loop.
 */
final class RemoteReads {
    private final ManifestStore manifests;
    private final Tiering node;
    private final LongSupplier logStartOffset;
    private final Runnable onChange;
    private String damage = "";

    RemoteReads(ManifestStore manifests, LongSupplier logStartOffset, Runnable onChange) {
        this.manifests = manifests;
        this.node = manifests.node;
        this.logStartOffset = logStartOffset;
        this.onChange = onChange;
    }

    /** Returns the sentence about the first damaged object that a reader has met, or an empty string. */
    String damage() {
        return damage;
    }

    CompletableFuture<RemoteLog.Block> read(long offset, boolean isSequential) {
        CompletableFuture<RemoteLog.Block> block = node.reader.read(manifests.prefix, offset, isSequential);
        var unused = block.whenComplete((read, failure) -> {
            if (failure != null && StoreException.isDamage(failure)) {
                node.loop.post(() -> found(offset, failure));
            }
        });
        return block;
    }

    private void found(long offset, Throwable failure) {
        if (damage.isEmpty() && offset >= logStartOffset.getAsLong()) {
            report(String.valueOf(StoreException.of(failure).getMessage()));
            checkLater(offset);
        }
    }

    private void checkLater(long offset) {
        node.loop.schedule(node.settings.timers().backoffMax().toNanos(), () -> {
            if (manifests.isClosed() || offset < logStartOffset.getAsLong()) {
                report("");
                return;
            }
            var unused = node.onLoop(
                            node.reader.read(manifests.prefix, offset, false).thenAccept(RemoteLog.Block::release))
                    .whenComplete((none, failure) -> {
                        if (failure == null) {
                            report("");
                        } else {
                            checkLater(offset);
                        }
                    });
        });
    }

    private void report(String message) {
        damage = message;
        onChange.run();
    }
}
