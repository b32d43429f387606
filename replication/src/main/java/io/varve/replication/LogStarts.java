// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.loop.Ages;
import io.varve.record.BatchHeader;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.Transactions;
import io.varve.storage.FileWork;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the producer state as of the log start offset (P41). The state is stored before the start advances, because it cannot be
 * rebuilt from deleted records, and it is sent to followers whose log is empty. The methods block on file I/O.
 */
public final class LogStarts {
    /**
     * The point from which a follower's log can be rebuilt.
     *
     * @param offset the base offset of the batch that contains the requested offset
     * @param producers the producer state as of that offset, in the format of {@link ProducerStates#encode}
     * @param complete false if {@code producers} lacks what the damaged snapshot at the log start offset contained
     */
    public record Point(long offset, ByteBuffer producers, boolean complete) {}

    /** Enough for more than 80,000 producers. Beyond it, the least recently active ones are omitted. */
    private static final int SHIPPED_BYTES_MAX = 8 << 20;

    private LogStarts() {}

    /** Finds the producer state as of {@code offset}. Returns the work that stores it and yields the offset, for the change that moves the start. */
    static FileWork<Long> keepProducers(PartitionLog log, ProducerOwner owner, long offset, Ages ages, boolean checked)
            throws LogException {
        ByteBuffer state = offset <= log.logStartOffset() ? null : stateAt(log, owner, offset, ages, checked);
        return () -> {
            // Even a snapshot that existed a moment ago may have been deleted by the write of a later one.
            if (state != null && newestSnapshot(log, offset) < offset) {
                log.writeStartSnapshot(offset, state);
            }
            return offset;
        };
    }

    /** Returns the end offset of the newest intact snapshot at or below {@code offset}, or 0. */
    static long newestSnapshot(PartitionLog log, long offset) throws LogException {
        return log.producerSnapshot(offset).map(ProducerSnapshot::endOffset).orElse(0L);
    }

    /** Returns null for an empty state, because a replay begins at the log start offset anyway. */
    private static @Nullable ByteBuffer stateAt(
            PartitionLog log, ProducerOwner owner, long offset, Ages ages, boolean checked) throws LogException {
        ProducerSnapshot stored = log.producerSnapshot(offset).orElse(null);
        if (stored != null && stored.endOffset() == offset) {
            return stored.state();
        }
        ProducerStates states = ProducerReplay.upTo(log, owner, offset, ages.nowMillis(), checked);
        try {
            states.expire(ages.cutoff(2 * Partition.PRODUCER_EXPIRY.toMillis())); // P41: as on a follower
            Transactions transactions = states.transactions();
            if (transactions != null) {
                transactions.committedUpTo(offset);
                transactions.aborted().abandonUpTo(offset);
            }
            return states.isEmpty() ? null : states.encode();
        } finally {
            states.release();
        }
    }

    /** Returns the starting point at {@code offset}, or at the log start offset if that is higher. */
    static Point at(
            PartitionLog log,
            ProducerOwner owner,
            long offset,
            ByteBufAllocator allocator,
            long nowMillis,
            boolean checked)
            throws LogException {
        long wanted = Math.max(offset, log.localStartOffset());
        long base = wanted;
        ByteBuf first = log.read(wanted, 1, log.writtenEndOffset(), allocator);
        try {
            if (first.readableBytes() >= BatchHeader.SIZE_BYTES) {
                base = BatchHeader.baseOffset(first.nioBuffer(), 0);
            }
        } finally {
            first.release();
        }
        ProducerStates states = ProducerReplay.upTo(log, owner, wanted, nowMillis, checked);
        states.release(); // It is garbage as soon as it is encoded.
        Transactions transactions = states.transactions();
        if (transactions != null) { // T18: the new log gets the open transactions, and has no records of the others.
            transactions.committedUpTo(wanted);
            transactions.aborted().dropBelow(wanted);
        }
        return new Point(base, states.encode(SHIPPED_BYTES_MAX), checked || isComplete(log, wanted));
    }

    /** Whether a replay up to {@code endOffset} knows the deleted batches. A checked replay fails if it does not. */
    static boolean isComplete(PartitionLog log, long endOffset) throws LogException {
        if (newestSnapshot(log, endOffset) >= log.localStartOffset()) {
            return true;
        }
        try {
            log.checkProducersAtStart();
            return true;
        } catch (LogException e) {
            if (e.kind() == LogException.Kind.DAMAGED) {
                return false;
            }
            throw e;
        }
    }
}
