// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.record.BatchHeader;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.LongStream;

/**
 * A replay reads headers without their records, and so without their checksums. A header with a wrong bit in its producer's
 * id, epoch or sequence does not fit between that producer's batches before and after it: only those that lack such
 * a neighbour need be read whole (P34). <i>Confined to one thread.</i>
 */
final class SuspectHeaders {
    private record Last(long offset, short epoch, long nextSequence) {}

    private final Map<Long, Last> producers = new HashMap<>();
    private final LongStream.Builder doubted = LongStream.builder();
    private long lastOffset;
    private long nextOffset;

    SuspectHeaders(long fromOffset) {
        lastOffset = fromOffset;
        nextOffset = fromOffset;
    }

    void see(ByteBuffer headers, int at) {
        lastOffset = BatchHeader.baseOffset(headers, at);
        nextOffset = BatchHeader.nextOffset(headers, at);
        long producer = BatchHeader.producerId(headers, at);
        if (producer != BatchHeader.NO_PRODUCER_ID) {
            short epoch = BatchHeader.producerEpoch(headers, at);
            int sequence = BatchHeader.baseSequence(headers, at);
            Last before = producers.put(producer, new Last(lastOffset, epoch, sequence + nextOffset - lastOffset));
            if (before == null) {
                doubted.add(lastOffset);
            } else if (before.epoch() != epoch
                    || before.nextSequence() != sequence
                    || BatchHeader.isControl(headers, at)) {
                doubted.add(before.offset()).add(lastOffset);
            }
        }
    }

    /** Once, after a replay up to this offset. Throws DAMAGED. */
    void check(PartitionLog log, long endOffset) throws LogException {
        doubted.add(lastOffset); // nothing after it has confirmed its number of records
        producers.values().forEach(last -> doubted.add(last.offset()));
        if (nextOffset < endOffset) {
            doubted.add(nextOffset); // it says that it reaches beyond the end
        }
        for (long offset : doubted.build().sorted().distinct().toArray()) {
            try {
                log.read(Math.max(offset, log.logStartOffset()), 1, Long.MAX_VALUE, UnpooledByteBufAllocator.DEFAULT)
                        .release();
            } catch (LogException e) {
                if (e.kind() != LogException.Kind.OUT_OF_RANGE) { // else it has gone meanwhile
                    throw e;
                }
            }
        }
    }
}
