// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ManifestOrBuilder;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.proto.tiering.v1.SpanningTransaction;
import io.varve.record.BatchHeader;
import io.varve.replication.LocalLog;
import io.varve.replication.RemoteLog;
import io.varve.storage.AbortedRange;
import io.varve.tiering.format.DataObjectWriter;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/**
 * Uploads the objects of one commit, and adds them to a draft of the manifest (O3, O16). It reads the next object while earlier ones are in flight,
 * as far as the node's memory allows. <i>Confined to the loop.</i>
 */
final class Upload {
    /** Local retention waits for the commit, so a backlog is committed in parts. */
    private static final int OBJECTS_PER_COMMIT = 16;

    /** A compacted log cannot be committed in parts, so one failed request must not discard all others. */
    private static final int COMPACTED_ATTEMPTS = 4;

    private final ManifestStore manifests;
    private final Tiering node;
    private final LocalLog local;
    private final Manifest.Builder draft;
    private final BooleanSupplier shouldYield;
    private final boolean isCompacted;
    private final boolean isIntervalDue;
    private final boolean isRequested;
    private final boolean isFull;
    private final Map<Long, SpanningTransaction> spanning = new TreeMap<>();

    private CompletableFuture<Void> puts = completedFuture(null);
    private long targetOffset;
    private long horizon;
    private int objects;
    private boolean hasFailed;
    private boolean isAbandoned;
    private boolean isLastBatchComparable;

    /**
     * @param isIntervalDue whether the last object may be smaller than a full one
     * @param isRequested likewise, but without replacing an outdated backup (O28)
     * @param shouldYield whether another operation waits, for which the upload should end early
     */
    Upload(
            ManifestStore manifests,
            Manifest.Builder draft,
            boolean isIntervalDue,
            boolean isRequested,
            BooleanSupplier shouldYield) {
        this.manifests = manifests;
        this.node = manifests.node;
        this.local = manifests.local;
        this.draft = draft;
        this.shouldYield = shouldYield;
        this.isCompacted = local.settings().compaction().enabled();
        this.isIntervalDue = isIntervalDue;
        this.isRequested = isRequested;
        this.horizon = local.tombstoneHorizon();
        this.isFull = isCompacted
                && (horizon > draft.getEndOffset() // O16: the backup may have keys whose tombstones are gone.
                        || (isIntervalDue && isOutdated(draft, local, node)));
        this.targetOffset = local.stableOffset(); // O3
        this.isAbandoned = targetOffset < 0 || (isCompacted && targetOffset < Math.max(horizon, draft.getEndOffset()));
        if (isFull) {
            Manifests.restartAt(draft, Math.max(draft.getLogStartOffset(), local.startOffset()));
            draft.setRewrittenAtMs(node.loop.nowMillis()).setRewrittenCompactedEnd(local.compactedEndOffset());
        }
        draft.getSpanningList().forEach(open -> spanning.put(open.getProducerId(), open));
    }

    /** Whether the backup of a compacted log has so many obsolete records that it should be replaced (O16). */
    static boolean isOutdated(ManifestOrBuilder manifest, LocalLog local, Tiering node) {
        long sizeBytes = Manifests.sizeBytes(manifest.getEntriesList());
        long ageMillis = node.loop.nowMillis() - manifest.getRewrittenAtMs();
        return sizeBytes > 0
                && (sizeBytes >= 2 * local.sizeBytes()
                        || (ageMillis >= node.settings.timers().fullUploadAge().toMillis()
                                && local.compactedEndOffset() > manifest.getRewrittenCompactedEnd()));
    }

    /** Whether the stable records from {@code offset} on fill an object. */
    static boolean hasFullObject(long offset, long stableOffset, LocalLog local, Tiering node) {
        return stableOffset > offset
                && local.bytesFrom(offset) - local.bytesFrom(stableOffset) >= node.settings.objectBytes();
    }

