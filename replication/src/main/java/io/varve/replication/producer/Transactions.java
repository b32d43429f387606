// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.replication.OpenTransactions;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of one log: those that hold back the last stable offset, and the aborted ones (T15, T17). Its part of the producer snapshot:
 *
 * <pre>
 * undecided int32
 * for each, by first offset: producerId int64, epoch int16, firstOffset int64, startMillis int64, markerOffset int64 (2^63-1 while open)
 * then {@link AbortedRanges}
 * </pre>
 *
 * <i>Confined to the partition loop.</i>
 */
public final class Transactions {
    private static final int TRANSACTION_BYTES = 4 * Long.BYTES + Short.BYTES;
    private static final int TRANSACTION_HEAP_BYTES = 128;

    /** The transactions that are open or whose marker is not known to be committed, by first offset. */
    private final Set<Transaction> undecided = new LinkedHashSet<>();
    /** The undecided transactions that have a marker, by marker offset. */
    private final ArrayDeque<Transaction> ended = new ArrayDeque<>();

    private final AbortedRanges aborted;

    Transactions(AbortedRanges aborted) {
        this.aborted = aborted;
    }

    void begin(Transaction transaction) {
        undecided.add(transaction);
    }

    void end(Transaction transaction, long markerOffset, boolean isAborted) {
        transaction.markerOffset = markerOffset;
        ended.add(transaction);
        if (isAborted) {
            aborted.add(transaction.producerId, transaction.firstOffset, markerOffset);
        }
    }

    /** Forgets the transactions whose marker is below the high watermark. */
    public void committedUpTo(long highWatermark) {
        while (!ended.isEmpty() && ended.getFirst().markerOffset < highWatermark) {
            undecided.remove(ended.removeFirst());
        }
    }

    /** Returns the last stable offset (T15), without regard to the log start offset. */
    public long lastStableOffset(long highWatermark) {
        Transaction oldest = oldest(highWatermark);
        return oldest == null ? highWatermark : Math.min(highWatermark, oldest.firstOffset);
    }

    /** When the oldest transaction without a committed marker began, or -1. */
    public long oldestStartMillis(long highWatermark) {
        Transaction oldest = oldest(highWatermark);
        return oldest == null ? -1 : oldest.startMillis;
    }

    private @Nullable Transaction oldest(long highWatermark) {
        for (Transaction transaction : undecided) {
            if (transaction.markerOffset >= highWatermark) {
                return transaction;
            }
        }
        return null;
    }

    /** The transactions without a committed marker, by first offset. */
    public List<OpenTransactions.Open> undecided(long highWatermark) {
        return undecided.stream()
                .filter(one -> one.markerOffset >= highWatermark)
                .map(one ->
                        new OpenTransactions.Open(one.producerId, one.producerEpoch, one.firstOffset, one.startMillis))
                .toList();
    }

    void forget(Transaction open) {
        undecided.remove(open);
    }

    List<Transaction> open() {
        return undecided.stream()
                .filter(one -> one.markerOffset == Transaction.NO_MARKER)
                .toList();
    }

    public AbortedRanges aborted() {
        return aborted;
    }

    /** The heap of the transactions and of the aborted ranges, and their bytes in a snapshot. */
    long chargedBytes() {
        return (long) undecided.size() * TRANSACTION_HEAP_BYTES + aborted.heapBytes() + encodedBytes();
    }

    int encodedBytes() {
        return Integer.BYTES + undecided.size() * TRANSACTION_BYTES + aborted.encodedBytes();
    }

    void encode(ByteBuffer to) {
        to.putInt(undecided.size());
        for (Transaction one : undecided) {
            to.putLong(one.producerId).putShort(one.producerEpoch).putLong(one.firstOffset);
            to.putLong(one.startMillis).putLong(one.markerOffset);
        }
        aborted.encode(to);
    }

    static Transactions decode(ByteBuffer in) {
        List<Transaction> all = new ArrayList<>();
        for (int left = in.getInt(); left > 0; left--) {
            Transaction one = new Transaction(in.getLong(), in.getShort(), in.getLong(), in.getLong());
            one.markerOffset = in.getLong();
            all.add(one);
        }
        Transactions decoded = new Transactions(AbortedRanges.decode(in));
        decoded.undecided.addAll(all);
        all.stream()
                .filter(one -> one.markerOffset != Transaction.NO_MARKER)
                .sorted(Comparator.comparingLong(one -> one.markerOffset))
                .forEach(decoded.ended::add);
        return decoded;
    }
}
