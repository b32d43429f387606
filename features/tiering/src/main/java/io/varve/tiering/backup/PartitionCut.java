// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.netty.buffer.Unpooled;
import io.varve.proto.tiering.v1.Footer;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.proto.tiering.v1.SpanningTransaction;
import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.storage.AbortedRange;
import io.varve.tiering.format.ChunkPool;
import io.varve.tiering.format.DataObjectWriter;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;

/**
 * Cuts the copy of one partition at a consistent point (O25). It writes new objects in place of those between the last stable offset and the high
 * watermark, because their footers must list the open transactions as aborted. It holds one object and its copy. <i>Confined to the loop.</i>
 */
final class PartitionCut {
    private static final int BLOCK_BYTES = 1 << 20;

    private final Bucket bucket;
    private final BackupPort port;
    private final RandomGenerator random;
    private final String from;
    private final String to;
    private final long stableOffset;
    private final long cutOffset;

    /** By producer id, in the order of the markers that will follow the cut. */
    private final SortedMap<Long, SpanningTransaction.Builder> open = new TreeMap<>();

    private final Set<ObjectEntry> written = new HashSet<>();

    PartitionCut(
            Bucket bucket,
            BackupPort port,
            RandomGenerator random,
            String from,
            String to,
            long stableOffset,
            long cutOffset) {
        this.bucket = bucket;
        this.port = port;
        this.random = random;
        this.from = from;
        this.to = to;
        this.stableOffset = stableOffset;
        this.cutOffset = cutOffset;
    }

    /** Returns a manifest whose spanning transactions are the aborted ones. The entries that it has not written are yet to be copied. */
    CompletableFuture<Manifest> run(Manifest source) {
        open.clear();
        Manifest.Builder cut = source.toBuilder()
                .clearEntries()
                .clearEpochs()
                .clearSpanning()
                .clearLastBatchCrc()
                .setEndOffset(Math.max(cutOffset, source.getLogStartOffset()));
        if (cutOffset <= source.getLogStartOffset()) {
            return CompletableFuture.completedFuture(cut.build());
        }
        source.getEpochsList().stream()
                .filter(epoch -> epoch.getStartOffset() < cutOffset)
                .forEach(cut::addEpochs);
        List<ObjectEntry> affected = new ArrayList<>();
        return split(source.getEntriesList(), cut, affected)
                .thenCompose(split -> bucket.each(
                        stableOffset < cutOffset ? affected : List.of(),
                        1,
                        entry -> read(entry, (batches, footer) -> findOpen(batches))))
                .thenCompose(found -> bucket.each(
                        affected, 1, entry -> read(entry, (batches, footer) -> rewrite(entry, batches, footer, cut))))
                .thenApply(done -> {
                    open.values().forEach(cut::addSpanning);
                    return cut.build();
                });
    }

    boolean hasWritten(ObjectEntry entry) {
        return written.contains(entry);
    }

    private CompletableFuture<Void> split(List<ObjectEntry> entries, Manifest.Builder cut, List<ObjectEntry> affected) {
        return bucket.each(
                entries.stream()
                        .filter(entry ->
                                entry.getBaseOffset() < cutOffset && entry.getEndOffset() > cut.getLogStartOffset())
                        .toList(),
                1,
                entry -> {
                    if (entry.getEndOffset() <= stableOffset) {
                        cut.addEntries(entry);
                    } else if (entry.getPageEntries() == 0) {
                        affected.add(entry);
                    } else {
                        return bucket.page(from, entry).thenCompose(objects -> split(objects, cut, affected));
                    }
                    return Bucket.done();
                });
    }

    /** Passes an object's verified batches below the cut to the reader. */
    private CompletableFuture<Void> read(
            ObjectEntry entry, BiFunction<ByteBuffer, Footer, CompletableFuture<Void>> reader) {
        String key = Keys.object(from, entry);
        int size = Math.toIntExact(entry.getSizeBytes());
        return bucket.withObject(port, key, entry, bytes -> {
            ByteBuffer batches = Formats.batches(key, entry, bytes);
            int at = 0;
            while (at < size && BatchHeader.nextOffset(batches, at) <= cutOffset) {
                at += BatchHeader.sizeInBytes(batches, at);
            }
            if (at < size
                    && BatchHeader.baseOffset(batches, at) < cutOffset
                    && BatchHeader.recordCount(batches, at) > 0) {
                throw StoreException.corrupt(key, "the restore point's offset " + cutOffset + " lies inside a batch");
            }
            return reader.apply(
                    batches.slice(0, at), Formats.footer(key, entry, bytes.slice(size, entry.getIndexBytes())));
        });
    }

    private CompletableFuture<Void> findOpen(ByteBuffer batches) {
        for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            long producerId = BatchHeader.producerId(batches, at);
            long offset = BatchHeader.baseOffset(batches, at);
            if (BatchHeader.isControl(batches, at)) {
                open.remove(producerId);
            } else if (offset >= stableOffset
                    && BatchHeader.isTransactional(batches, at)
                    && BatchHeader.recordCount(batches, at) > 0) {
                open.computeIfAbsent(
                                producerId,
                                id -> SpanningTransaction.newBuilder()
                                        .setProducerId(id)
                                        .setFirstOffset(offset))
                        .setProducerEpoch(BatchHeader.producerEpoch(batches, at));
            }
        }
        return Bucket.done();
    }

    private CompletableFuture<Void> rewrite(
            ObjectEntry entry, ByteBuffer batches, Footer footer, Manifest.Builder cut) {
        long end = Math.min(entry.getEndOffset(), cutOffset);
        List<AbortedRange> aborted = new ArrayList<>();
        open.forEach((id, one) -> aborted.add(new AbortedRange(id, one.getFirstOffset(), cutOffset + aborted.size())));
        // The writer keeps the first range of a transaction, which has the offset of its new marker.
        footer.getAbortedList()
                .forEach(old -> aborted.add(
                        new AbortedRange(old.getProducerId(), old.getFirstOffset(), old.getMarkerOffset())));
        aborted.removeIf(range -> range.firstOffset() >= end);
        try (DataObjectWriter writer = new DataObjectWriter(
                entry.getBaseOffset(),
                BLOCK_BYTES,
                new ChunkPool(Math.min(BLOCK_BYTES, batches.limit() + BatchHeader.SIZE_BYTES), 0))) {
            writer.add(Unpooled.wrappedBuffer(batches), aborted);
            if (writer.endOffset() < end) { // The cut lies inside an empty batch.
                int epoch = cut.getEpochsCount() == 0
                        ? entry.getLeaderEpoch()
                        : cut.getEpochs(cut.getEpochsCount() - 1).getLeaderEpoch();
                writer.add(
                        Unpooled.wrappedBuffer(
                                BatchFilter.empty(writer.endOffset(), end, epoch, BatchTimes.NO_TIMESTAMP)),
                        List.of());
            }
            DataObjectWriter.Finished object =
                    writer.finish(entry.getLeaderEpoch(), random.nextLong(), entry.getUploadedAtMs());
            ObjectEntry aged = object.entry().toBuilder()
                    .setArrivedByMs(entry.getArrivedByMs())
                    .build();
            cut.addEntries(aged);
            written.add(aged);
            return bucket.call(store -> store.put(
                            Keys.object(to, object.entry()), object.bytes().retainedDuplicate()))
                    .whenComplete((stored, failure) -> object.bytes().release());
        }
    }
}