    /** Completes when all objects are in the store, with whether the draft should be committed. */
    CompletableFuture<Boolean> run() {
        return nextObject().thenCompose(none -> puts).thenApply(none -> {
            draft.clearSpanning().addAllSpanning(spanning.values());
            // O16: a prefix of a compacted log can lack live keys.
            boolean isComplete = !isCompacted || draft.getEndOffset() >= targetOffset;
            return !isAbandoned && isComplete && (objects > 0 || isFull);
        });
    }

    /** Whether the store now has objects that the manifest does not list, provided that the upload's advice to commit is followed. */
    boolean leavesOrphans() {
        return isAbandoned ? objects > 0 : isFull;
    }

    /** Whether it has uploaded everything that was stable when it began, or has given up until the next interval. */
    boolean hasEndedInterval() {
        return isAbandoned || (isIntervalDue && draft.getEndOffset() >= targetOffset);
    }

    private boolean wantsObject() {
        long position = draft.getEndOffset();
        if (hasFailed || isAbandoned || manifests.isClosed()) {
            return false;
        }
        if (isCompacted) {
            return position < targetOffset;
        }
        return objects < OBJECTS_PER_COMMIT
                && (objects == 0 || !shouldYield.getAsBoolean())
                && (((isIntervalDue || isRequested) && position < targetOffset)
                        || hasFullObject(position, local.stableOffset(), local, node));
    }

    private CompletableFuture<Void> nextObject() {
        if (!wantsObject()) {
            return completedFuture(null);
        }
        int roomBytes = (int) Math.min(
                node.settings.objectBytes(), local.bytesFrom(draft.getEndOffset()) + node.settings.blockBytes());
        return node.reserve(roomBytes)
                .thenCompose(none -> writeObject(roomBytes))
                .thenCompose(none -> nextObject());
    }

    /** Completes when the object is in flight. The reserved memory is released when it has arrived or failed. */
    private CompletableFuture<Void> writeObject(int roomBytes) {
        DataObjectWriter writer = new DataObjectWriter(draft.getEndOffset(), node.settings.blockBytes(), node.chunks);
        return fill(writer, roomBytes, local.stableOffset()).whenComplete((none, failure) -> {
            if (failure != null || isAbandoned || writer.sizeBytes() == 0) {
                writer.close();
                node.charge(-roomBytes);
                isAbandoned |= isCompacted;
                hasFailed = true;
                return;
            }
            int heldBytes = writer.sizeBytes(); // One large batch can exceed the reservation.
            node.charge(heldBytes - roomBytes);
            DataObjectWriter.Finished object =
                    Manifests.append(draft, writer, local.leaderEpoch(), node.random.nextLong(), node.loop.nowMillis());
            ObjectEntry.Builder entry = draft.getEntriesBuilder(draft.getEntriesCount() - 1);
            entry.setArrivedByMs(Math.min( // K11
                    entry.getUploadedAtMs(),
                    local.arrivals()
                            .agingFrom(entry.getBaseOffset(), entry.getEndOffset(), entry.getMaxTimestampMs())));
            if (!isLastBatchComparable) {
                draft.clearLastBatchCrc();
            }
            objects++;
            puts = CompletableFuture.allOf(
                    puts,
                    put(Keys.object(manifests.prefix, object.entry()), object.bytes(), 1)
                            .whenComplete((done, cause) -> {
                                object.bytes().release();
                                node.charge(-heldBytes);
                                hasFailed |= cause != null;
                            }));
        });
    }

    private CompletableFuture<Void> put(String key, ByteBuf bytes, int attempt) {
        return node.onLoop(node.store.put(key, bytes.retainedDuplicate())).exceptionallyCompose(failure -> {
            boolean isTransient = StoreException.of(failure).kind() == StoreException.Kind.UNAVAILABLE;
            if (!isCompacted || !isTransient || attempt == COMPACTED_ATTEMPTS || hasFailed || manifests.isClosed()) {
                throw new CompletionException(StoreException.of(failure));
            }
            CompletableFuture<Void> pause = new CompletableFuture<>();
            node.loop.schedule(node.backoffNanos(attempt), () -> pause.complete(null));
            return pause.thenCompose(none -> put(key, bytes, attempt + 1));
        });
    }

