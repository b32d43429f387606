// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.record.KeyCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.Predicate;

/**
 * Tells whether a record is superseded, by merging the ascending lists of a resolved {@link KeySpill} (H20). It must be asked in offset order, but not
 * about every record. It throws an {@link UncheckedIOException} if it cannot read a list.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class SupersededOffsets implements Predicate<KeyCursor> {
    private final ScratchFile file;
    private final PriorityQueue<Bucket> buckets = new PriorityQueue<>(Comparator.comparingLong(each -> each.offset));

    private static final class Bucket {
        final ByteBuffer block;
        long nextBlock;
        long offset;

        Bucket(long firstBlock, int blockEntries) {
            block = ScratchFile.newBlock(blockEntries * Long.BYTES).limit(0);
            nextBlock = firstBlock;
        }
    }

    SupersededOffsets(ScratchFile file, int bucketCount, int blockEntries) throws IOException {
        this.file = file;
        for (int i = 0; i < bucketCount; i++) {
            advance(new Bucket(i, blockEntries));
        }
    }

    @Override
    public boolean test(KeyCursor record) {
        try {
            while (!buckets.isEmpty() && buckets.element().offset < record.offset()) {
                advance(buckets.remove());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return !buckets.isEmpty() && buckets.element().offset == record.offset();
    }

    /** Enqueues the bucket with its next offset, if it has one. */
    private void advance(Bucket bucket) throws IOException {
        while (!bucket.block.hasRemaining() && bucket.nextBlock != ScratchFile.END) {
            bucket.nextBlock = file.read(bucket.nextBlock, ScratchFile.Kind.OFFSETS, bucket.block);
        }
        if (bucket.block.hasRemaining()) {
            bucket.offset = bucket.block.getLong();
            buckets.add(bucket);
        }
    }
}
