// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.replication.LocalLog;
import io.varve.replication.RemoteLog;
import io.varve.replication.WriteMode;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogSettings;
import io.varve.tiering.format.DataObjectWriter;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.ObjectStore;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One attempt of a leader to commit its epoch, after comparing the manifest with its log (O4, O5). <i>Confined to the loop.</i> */
final class Claim {
    /** The reason why a leader must not use the manifest. The message is a sentence for an operator. */
    static final class Conflict extends RuntimeException {
        private static final long serialVersionUID = 1L;

        enum Kind {
            /** The manifest has a higher epoch, which is normal for a leader that is about to learn of its successor. */
            FENCED,
            /** The manifest is missing or corrupt, so the remote end is unknown. */
            UNREADABLE,
            /** There is a gap, which is acceptable if the remote records have expired (O8); the first maintenance will tell. */
            UNDECIDED,
            MISMATCH
        }

        final Kind kind;

        Conflict(Kind kind, String message) {
            super(message, null, false, false);
            this.kind = kind;
        }
    }

    private final ManifestStore manifests;
    private final Tiering node;
    private final LocalLog local;
    private final Expiry expiry;
    private final LongSupplier decidedStart;
    private final long trimOffset;
    private final boolean reconciles;

    /**
     * @param decidedStart the log start that this leader has decided, or -1 if it has never committed
     * @param trimOffset the highest trim that waits, or -1
     * @param reconciles whether the local log can be reset (O5)
     */
    Claim(ManifestStore manifests, Expiry expiry, LongSupplier decidedStart, long trimOffset, boolean reconciles) {
        this.manifests = manifests;
        this.node = manifests.node;
        this.local = manifests.local;
        this.expiry = expiry;
        this.decidedStart = decidedStart;
        this.trimOffset = trimOffset;
        this.reconciles = reconciles;
    }

    /**
     * Completes with the offset to which the local log must be reset, or {@link RemoteLog#NO_RESET}. It can fail with a {@link Conflict}.
     *
     * @param onRead receives the manifest before it is compared
     * @param onMissing runs as soon as the store has answered that there is none
     */
    CompletableFuture<Long> run(Consumer<Manifest> onRead, Runnable onMissing) {
        return manifests
                .read()
                .handle((manifest, failure) -> {
                    if (failure != null) {
                        return withoutManifest(failure, onMissing);
                    }
                    onRead.accept(manifest);
                    return compare(manifest);
                })
                .thenCompose(Function.identity());
    }

    private CompletableFuture<Long> withoutManifest(Throwable failure, Runnable onMissing) {
        StoreException cause = StoreException.of(failure);
        if (cause.kind() == StoreException.Kind.CORRUPT) {
            throw new Conflict(Conflict.Kind.UNREADABLE, String.valueOf(cause.getMessage()));
        }
        if (cause.kind() != StoreException.Kind.NOT_FOUND) {
            throw new CompletionException(cause);
        }
        onMissing.run();
        return create();
    }

    private CompletableFuture<Long> create() {
        long start = local.startOffset();
        return start == 0
                ? create(start, false)
                : manifests.hasWitness().thenCompose(isWitnessed -> create(start, isWitnessed));
    }

    private CompletableFuture<Long> create(long start, boolean isWitnessed) {
        return manifests.isPrefixEmpty(null).thenCompose(isEmpty -> {
            // O6: in a topic that has always been tiered, the local start moves only after a claim.
            boolean hadManifest =
                    isWitnessed || hasCommitted() || local.tiering().isSinceCreation();
            boolean hasLostRecords = hadManifest && Math.max(0, decidedStart.getAsLong()) < start && !isCompacted();
            if (trimOffset < start && (!isEmpty || hasLostRecords)) { // O4
                throw new Conflict(
                        Conflict.Kind.UNREADABLE,
                        "the manifest " + manifests.key() + " is missing from the remote store" + remedy(start));
            }
            Manifest.Builder created = Manifest.newBuilder().setRewrittenAtMs(node.loop.nowMillis());
            // O4: a local deletion that was already running may have removed the last copy of some records.
            return local.startOffset() == start ? commit(created, start) : create();
        });
    }

