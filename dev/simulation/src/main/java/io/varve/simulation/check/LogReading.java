// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.util.ArrayList;
import java.util.List;

/** Reads a real log from its start to its written end. */
public final class LogReading {
    private static final int READ_BYTES = 1 << 20;

    private LogReading() {}

    /** Every batch, each CRC computed anew. */
    public static List<BatchSeen> written(PartitionLog log, ByteBufAllocator allocator) throws LogException {
        return writtenFrom(log, log.logStartOffset(), allocator);
    }

    /** Returns the batches after the last damaged one. */
    public static List<BatchSeen> intactTail(PartitionLog log, ByteBufAllocator allocator) {
        List<BatchSeen> tail = List.of();
        try {
            for (long end = log.writtenEndOffset();
                    end > log.logStartOffset();
                    end = tail.get(0).baseOffset()) {
                tail = writtenFrom(log, end - 1, allocator);
            }
        } catch (LogException e) {
            // The tail begins after this batch.
        }
        return tail;
    }

    private static List<BatchSeen> writtenFrom(PartitionLog log, long offset, ByteBufAllocator allocator)
            throws LogException {
        List<BatchSeen> all = new ArrayList<>();
        long end = log.writtenEndOffset();
        long at = offset;
        while (at < end) {
            ByteBuf bytes = log.read(at, READ_BYTES, end, allocator);
            try {
                List<BatchSeen> some = BatchId.checked(bytes.nioBuffer());
                if (some.isEmpty()) {
                    break;
                }
                all.addAll(some);
                at = some.get(some.size() - 1).endOffset();
            } finally {
                bytes.release();
            }
        }
        return all;
    }
}
