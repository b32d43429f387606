// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.read;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.netty.buffer.ByteBuf;
import io.varve.proto.tiering.v1.Footer;
import io.varve.proto.tiering.v1.FooterBlock;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.BatchTimes;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import io.varve.replication.RemoteLog.Block;
import io.varve.storage.AbortedRange;
import io.varve.storage.TimestampOffset;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.read.RemoteCache.Item;
import io.varve.tiering.read.RemoteCache.Loaded;
import io.varve.tiering.store.ObjectStore;
import io.varve.tiering.store.StoreException;
import io.varve.tiering.store.StoreException.Kind;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the remote records of all partitions of a node. A partition is named by its prefix in the store. A read goes from the manifest through a page
 * and a footer to a block, each of which is verified and cached. Futures complete on any thread, and fail with a {@link StoreException}; no failure
 * skips a record (O9). <i>Thread-safe.</i>
 */
public final class RemoteReader implements AutoCloseable {
    // About how much larger an index is on the heap than in the store.
    private static final int ENTRIES_FACTOR = 2;
    private static final int FOOTER_FACTOR = 4;

    private static final int MANIFEST_RESERVED_BYTES = 64 << 10;
    /** As in the local log, a lookup returns the first offset of a batch that decompresses to more. */
    private static final int DECOMPRESSED_BYTES_MAX = BatchCheck.READABLE_BYTES;

    private static final long ANY_TIME = Long.MIN_VALUE;

    /** Where a block is: its object, its position in bytes, and the first offset that it covers. */
    private record Place(String key, long position, long baseOffset, FooterBlock block, Footer footer) {
        /** Returns the part of this block that has the offset, or the whole block if it has no parts. */
        Place partAt(long offset) {
            return place(key, position, baseOffset, block.getPartsList(), footer, offset, ANY_TIME)
                    .orElse(this);
        }
    }

    /** The result of a search by time below an offset. */
    private record Searched(Optional<TimestampOffset> found, long endOffset) {}

    /** All readers of a block share this view, and each releases one pin. */
    private record CachedBlock(RemoteCache cache, String key, ByteBuffer bytes, List<AbortedRange> aborted)
            implements Block {
        @Override
        public ByteBuffer batches() {
            return bytes.duplicate();
        }

        @Override
        public void release() {
            cache.unpin(key);
        }
    }

    private final ObjectStore store;
    private final RemoteCache cache;
    private final long manifestReservedBytes;
    private final int readAheadBlocks;
    private final Executor searches;

    /** @param searches decompresses batches for lookups by time */
    public RemoteReader(ObjectStore store, long cacheBytes, int readAheadBlocks, Executor searches) {
        this.store = store;
        this.cache = new RemoteCache(cacheBytes);
        this.manifestReservedBytes = Math.min(MANIFEST_RESERVED_BYTES, cacheBytes / 4);
        this.readAheadBlocks = readAheadBlocks;
        this.searches = searches;
    }

