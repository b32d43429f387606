// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.replication.LocalLog;
import io.varve.storage.LogException;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads and replaces the manifest of one partition for one leader epoch (O2). <i>Confined to the loop</i>, on which its futures complete. */
final class ManifestStore {
    final Tiering node;
    final LocalLog local;
    final String prefix;

    /** The producer state of a takeover, until the partition takes it (O5). */
    final AtomicReference<@Nullable ByteBuffer> resetProducers = new AtomicReference<>();

    private final Consumer<Manifest> onCommit;
    private @Nullable String version;
    private boolean isInDoubt = true;
    private boolean isClosed;
    private boolean isWitnessed;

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
            Manifest manifest = Manifests.upgrade(Formats.manifest(key(), stored.bytes()));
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
        return local.settings().compaction().enabled()
                ? write(next)
                : witness().thenCompose(none -> addProducers(next)).thenCompose(none -> write(next));
    }

    /** O4: records outside the prefix that a manifest exists, before any record depends on it. Each leader repeats that, which also covers older backups. */
    private CompletableFuture<Void> witness() {
        if (isWitnessed || version == null || local.tiering().isSinceCreation()) {
            return completedFuture(null);
        }
        return node.onLoop(node.store.put(witnessKey(), key().getBytes(StandardCharsets.UTF_8)))
                .thenRun(() -> isWitnessed = true);
    }

    /** Returns whether a leader has recorded that the partition has a manifest. */
    CompletableFuture<Boolean> hasWitness() {
        return node.onLoop(node.store.get(witnessKey())).handle((stored, failure) -> {
            if (failure != null && StoreException.of(failure).kind() != StoreException.Kind.NOT_FOUND) {
                throw StoreException.of(failure);
            }
            return failure == null;
        });
    }

    private String witnessKey() {
        return Manifests.witnesses(prefix) + "witness";
    }

    /** O5: takes an unknown producer state from the local log. If that fails, the records are still committed, and the next commit tries again. */
    private CompletableFuture<Void> addProducers(Manifest.Builder next) {
        if (!next.getProducers().isEmpty()) {
            return completedFuture(null);
        }
        return node.onLoop(local.producersAt(next.getEndOffset(), StoredProducers.BYTES_MAX))
                .thenAccept(encoded -> next.setProducers(ByteString.copyFrom(encoded)))
                .exceptionally(failure -> null);
    }

    private CompletableFuture<Void> write(Manifest.Builder next) {
        requireOpen();
        int count = node.settings.pageEntries();
        int index = Manifests.nextPageIndex(next, count);
        if (index >= 0) {
            Formats.NewPage page = Formats.newPage(
                    next.getEntriesList().subList(index, index + count), local.leaderEpoch(), node.random.nextLong());
            Manifests.replace(next, index, count, List.of(page.entry()));
            return node.onLoop(node.store.put(Keys.object(prefix, page.entry()), page.bytes()))
                    .thenCompose(none -> write(next));
        }
        Manifest manifest = next.setSequence(next.getSequence() + 1)
                .setExtendedSequence(next.getSequence())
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

    /** Returns the sentence for a failure. One that is not expected is also thrown on the loop, which logs it as an error. */
    String describe(Throwable cause) {
        if (cause instanceof StoreException) {
            return String.valueOf(cause.getMessage());
        }
        if (cause instanceof LogException log) {
            return log.kind() == LogException.Kind.CLOSED || log.kind() == LogException.Kind.OUT_OF_RANGE
                    ? ""
                    : "the local log could not be read for an upload: " + log.getMessage();
        }
        if (!(cause instanceof CancellationException)) {
            node.loop.post(() -> {
                throw new IllegalStateException("partition " + local.name() + ": a remote operation failed", cause);
            });
        }
        return "an operation on the remote store failed unexpectedly: " + cause;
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
