// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.recovery;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.record.BatchHeader;
import io.varve.storage.EpochEntry;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.journal.JournaledBatch;
import io.varve.storage.segment.BatchVerifier;
import io.varve.storage.segment.EpochChain;
import io.varve.storage.segment.IndexBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Appends to a log's last segment the batches that were flushed only in the journal. A flush of a segment covers all earlier batches, so
 * the missing batches are consecutive and end at the log's end.
 *
 * <p><i>Confined to one thread.</i>
 */
final class JournalReplay {
    private final FileStore files;
    private final List<JournaledBatch> batches;
    private final int maxBatchBytes;
    private final boolean chainRebuilt;
    private EpochChain chain;
    private long offset;
    private long position;
    private @Nullable String damage;

    /**
     * @param batches all batches of the log in the journal, in offset order
     * @param chainRebuilt whether the chain was rebuilt from the segments, so that it may lack the epochs of the journal's batches
     */
    JournalReplay(
            FileStore files, List<JournaledBatch> batches, int maxBatchBytes, EpochChain chain, boolean chainRebuilt) {
        this.files = files;
        this.batches = batches;
        this.maxBatchBytes = maxBatchBytes;
        this.chain = chain;
        this.chainRebuilt = chainRebuilt;
    }

    /** Appends the missing batches at the end of the segment's valid data, and returns whether it appended any. */
    boolean replay(StoreFile into, long fromOffset, long fromPosition, IndexBuilder index) throws IOException {
        offset = fromOffset;
        position = fromPosition;
        List<JournaledBatch> missing = new ArrayList<>();
        for (JournaledBatch piece : batches) {
            if (piece.baseOffset() >= fromOffset) {
                missing.add(piece);
            }
        }
        if (missing.isEmpty()) {
            return false;
        }
        for (JournaledBatch piece : missing) {
            if (piece.baseOffset() != offset) {
                damage = "the log ends at offset " + offset + ", but the journal continues at offset "
                        + piece.baseOffset();
                break;
            }
            if (!copy(piece, into, index)) {
                break;
            }
        }
        return position > fromPosition;
    }

    /** Copies one batch, or returns false if it is not intact. */
    private boolean copy(JournaledBatch piece, StoreFile into, IndexBuilder index) throws IOException {
        ByteBuf memory = UnpooledByteBufAllocator.DEFAULT.directBuffer(Math.max(piece.sizeBytes(), 1));
        try (StoreFile from = files.open(piece.file(), FileStore.Mode.READ)) {
            ByteBuffer batch = memory.nioBuffer(0, piece.sizeBytes());
            int read = from.read(batch, piece.position());
            batch.flip();
            if (chainRebuilt && read >= BatchHeader.SIZE_BYTES && BatchHeader.crc(batch, 0) == piece.crc()) {
                addEpochIfNew(BatchHeader.partitionLeaderEpoch(batch, 0));
            }
            String problem = BatchVerifier.problem(batch, 0, read, maxBatchBytes, offset, chain);
            if (problem == null
                    && (BatchHeader.crc(batch, 0) != piece.crc()
                            || BatchHeader.sizeInBytes(batch, 0) != piece.sizeBytes())) {
                problem = "the journal has a different batch at this position"; // left by an earlier use of the file
            }
            if (problem != null) {
                if (piece.proven()) {
                    damage = piece.file() + " at byte " + piece.position() + ": " + problem;
                }
                return false; // unless it is proven, a power loss tore its group, and it was never reported as flushed
            }
            if (into.size() > position) {
                into.truncate(position);
            }
            index.addBatch(offset, position, batch, 0);
            into.writeFully(batch.duplicate(), position);
            position += piece.sizeBytes();
            offset = BatchHeader.nextOffset(batch, 0);
            return true;
        } finally {
            memory.release();
        }
    }

    private void addEpochIfNew(int epoch) {
        if (epoch > chain.lastEpoch()) {
            chain = chain.with(new EpochEntry(epoch, offset));
        }
    }

    /** Returns the epoch chain. A rebuilt chain now includes the epochs of the appended batches. */
    EpochChain chain() {
        return chain;
    }

    /** Returns the new log end offset. */
    long offset() {
        return offset;
    }

    long position() {
        return position;
    }

    /** Describes the flushed data that is lost, or returns null if none is. */
    @Nullable
    String damage() {
        return damage;
    }
}