    /** Reads until the object is full or has reached an earlier last stable offset, so that it does not chase the producers. */
    private CompletableFuture<Void> fill(DataObjectWriter writer, int roomBytes, long stableOffset) {
        int maxBytes = Math.min(node.settings.blockBytes(), roomBytes - writer.sizeBytes());
        return node.onLoop(local.read(writer.endOffset(), maxBytes)).thenCompose(block -> {
            boolean isAdded;
            try {
                int size = block.batches().remaining();
                isAdded = size > 0 && (writer.sizeBytes() == 0 || writer.sizeBytes() + size <= roomBytes);
                if (isAdded) {
                    add(writer, block);
                }
            } finally {
                block.release();
            }
            boolean hasMore = writer.endOffset() < Math.max(targetOffset, stableOffset);
            return isAdded && hasMore && !isAbandoned && writer.sizeBytes() < roomBytes
                    ? fill(writer, roomBytes, stableOffset)
                    : completedFuture(null);
        });
    }

    /** The writer copies the batches to the heap, so that a slow store holds none of the memory that appends and reads need (O12). */
    private void add(DataObjectWriter writer, RemoteLog.Block block) {
        ByteBuffer batches = block.batches().slice();
        long position = writer.endOffset();
        boolean isSparse = false;
        for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            long baseOffset = Math.max(position, BatchHeader.baseOffset(batches, at));
            Manifests.noteEpoch(draft, BatchHeader.partitionLeaderEpoch(batches, at), baseOffset);
            noteTransaction(batches, at, block.aborted());
            isLastBatchComparable = LocalLog.isComparable(batches, at);
            isSparse |= BatchHeader.recordCount(batches, at) <= BatchHeader.lastOffsetDelta(batches, at);
        }
        writer.add(Unpooled.wrappedBuffer(batches), block.aborted());
        StoredProducers.replay(
                draft, batches, writer.endOffset(), node.loop.clock().ages()); // O5
        if (isCompacted) {
            checkCompaction(position, isSparse);
        }
    }

    private void noteTransaction(ByteBuffer batches, int at, List<AbortedRange> aborted) {
        long producerId = BatchHeader.producerId(batches, at);
        if (BatchHeader.isControl(batches, at)) {
            spanning.remove(producerId);
        } else if (BatchHeader.isTransactional(batches, at) && BatchHeader.recordCount(batches, at) > 0) {
            long baseOffset = BatchHeader.baseOffset(batches, at);
            SpanningTransaction open = spanning.get(producerId);
            SpanningTransaction.Builder next = open != null
                    ? open.toBuilder()
                    : SpanningTransaction.newBuilder()
                            .setProducerId(producerId)
                            .setFirstOffset(baseOffset)
                            .setCommitted(aborted.stream()
                                    .noneMatch(range -> range.producerId() == producerId
                                            && range.firstOffset() <= baseOffset
                                            && baseOffset < range.markerOffset()));
            spanning.put(
                    producerId,
                    next.setProducerEpoch(BatchHeader.producerEpoch(batches, at))
                            .build());
        }
    }

    /** O16: accounts for what compaction has removed before the read at {@code position}. */
    private void checkCompaction(long position, boolean isSparse) {
        long now = local.tombstoneHorizon();
        if (now != horizon && now > position && position > draft.getLogStartOffset()) {
            isAbandoned = true; // A key that was uploaded may have lost its tombstone.
        }
        horizon = now;
        if (isSparse) { // The records that have replaced the missing ones are below the current LSO.
            long stableOffset = local.stableOffset();
            isAbandoned |= stableOffset < 0;
            targetOffset = Math.max(targetOffset, stableOffset);
            draft.setCompactionBound(
                    Math.max(draft.getCompactionBound(), Math.min(stableOffset, local.pinnedOffset())));
        }
    }
}