    /**
     * Returns the block, or a part of it, with the first batch that ends above {@code offset}. The caller must release it.
     *
     * @param offset at least the log start offset, and below the remote end
     * @param isSequential whether to read the following blocks ahead
     */
    public CompletableFuture<Block> read(String prefix, long offset, boolean isSequential) {
        CompletableFuture<Block> result = new CompletableFuture<>();
        var unused = withManifest(prefix, offset + 1, manifest -> {
                    if (offset < manifest.getLogStartOffset()) {
                        throw new StoreException(
                                Kind.NOT_FOUND,
                                "offset " + offset + " is below the log start offset " + manifest.getLogStartOffset()
                                        + " in the remote store");
                    }
                    return find(prefix, manifest.getEntriesList(), offset, ANY_TIME)
                            .thenCompose(found -> {
                                Place place = found.orElseThrow(); // I53: a decoded manifest has no gap.
                                // If the cache cannot keep a block for each reader, every turn would load it again.
                                if (isSequential && offset > place.baseOffset && cache.hasLost(block(place))) {
                                    return cache.get(block(place.partAt(offset)));
                                }
                                CompletableFuture<Block> block = cache.get(block(place));
                                if (isSequential) {
                                    readAhead(prefix, manifest, place.block);
                                }
                                return block;
                            });
                })
                .whenComplete((block, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(StoreException.of(failure));
                    } else if (!result.complete(block)) { // The caller has cancelled the read.
                        block.release();
                    }
                });
        return result;
    }

    /**
     * Finds the first record in a range of offsets whose timestamp is {@code timestampMillis} or later (O11).
     *
     * @param fromOffset at least the log start offset
     * @param endOffset exclusive, and at most the remote end
     */
    public CompletableFuture<Optional<TimestampOffset>> offsetForTimestamp(
            String prefix, long timestampMillis, long fromOffset, long endOffset) {
        if (fromOffset >= endOffset) {
            return completedFuture(Optional.empty());
        }
        return withManifest(prefix, endOffset, manifest -> {
                    long from = Math.max(fromOffset, manifest.getLogStartOffset());
                    return find(prefix, manifest.getEntriesList(), from, timestampMillis)
                            .thenCompose(place -> place.isEmpty() || place.get().baseOffset >= endOffset
                                    ? completedFuture(new Searched(Optional.empty(), endOffset))
                                    : search(place.get(), timestampMillis, from, endOffset));
                })
                .thenCompose(searched -> searched.found.isPresent()
                        ? completedFuture(searched.found)
                        : offsetForTimestamp(prefix, timestampMillis, searched.endOffset, endOffset));
    }

    private CompletableFuture<Searched> search(Place place, long timestamp, long from, long end) {
        return cache.get(block(place))
                .thenCompose(block -> completedFuture(block)
                        .thenApplyAsync(pinned -> search(pinned.batches(), timestamp, from, end), searches)
                        .whenComplete((found, failure) -> block.release()))
                .thenApply(found -> new Searched(found, place.block.getEndOffset()));
    }

    /** Gives the same answers as the local log, in which a marker is never the result (I54). */
    private static Optional<TimestampOffset> search(ByteBuffer batches, long timestamp, long from, long end) {
        for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            long first = Math.max(from, BatchHeader.baseOffset(batches, at));
            if (first >= Math.min(end, BatchHeader.nextOffset(batches, at))) {
                continue;
            }
            long newest = BatchTimes.newestOfStored(batches, at);
            if (newest < timestamp || BatchHeader.isControl(batches, at)) {
                continue;
            }
            int epoch = BatchHeader.partitionLeaderEpoch(batches, at);
            try {
                ByteBuffer batch = batches.slice(at, BatchHeader.sizeInBytes(batches, at));
                BatchReader records = BatchReader.of(batch, DECOMPRESSED_BYTES_MAX);
                while (records.hasNext()) {
                    LogRecord record = records.next();
                    if (record.offset() >= from && record.offset() < end && record.timestampMs() >= timestamp) {
                        return Optional.of(new TimestampOffset(record.offset(), record.timestampMs(), epoch));
                    }
                }
            } catch (InvalidBatchException unreadable) {
                return Optional.of(new TimestampOffset(first, newest, epoch));
            }
        }
        return Optional.empty();
    }

    /** The memory that the cache holds or has reserved. */
    public long usedBytes() {
        return cache.usedBytes();
    }

    @Override
    public void close() {
        cache.close();
    }

    /**
     * Runs a lookup on a manifest that reaches {@code endOffset}. An older version serves as long as it can, because a manifest is never truncated (O5).
     * It is loaded again once if it is too short, or refers to an object that a later version has replaced.
     */
    private <T> CompletableFuture<T> withManifest(
            String prefix, long endOffset, Function<Manifest, CompletableFuture<T>> lookup) {
        String key = Keys.manifest(prefix);
        Item<Manifest> item = new Item<>(
                key,
                false,
                manifestReservedBytes,
                () -> store.get(key).thenApply(stored -> {
                    Manifest read = Formats.manifest(key, stored.bytes());
                    return index(
                            read.toBuilder().clearProducers().build(),
                            ENTRIES_FACTOR
                                    * (stored.bytes().length
                                            - read.getProducers().size()));
                }));
        Function<Manifest, CompletableFuture<T>> checked = manifest -> {
            if (manifest.getEndOffset() < endOffset) {
                throw new StoreException(
                        Kind.NOT_FOUND,
                        "the object " + key + " in the remote store ends at offset " + manifest.getEndOffset()
                                + ", but the records below " + endOffset
                                + " were uploaded; restore its latest version");
            }
            return lookup.apply(manifest);
        };
        return cache.get(item).thenCompose(checked).exceptionallyCompose(StoreException.on(Kind.NOT_FOUND, () -> {
            cache.forget(key);
            return cache.get(item).thenCompose(checked);
        }));
    }

    /** Finds the first block that ends above {@code from} and has a timestamp of at least {@code timestamp}. */
    private CompletableFuture<Optional<Place>> find(
            String prefix, List<ObjectEntry> entries, long from, long timestamp) {
        ObjectEntry entry = first(entries, from, timestamp);
        if (entry == null) {
            return completedFuture(Optional.empty());
        }
        CompletableFuture<Optional<Place>> inside = entry.getPageEntries() > 0
                ? cache.get(page(prefix, entry)).thenCompose(page -> find(prefix, page, from, timestamp))
                : cache.get(footer(prefix, entry)).thenApply(footer -> place(prefix, entry, footer, from, timestamp));
        return inside.thenCompose(found ->
                found.isPresent() ? completedFuture(found) : find(prefix, entries, entry.getEndOffset(), timestamp));
    }

    private static @Nullable ObjectEntry first(List<ObjectEntry> entries, long from, long timestamp) {
        int low = 0;
        for (int high = entries.size(); low < high; ) {
            int middle = (low + high) >>> 1;
            if (entries.get(middle).getEndOffset() > from) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        while (low < entries.size() && entries.get(low).getMaxTimestampMs() < timestamp) {
            low++;
        }
        return low < entries.size() ? entries.get(low) : null;
    }

    private static Optional<Place> place(String prefix, ObjectEntry entry, Footer footer, long from, long timestamp) {
        return place(
                Keys.object(prefix, entry), 0, entry.getBaseOffset(), footer.getBlocksList(), footer, from, timestamp);
    }

    private static Optional<Place> place(
            String key,
            long start,
            long baseOffset,
            List<FooterBlock> blocks,
            Footer footer,
            long from,
            long timestamp) {
        long position = start;
        long base = baseOffset;
        for (FooterBlock block : blocks) {
            if (block.getEndOffset() > from && block.getMaxTimestampMs() >= timestamp) {
                return Optional.of(new Place(key, position, base, block, footer));
            }
            position += block.getSizeBytes();
            base = block.getEndOffset();
        }
        return Optional.empty();
    }

    /** Starts the loads of the next blocks as far as their indexes are cached. Indexes are loaded twice as far ahead, so that they arrive in time. */
    private void readAhead(String prefix, Manifest manifest, FooterBlock current) {
        long from = current.getEndOffset();
        boolean isGapless = true;
        for (long blocks = 0; blocks < 2L * readAheadBlocks; blocks++) {
            ObjectEntry entry = first(manifest.getEntriesList(), from, ANY_TIME);
            if (entry != null && entry.getPageEntries() > 0) {
                List<ObjectEntry> page = cache.ahead(page(prefix, entry));
                entry = page == null ? null : first(page, from, ANY_TIME);
            }
            if (entry == null) {
                return;
            }
            Footer footer = cache.ahead(footer(prefix, entry));
            if (footer == null) {
                isGapless = false;
                blocks += Math.max(0, entry.getSizeBytes() / current.getSizeBytes() - 1); // an estimate
                from = entry.getEndOffset();
                continue;
            }
            Place place = place(prefix, entry, footer, from, ANY_TIME).orElseThrow();
            if (isGapless && blocks < readAheadBlocks) {
                cache.ahead(block(place));
            }
            from = place.block.getEndOffset();
        }
    }

    private Item<List<ObjectEntry>> page(String prefix, ObjectEntry entry) {
        String key = Keys.object(prefix, entry);
        return indexAt(key, 0, entry.getIndexBytes(), ENTRIES_FACTOR, bytes -> Formats.page(key, entry, bytes));
    }

    private Item<Footer> footer(String prefix, ObjectEntry entry) {
        String key = Keys.object(prefix, entry);
        return indexAt(
                key,
                entry.getSizeBytes(),
                entry.getIndexBytes(),
                FOOTER_FACTOR,
                bytes -> Formats.footer(key, entry, bytes));
    }

    private <T> Item<T> indexAt(String key, long position, int size, int factor, Function<ByteBuffer, T> decoder) {
        long heapBytes = (long) factor * size;
        return new Item<>(
                key,
                false,
                heapBytes,
                () -> store.read(key, position, size).thenApply(bytes -> {
                    try {
                        return index(decoder.apply(bytes.nioBuffer()), heapBytes);
                    } finally {
                        bytes.release();
                    }
                }));
    }

    private static <T> Loaded<T> index(T value, long heapBytes) {
        return new Loaded<>(value, heapBytes, () -> {});
    }

    private Item<Block> block(Place place) {
        int size = place.block.getSizeBytes();
        String cacheKey = place.key + "@" + place.position + "+" + size;
        return new Item<>(
                cacheKey,
                true,
                size,
                () -> store.read(place.key, place.position, size).thenApply(bytes -> verified(cacheKey, place, bytes)));
    }

    private Loaded<Block> verified(String cacheKey, Place place, ByteBuf bytes) {
        ByteBuffer batches = bytes.nioBuffer().slice();
        try {
            Formats.verify(place.key, place.block, batches); // O10
        } catch (StoreException e) {
            bytes.release();
            throw e;
        }
        List<AbortedRange> aborted = place.footer.getAbortedList().stream()
                .filter(range -> range.getFirstOffset() < place.block.getEndOffset()
                        && range.getMarkerOffset() >= place.baseOffset)
                .map(range -> new AbortedRange(range.getProducerId(), range.getFirstOffset(), range.getMarkerOffset()))
                .toList();
        return new Loaded<>(new CachedBlock(cache, cacheKey, batches, aborted), batches.limit(), bytes::release);
    }
}