    private CompletableFuture<Long> compare(Manifest manifest) {
        if (manifest.getLeaderEpoch() > local.leaderEpoch()) { // O4
            throw new Conflict(
                    Conflict.Kind.FENCED,
                    "the manifest " + manifests.key() + " has leader epoch " + manifest.getLeaderEpoch()
                            + ", but this leader has " + local.leaderEpoch()
                            + "; check whether a copy of this cluster writes to the same store");
        }
        long start = local.startOffset();
        long end = manifest.getEndOffset();
        if (cut() >= Math.max(start, end)) { // Whatever differs is being deleted.
            return commit(manifest.toBuilder(), start);
        }
        if (start > end) {
            return hasGapExpired(manifest, start).thenCompose(hasExpired -> {
                if (!hasExpired) { // O4
                    throw new Conflict(
                            !hasCommitted() && expiry.lacksTime(local)
                                    ? Conflict.Kind.UNDECIDED
                                    : Conflict.Kind.MISMATCH,
                            "the remote records end at offset " + end + ", but the local ones start at " + start
                                    + remedy(start));
                }
                return commit(manifest.toBuilder(), start);
            });
        }
        if (local.tiering().isRestoring() && local.mode() == WriteMode.MIRROR && local.endOffset() < end) { // O29
            // The local batches will have other producer ids.
            Manifest.Builder reloaded = manifest.toBuilder().clearLastBatchCrc();
            long from = reloadOffset(manifest);
            return reconciles && start == local.endOffset() && start <= from
                    ? takeOver(reloaded).thenApply(remoteEnd -> from)
                    : commit(reloaded, 0);
        }
        return difference(manifest, Math.max(start, manifest.getLogStartOffset()))
                .thenCompose(difference -> {
                    if (difference.isEmpty()) {
                        return lacksMarker(manifest)
                                .thenCompose(lacks -> lacks ? completedFuture(true) : lacksProducers(manifest))
                                .thenCompose(lacks ->
                                        lacks ? takeOver(manifest.toBuilder()) : commit(manifest.toBuilder(), 0));
                    }
                    if (!reconciles) {
                        throw new Conflict(Conflict.Kind.MISMATCH, difference + remedy(end));
                    }
                    return takeOver(manifest.toBuilder());
                });
    }

    /** O29: returns where the entries begin that local retention covers. The first can begin inside a batch, so it counts from offset 0. */
    private long reloadOffset(Manifest manifest) {
        long limitBytes = local.tiering().localRetentionBytes();
        long limitMillis = local.tiering().localRetentionMillis();
        long laterBytes = Manifests.sizeBytes(manifest.getEntriesList());
        long offset = 0;
        for (ObjectEntry entry : manifest.getEntriesList()) {
            laterBytes -= entry.getSizeBytes();
            if ((limitBytes == LogSettings.UNLIMITED || laterBytes < limitBytes)
                    && (limitMillis == LogSettings.UNLIMITED
                            || Manifests.newestMillis(entry)
                                    >= node.loop.clock().ages().cutoff(limitMillis))) {
                return offset;
            }
            offset = entry.getEndOffset();
        }
        return manifest.getEndOffset();
    }

    /**
     * O8: whether an earlier leader may have expired the records between the remote end and the local start. Otherwise the manifest is an old
     * version, and accepting it would delete the objects that only a newer one lists.
     */
    private CompletableFuture<Boolean> hasGapExpired(Manifest manifest, long start) {
        LogSettings settings = local.settings();
        // This leader's own expiries are in decidedStart, and a mirror's come as trims (O20).
        if (hasCommitted() || local.mode() == WriteMode.MIRROR || !expiry.coversAll(manifest, local)) {
            return completedFuture(false);
        }
        if (settings.retentionBytes() != LogSettings.UNLIMITED && local.bytesFrom(start) >= settings.retentionBytes()) {
            return completedFuture(true);
        }
        return settings.retentionMillis() == LogSettings.UNLIMITED || expiry.lacksTime(local)
                ? completedFuture(false)
                : areObjectsOlder(
                        manifest.getEndOffset(), start, expiry.ages().cutoff(settings.retentionMillis()), null);
    }

    /** Whether all objects that begin in a range of offsets were written before a time. */
    private CompletableFuture<Boolean> areObjectsOlder(long from, long until, long millis, @Nullable String cursor) {
        return node.onLoop(node.store.list(manifests.prefix, cursor)).thenCompose(listing -> {
            for (ObjectStore.Listed listed : listing.entries()) {
                ObjectEntry name = Keys.parseObject(listed.key());
                if (name != null
                        && name.getBaseOffset() >= from
                        && name.getBaseOffset() < until
                        && listed.modifiedMillis() >= millis) {
                    return completedFuture(false);
                }
            }
            return listing.next() == null
                    ? completedFuture(true)
                    : areObjectsOlder(from, until, millis, listing.next());
        });
    }

