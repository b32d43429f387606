// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.replication.LocalLog;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads and replaces the manifest of one partition for one leader epoch (O2). <i>Confined to the loop</i>, on which its futures complete. */
final class ManifestStore {
    final Tiering node;
    final LocalLog local;
    final String prefix;

    private final Consumer<Manifest> onCommit;
    private @Nullable String version;
    private boolean isInDoubt = true;
    private boolean isClosed;

    ManifestStore(Tiering node, LocalLog local, Consumer<Manifest> onCommit) {
        this.node = node;
        this.local = local;
        this.onCommit = onCommit;
        var topic = new RemotePrefix(local.id().topicId(), local.tiering().generation());
        this.prefix = Keys.partition(Keys.topic(topic), local.id().partition());
    }

    String key() {
        return Keys.manifest(prefix);
    }

    /** Whether the store may have, or may still get, a manifest other than the last one that this leader committed. Only a claim resolves it. */
    boolean isInDoubt() {
        return isInDoubt;
    }

    void doubt() {
        isInDoubt = true;
    }

    void close() {
        isClosed = true;
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Ends an operation that has outlived its leader epoch. */
    void requireOpen() {
        if (isClosed) {
            throw new CancellationException();
        }
    }

    /** Reads any leader's manifest for a claim, and makes it the one that the next commit replaces. */
    CompletableFuture<Manifest> read() {
        isInDoubt = true;
        version = null;
        return node.onLoop(node.store.get(key())).thenApply(stored -> {
            Manifest manifest = Formats.manifest(key(), stored.bytes());
            version = stored.version();
            return manifest;
        });
    }

    /** Reads the manifest that this leader committed last, and fails if the store has another one. */
    CompletableFuture<Manifest.Builder> load() {
        String committed = version;
        return read().thenApply(manifest -> {
            if (committed == null || !committed.equals(version)) {
                throw StoreException.conditionFailed(key());
            }
            isInDoubt = false;
            return manifest.toBuilder();
        });
    }

    /** Writes the pages that are due, and then the manifest. Its data objects must already be in the store (O2). */
    CompletableFuture<Void> commit(Manifest.Builder next) {
        requireOpen();
        int count = node.settings.pageEntries();
        int index = Manifests.nextPageIndex(next, count);
        if (index >= 0) {
            Formats.NewPage page = Formats.newPage(
                    next.getEntriesList().subList(index, index + count), local.leaderEpoch(), node.random.nextLong());
            Manifests.replace(next, index, count, List.of(page.entry()));
            return node.onLoop(node.store.put(Keys.object(prefix, page.entry()), page.bytes()))
                    .thenCompose(none -> commit(next));
        }
        Manifest manifest = next.setSequence(next.getSequence() + 1)
                .setLeaderEpoch(local.leaderEpoch())
                .setCommittedAtMs(node.loop.nowMillis())
                .build();
        isInDoubt = true;
        return node.onLoop(node.store.putIf(key(), Formats.encode(manifest), version)) // O2
                .thenAccept(written -> {
                    version = written;
                    isInDoubt = false;
                    onCommit.accept(manifest);
                });
    }

    /** Returns the data objects of a page. */
    CompletableFuture<List<ObjectEntry>> page(ObjectEntry entry) {
        String key = Keys.object(prefix, entry);
        return node.onLoop(node.store.get(key))
                .thenApply(stored -> Formats.page(key, entry, ByteBuffer.wrap(stored.bytes())));
    }

    /** Returns whether the partition has no object in the store. The first call passes null. */
    CompletableFuture<Boolean> isPrefixEmpty(@Nullable String cursor) {
        return node.onLoop(node.store.list(prefix, cursor))
                .thenCompose(listing -> listing.entries().isEmpty() && listing.next() != null
                        ? isPrefixEmpty(listing.next())
                        : completedFuture(listing.entries().isEmpty()));
    }
}
