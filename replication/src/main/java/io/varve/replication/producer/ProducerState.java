// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One producer's entry in one partition: its epoch and its last batches of that epoch, oldest first.
 *
 * <p>Invariants: count ≤ {@link #BATCHES_KEPT}, and it is 0 only for a producer with transactions; each sequence range directly follows its
 * predecessor (mod 2^31). <i>Guarded by its {@link ProducerStates}.</i>
 */
final class ProducerState {
    /** The number of batches that a producer may have in flight, and therefore may retry (P38). */
    static final int BATCHES_KEPT = 5;

    private static final long[] NO_BATCHES = {};
    private static final int SEQUENCE_MASK = Integer.MAX_VALUE; // Sequences wrap to 0 after 2^31-1.

    static final int ENCODED_BYTES = Long.BYTES + Short.BYTES + Long.BYTES + Byte.BYTES;
    static final int ENCODED_BATCH_BYTES = Integer.BYTES + Integer.BYTES + Long.BYTES;
    static final int ENCODED_TRANSACTIONAL_BYTES = Integer.BYTES + Long.BYTES + Byte.BYTES;

    // Sizes on the heap, with compressed references. The first includes the entry's part of the table.
    private static final int HEAP_BYTES = 80;
    private static final int EARLIER_HEAP_BYTES = 80;
    private static final int TRANSACTIONAL_HEAP_BYTES = 32;

    /** The charge for a producer that wrote one batch. */
    static final int NEW_ENTRY_BYTES = HEAP_BYTES + ENCODED_BYTES + ENCODED_BATCH_BYTES;

    final long producerId;

    // The links of the ProducerTable.
    @Nullable
    ProducerState nextInBucket;

    @Nullable
    ProducerState older;

    @Nullable
    ProducerState newer;

    /** The base sequence of the last batch in the upper half, and its number of records in the lower half. */
    private long lastSequences;

    private long lastOffset;
    /** The same two values of each earlier batch, oldest first. Most producers of most partitions write once and need none. */
    private long[] earlier = NO_BATCHES;

    private short epoch;
    private byte count;
    private long lastSeenMillis;

    /** Null unless the producer has used transactions in this log. */
    @Nullable
    Transactional transactional;

    /** The additional state of a transactional producer (T17). */
    static final class Transactional {
        int coordinatorEpoch = -1;
        long lastMarkerOffset = -1;
        /** Whether a marker raised the epoch of a known producer, so that its next sequence is 0 although it has no batch. */
        boolean restarted;

        @Nullable
        Transaction open;
    }

    ProducerState(long producerId, short epoch) {
        this.producerId = producerId;
        this.epoch = epoch;
    }

    /** Records a batch. A new epoch discards the batches of the previous one. */
    void append(short batchEpoch, int batchSequence, int records, long offset, long seenMillis) {
        if (batchEpoch != epoch) {
            epoch = batchEpoch;
            count = 0;
        }
        if (count == BATCHES_KEPT) {
            System.arraycopy(earlier, 2, earlier, 0, earlier.length - 2);
            count--;
        }
        if (count > 0) {
            if (earlier.length == 0) {
                earlier = new long[2 * (BATCHES_KEPT - 1)];
            }
            earlier[2 * count - 2] = lastSequences;
            earlier[2 * count - 1] = lastOffset;
        }
        lastSequences = (long) batchSequence << Integer.SIZE | Integer.toUnsignedLong(records);
        lastOffset = offset;
        count++;
        lastSeenMillis = seenMillis;
    }

    /** Notes a marker, or a batch without sequences. A higher epoch restarts the sequences, and the same epoch keeps them (T17). */
    Transactional seen(short newEpoch, long seenMillis) {
        Transactional part = transactional();
        if (newEpoch > epoch) {
            epoch = newEpoch;
            count = 0;
            part.restarted = true;
        }
        lastSeenMillis = seenMillis;
        return part;
    }

    Transactional transactional() {
        if (transactional == null) {
            transactional = new Transactional();
        }
        return transactional;
    }

    @Nullable
    Transaction openTransaction() {
        return transactional == null ? null : transactional.open;
    }

    int coordinatorEpoch() {
        return transactional == null ? -1 : transactional.coordinatorEpoch;
    }

    long lastMarkerOffset() {
        return transactional == null ? -1 : transactional.lastMarkerOffset;
    }

    /** False if the log has shown only markers of this epoch: the producer may have sent batches that are forgotten. */
    boolean knowsSequence() {
        return count > 0 || (transactional != null && transactional.restarted);
    }

    short epoch() {
        return epoch;
    }

    long lastSeenMillis() {
        return lastSeenMillis;
    }

    long lastBaseOffset() {
        return Math.max(count == 0 ? -1 : baseOffset(count - 1), lastMarkerOffset());
    }

    int nextSequence() {
        if (count == 0) {
            return 0;
        }
        return plus(baseSequence(count - 1), recordCount(count - 1));
    }

    /** Returns the index (0 is the oldest) of the batch with exactly these sequences, or -1. */
    int indexOf(int batchSequence, int records) {
        for (int i = 0; i < count; i++) {
            if (baseSequence(i) == batchSequence && recordCount(i) == records) {
                return i;
            }
        }
        return -1;
    }

    /** Returns whether the whole range precedes the next sequence, by at most half of the sequence space. */
    boolean isBehind(int batchSequence, int records) {
        int back = (nextSequence() - batchSequence) & SEQUENCE_MASK;
        return count > 0 && back >= records && back <= SEQUENCE_MASK / 2;
    }

    int baseSequence(int i) {
        return (int) (sequences(i) >> Integer.SIZE);
    }

    long baseOffset(int i) {
        return i == count - 1 ? lastOffset : earlier[2 * i + 1];
    }

    int recordCount(int i) {
        return (int) sequences(i);
    }

    /** The first offset of the open transaction, or -1. */
    long firstOffset() {
        Transaction open = openTransaction();
        return open == null ? -1 : open.firstOffset;
    }

    private long sequences(int i) {
        return i == count - 1 ? lastSequences : earlier[2 * i];
    }

    /** Returns the highest evicted id once this entry is evicted. P70: a publisher's id says nothing about the ids below it. */
    long highestEvictedId(long before) {
        return PublisherIds.contains(producerId) ? before : Math.max(before, producerId);
    }

    ProducerTable.Rank rank() {
        if (openTransaction() != null || InternalProducers.contains(producerId)) {
            return ProducerTable.Rank.PINNED;
        }
        return transactional == null ? ProducerTable.Rank.IDEMPOTENT : ProducerTable.Rank.TRANSACTION_ENDED;
    }

    /** Includes its bytes in a snapshot, because all partitions may encode one at the same time. */
    int chargedBytes() {
        return HEAP_BYTES
                + (earlier.length == 0 ? 0 : EARLIER_HEAP_BYTES)
                + (transactional == null ? 0 : TRANSACTIONAL_HEAP_BYTES)
                + encodedBytes(transactional != null);
    }

    int encodedBytes(boolean withTransactions) {
        return ENCODED_BYTES + count * ENCODED_BATCH_BYTES + (withTransactions ? ENCODED_TRANSACTIONAL_BYTES : 0);
    }

    void encode(ByteBuffer to, boolean withTransactions) {
        to.putLong(producerId).putShort(epoch).putLong(lastSeenMillis).put(count);
        for (int i = 0; i < count; i++) {
            to.putLong(sequences(i)).putLong(baseOffset(i));
        }
        if (withTransactions) {
            to.putInt(coordinatorEpoch()).putLong(lastMarkerOffset());
            to.put((byte) (count == 0 && knowsSequence() ? 1 : 0));
        }
    }

    /** Reads what follows the producer id and the epoch. */
    void decode(ByteBuffer in, boolean withTransactions) {
        lastSeenMillis = in.getLong();
        for (int left = in.get(); left > 0; left--) {
            append(epoch, in.getInt(), in.getInt(), in.getLong(), lastSeenMillis);
        }
        if (withTransactions) {
            int coordinatorEpoch = in.getInt();
            long lastMarkerOffset = in.getLong();
            boolean restarted = in.get() != 0;
            if (coordinatorEpoch != -1 || lastMarkerOffset != -1 || restarted) {
                Transactional part = transactional();
                part.coordinatorEpoch = coordinatorEpoch;
                part.lastMarkerOffset = lastMarkerOffset;
                part.restarted = restarted;
            }
        }
    }

    void seenNoLaterThan(long millis) {
        lastSeenMillis = Math.min(lastSeenMillis, millis);
    }

    ProducerView view() {
        int lastSequence = count == 0 ? BatchHeader.NO_SEQUENCE : plus(nextSequence(), -1);
        return new ProducerView(producerId, epoch, lastSequence, lastSeenMillis, coordinatorEpoch(), firstOffset());
    }

    static int plus(int sequence, int records) {
        return (sequence + records) & SEQUENCE_MASK;
    }

    /** Compares the fields that are derived from the log (I18), which excludes the time of the last write. */
    boolean sameAs(ProducerState other) {
        if (epoch != other.epoch
                || count != other.count
                || coordinatorEpoch() != other.coordinatorEpoch()
                || firstOffset() != other.firstOffset()) {
            return false;
        }
        for (int i = 0; i < count; i++) {
            if (baseSequence(i) != other.baseSequence(i)
                    || baseOffset(i) != other.baseOffset(i)
                    || recordCount(i) != other.recordCount(i)) {
                return false;
            }
        }
        return true;
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(producerId + "=epoch ").append(epoch);
        for (int i = 0; i < count; i++) {
            text.append(" [").append(baseSequence(i)).append('+').append(recordCount(i));
            text.append(" at ").append(baseOffset(i)).append(']');
        }
        if (transactional != null) {
            text.append(" coordinator epoch ")
                    .append(coordinatorEpoch())
                    .append(" open from ")
                    .append(firstOffset());
        }
        return text.toString();
    }
}