    /** O5: whether the election has lost the marker of a spanning transaction, which could then end with another outcome than the uploaded one. */
    private CompletableFuture<Boolean> lacksMarker(Manifest manifest) {
        if (!reconciles || manifest.getSpanningCount() == 0 || local.mode() == WriteMode.MIRROR) { // O20
            return completedFuture(false);
        }
        return node.onLoop(local.openTransactions())
                .thenApply(transactions -> transactions.stream()
                        .filter(open -> open.firstOffset() < manifest.getEndOffset())
                        .anyMatch(open -> manifest.getSpanningList().stream()
                                .anyMatch(spanning -> spanning.getProducerId() == open.producerId())));
    }

    /** O5: whether an earlier reset to the remote end was interrupted before it had stored the producer state. */
    private CompletableFuture<Boolean> lacksProducers(Manifest manifest) {
        ProducerStates stored =
                reconciles && local.startOffset() == local.endOffset() ? StoredProducers.of(manifest) : null;
        return stored == null || stored.size() == 0
                ? completedFuture(false)
                : node.onLoop(local.producersAt(manifest.getEndOffset(), StoredProducers.BYTES_MAX))
                        .handle((own, failure) ->
                                failure != null || ProducerStates.decode(own).isEmpty());
    }

    /** Says how the local log differs from the manifest from {@code from} on, or returns an empty string (O4). */
    private CompletableFuture<String> difference(Manifest manifest, long from) {
        long end = manifest.getEndOffset();
        if (local.endOffset() < end) {
            return completedFuture(
                    "the remote records end at offset " + end + ", but the local ones already at " + local.endOffset());
        }
        List<EpochEntry> remote = Manifests.epochs(manifest);
        List<EpochEntry> own = local.epochs();
        String epochs = Stream.concat(remote.stream(), own.stream())
                .map(epoch -> Math.max(from, epoch.startOffset()))
                .filter(at -> at < end && EpochEntry.epochAt(remote, at) != EpochEntry.epochAt(own, at))
                .min(Long::compare)
                .map(at -> "offset " + at + " has leader epoch " + EpochEntry.epochAt(remote, at)
                        + " in the remote store, but " + EpochEntry.epochAt(own, at) + " in the local log")
                .orElse("");
        if (!epochs.isEmpty() || from >= end || !manifest.hasLastBatchCrc() || isCompacted()) { // O16
            return completedFuture(epochs);
        }
        return node.onLoop(local.crcBefore(end))
                .thenApply(crc ->
                        crc == LocalLog.NOT_COMPARABLE || crc == Integer.toUnsignedLong(manifest.getLastBatchCrc())
                                ? ""
                                : "the remote store and the local log have different batches before offset " + end);
    }

    /** O5: the manifest stays whole, and the local log will continue after it. */
    private CompletableFuture<Long> takeOver(Manifest.Builder manifest) {
        CompletableFuture<Void> markers = completedFuture(null);
        if (manifest.getSpanningCount() > 0 && local.mode() != WriteMode.MIRROR) { // O20
            DataObjectWriter.Finished object = Manifests.endTransactions(
                    manifest, local.leaderEpoch(), node.random.nextLong(), node.loop.nowMillis());
            markers = node.onLoop(node.store.put(Keys.object(manifests.prefix, object.entry()), object.bytes()));
        }
        ByteBuffer producers = StoredProducers.forReset(manifest, local.mode() == WriteMode.MIRROR);
        return markers.thenCompose(none -> manifests.commit(manifest)).thenApply(none -> {
            manifests.resetProducers.set(producers);
            return manifest.getEndOffset();
        });
    }

    private CompletableFuture<Long> commit(Manifest.Builder manifest, long start) {
        Manifests.advanceStart(manifest, Math.max(start, cut()));
        return manifests.commit(manifest).thenApply(none -> RemoteLog.NO_RESET);
    }

    /** Returns the offset below which the records are deleted on purpose. A compacted log is never deleted otherwise (O16). */
    private long cut() {
        return isCompacted() ? local.startOffset() : Math.max(decidedStart.getAsLong(), trimOffset);
    }

    private boolean hasCommitted() {
        return decidedStart.getAsLong() >= 0;
    }

    private boolean isCompacted() {
        return local.settings().compaction().enabled();
    }

    private String remedy(long offset) {
        if (offset == 0 && !isCompacted()) { // A trim would do nothing.
            return "; repair the bucket, or disable tiering";
        }
        return isCompacted()
                ? "; repair the bucket, or restore the backup under another name and disable tiering"
                : "; repair the bucket, "
                        + (local.mode() == WriteMode.MIRROR
                                ? "resume the mirror if it is paused, promote it and "
                                : "") // X4
                        + "delete the records below offset " + offset
                        + (offset > local.endOffset() ? " once the log has reached it" : "") + ", or disable tiering";
    }
}
