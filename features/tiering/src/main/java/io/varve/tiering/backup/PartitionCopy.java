// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.tiering.core.Manifests;
import io.varve.tiering.format.DataObjectWriter;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.StoreException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Copies one partition to a new prefix within the store (O18). The manifest is written last and only once, so a copy can be repeated, and two nodes
 * can run it at the same time. <i>Confined to the loop.</i>
 */
final class PartitionCopy {
    /**
     * What is copied.
     *
     * @param cut returns the manifest to commit, after it has written the objects that {@code isNew} accepts
     */
    record Source(
            String directory,
            Supplier<CompletableFuture<Manifest>> manifest,
            Predicate<ObjectEntry> isNew,
            Function<Manifest, CompletableFuture<Manifest>> cut) {}

    private final Source origin;
    private final Bucket bucket;
    private final String from;
    private final String to;
    private final int parallel;
    private final RandomGenerator random;
    private final LongConsumer onCopied;
    private long copiedBytes;

    /** Objects are copied in order, so an earlier attempt has left few after the first missing one. */
    private boolean isResuming = true;

    /** @param onCopied is told the bytes of batches that the target has gained or lost; it throws to stop the copy */
    PartitionCopy(
            Bucket bucket, Source origin, String to, int parallel, RandomGenerator random, LongConsumer onCopied) {
        this.bucket = bucket;
        this.origin = origin;
        this.from = origin.directory();
        this.to = to;
        this.parallel = parallel;
        this.random = random;
        this.onCopied = onCopied;
    }

    /** Returns the target's manifest, which reaches at least {@code endOffset} and has no spanning transaction. */
    CompletableFuture<Manifest> run(long endOffset) {
        return Bucket.ifExists(bucket.manifest(to)).thenCompose(existing -> {
            existing.ifPresent(manifest -> manifest.getEntriesList().forEach(this::count));
            return existing.map(CompletableFuture::completedFuture)
                    .orElseGet(() -> origin.manifest().get().thenCompose(source -> copy(source, endOffset)));
        });
    }

    private CompletableFuture<Manifest> copy(Manifest source, long endOffset) {
        if (source.getEndOffset() < endOffset) {
            throw source.getSequence() == 0
                    ? StoreException.notFound(Keys.manifest(from))
                    : StoreException.corrupt(
                            Keys.manifest(from),
                            "it ends at offset " + source.getEndOffset() + ", but ended at " + endOffset
                                    + " when the restore began");
        }
        return origin.cut()
                .apply(source)
                .thenCompose(this::copyAndCommit)
                .exceptionallyCompose(failure -> !Bucket.is(failure, StoreException.Kind.NOT_FOUND)
                        ? CompletableFuture.failedFuture(failure)
                        : origin.manifest().get().thenCompose(newer -> {
                            if (newer.getSequence() <= source.getSequence()) { // O18
                                return CompletableFuture.failedFuture(failure);
                            }
                            // The source is alive, and has expired or replaced the object.
                            onCopied.accept(-copiedBytes);
                            copiedBytes = 0;
                            isResuming = true;
                            return copy(newer, endOffset);
                        }));
    }

    private CompletableFuture<Manifest> copyAndCommit(Manifest source) {
        List<ObjectEntry> entries =
                source.getEntriesList().stream().filter(origin.isNew().negate()).toList();
        return bucket.each(
                        entries.stream()
                                .filter(entry -> entry.getPageEntries() > 0)
                                .toList(),
                        1,
                        this::copy)
                .thenCompose(copied -> bucket.each(
                        entries.stream()
                                .filter(entry -> entry.getPageEntries() == 0)
                                .toList(),
                        parallel,
                        this::copy))
                .thenCompose(copied -> commit(source));
    }

    /** A page is copied after its objects, so that it stands for them when the copy is repeated. */
    private CompletableFuture<Void> copy(ObjectEntry entry) {
        return exists(entry).thenCompose(exists -> {
            if (exists) {
                return Bucket.done().thenRun(() -> count(entry));
            } else if (entry.getPageEntries() == 0) {
                isResuming = false;
                return copyObject(entry).thenRun(() -> count(entry));
            }
            return bucket.page(from, entry)
                    .thenCompose(objects -> bucket.each(objects, parallel, this::copy))
                    .thenCompose(copied -> copyObject(entry));
        });
    }

    private CompletableFuture<Boolean> exists(ObjectEntry entry) {
        return !isResuming
                ? CompletableFuture.completedFuture(false)
                : Bucket.ifExists(bucket.call(store ->
                                store.read(Keys.object(to, entry), 0, 1).thenApply(ByteBuf::release)))
                        .thenApply(Optional::isPresent);
    }

    private CompletableFuture<Void> copyObject(ObjectEntry entry) {
        return bucket.call(store -> store.copy(Keys.object(from, entry), Keys.object(to, entry)));
    }

    private void count(ObjectEntry entry) {
        copiedBytes += entry.getSizeBytes();
        onCopied.accept(entry.getSizeBytes());
    }

    private CompletableFuture<Manifest> commit(Manifest source) {
        Manifest.Builder manifest =
                source.toBuilder().setSequence(source.getSequence() + 1).setCommittedAtMs(bucket.loop.nowMillis());
        CompletableFuture<Void> markers = Bucket.done();
        if (manifest.getSpanningCount() > 0) { // I55: their markers were not uploaded, but their outcomes are known.
            DataObjectWriter.Finished object = Manifests.endTransactions(
                    manifest, source.getLeaderEpoch(), random.nextLong(), bucket.loop.nowMillis());
            byte[] bytes = ByteBufUtil.getBytes(object.bytes());
            object.bytes().release();
            markers = bucket.call(store -> store.put(Keys.object(to, object.entry()), bytes));
        }
        return markers.thenCompose(stored ->
                        bucket.call(store -> store.putIf(Keys.manifest(to), Formats.encode(manifest.build()), null)))
                .thenApply(version -> manifest.build())
                .exceptionallyCompose(
                        StoreException.on(StoreException.Kind.CONDITION_FAILED, () -> bucket.manifest(to)));
    }
}
