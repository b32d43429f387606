// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.record.BatchHeader;
import io.varve.storage.EpochEntry;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.journal.JournaledBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes behind what a log's last file still has those batches that were flushed to the directory's journal only. A flush of the log's own file covers
 * everything before it, so what is missing is one run of batches up to the log's end.
 *
 * <p><i>confined to one thread</i>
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
     * @param pieces all that the journal has of the log, in order
     * @param chainRebuilt from what the log's own files hold: the journal's batches may be of later epochs
     */
    JournalReplay(
            FileStore files, List<JournaledBatch> batches, int maxBatchBytes, EpochChain chain, boolean chainRebuilt) {
        this.files = files;
        this.batches = batches;
        this.maxBatchBytes = maxBatchBytes;
        this.chain = chain;
        this.chainRebuilt = chainRebuilt;
    }

    /** Goes on from where the file ends, at an offset and a position; returns whether there was anything. */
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

    /** Returns false at a batch that is not whole. */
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
                problem = "the journal has a different batch at this position"; // of an earlier life of the file
            }
            if (problem != null) {
                if (piece.proven()) {
                    damage = piece.file() + " at byte " + piece.position() + ": " + problem;
                }
                return false; // the journal's last group was on its way when the power went: nobody was told of it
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

    /** With the epochs of the batches that were written, if it was rebuilt. */
    EpochChain chain() {
        return chain;
    }

    /** Where the log ends now. */
    long offset() {
        return offset;
    }

    long position() {
        return position;
    }

    /** What was flushed and is not there any more. */
    @Nullable
    String damage() {
        return damage;
    }
}
