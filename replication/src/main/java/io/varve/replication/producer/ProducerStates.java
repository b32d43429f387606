// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.replication.RejectReason;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the producers of one partition sent last: finds duplicates and gaps, and tracks transactions (T17). A function of the log (P41, I18): {@link #replay} of every batch in order,
 * or a snapshot and what comes after it, gives the same state as the appends did.
 *
 * <p>The snapshot, integers big-endian; its CRC is its container's:
 *
 * <pre>
 *  0 version   int16  1, or 2 if the log has had a transaction (T24)
 *  2 producers int32
 *  then for each: producerId int64, epoch int16, lastSeenMillis int64, batches int8,
 *                 and for each batch, oldest first: baseSequence int32, recordCount int32, baseOffset int64
 *                 and in version 2: coordinatorEpoch int32, lastMarkerOffset int64, restarted int8
 *  then in version 2: {@link Transactions}
 * </pre>
 *
 * *Confined to the partition loop* (while it is rebuilt: to the rebuilding thread).
 */
public final class ProducerStates {
    /** How many producers are kept however long they are silent. Several clients cannot recover from being forgotten. */
    static final int SILENT_KEPT = 16;

    private static final short VERSION = 1;
    private static final short VERSION_WITH_TRANSACTIONS = 2;
    private static final int TRANSACTIONAL_BYTES = Integer.BYTES + Long.BYTES + Byte.BYTES;
    private static final int HEADER_BYTES = Short.BYTES + Integer.BYTES;
    private static final int PRODUCER_BYTES = Long.BYTES + Short.BYTES + Long.BYTES + Byte.BYTES;
    private static final int BATCH_BYTES = Integer.BYTES + Integer.BYTES + Long.BYTES;

    private final Map<Long, ProducerState> byProducer = new HashMap<>(1); // often there is one, or none
    private @Nullable Transactions transactions;

    /** Looks at the batch of an idempotent producer before it is appended; changes nothing. */
    public SequenceVerdict check(long producerId, short epoch, int baseSequence, int recordCount) {
        if (producerId == BatchHeader.NO_PRODUCER_ID) {
            return SequenceVerdict.NEXT;
        }
        ProducerState state = byProducer.get(producerId);
        if (state == null) {
            return baseSequence == 0 ? SequenceVerdict.NEXT : unknown(producerId, baseSequence); // P40
        }
        if (epoch < state.epoch()) {
            return new SequenceVerdict.Refused(
                    RejectReason.INVALID_PRODUCER_EPOCH,
                    "producer " + producerId + " has epoch " + state.epoch() + ", but the batch has epoch " + epoch);
        }
        if (epoch > state.epoch()) {
            return baseSequence == 0 ? SequenceVerdict.NEXT : outOfOrder(producerId, epoch, baseSequence, 0);
        }
        if (!state.knowsSequence()) {
            return baseSequence == 0 ? SequenceVerdict.NEXT : unknown(producerId, baseSequence); // P40
        }
        int known = state.indexOf(baseSequence, recordCount);
        if (known >= 0) {
            long original = state.baseOffset(known);
            return new SequenceVerdict.Duplicate(original, original + recordCount);
        }
        if (baseSequence == state.nextSequence()) {
            return SequenceVerdict.NEXT;
        }
        return state.isBehind(baseSequence, recordCount)
                ? new SequenceVerdict.Forgotten("producer " + producerId + ": sequences " + baseSequence + " to "
                        + ProducerState.plus(baseSequence, recordCount - 1)
                        + " were already appended; the next sequence is " + state.nextSequence())
                : outOfOrder(producerId, epoch, baseSequence, state.nextSequence());
    }

    /** Whether the log says anything against a batch of this epoch that begins at an arbitrary sequence (P40). */
    public boolean knows(long producerId, short epoch) {
        ProducerState state = byProducer.get(producerId);
        return state != null && (state.knowsSequence() || state.epoch() != epoch);
    }

    /** Returns null if the log has never had a transaction. */
    public @Nullable Transactions transactions() {
        return transactions;
    }

    /** Returns the producer's transaction that has records but no marker, or null. */
    public @Nullable Transaction openTransaction(long producerId) {
        ProducerState state = transactions == null ? null : byProducer.get(producerId);
        return state == null ? null : state.openTransaction();
    }

    /** Returns the coordinator epoch of the producer's last marker, or -1. */
    public int coordinatorEpoch(long producerId) {
        ProducerState state = byProducer.get(producerId);
        return state == null ? -1 : state.coordinatorEpoch();
    }

    /** Remembers a batch that got its place in the log. */
    public void append(
            long producerId, short epoch, int baseSequence, int recordCount, long baseOffset, long nowMillis) {
        if (producerId == BatchHeader.NO_PRODUCER_ID) {
            return;
        }
        ProducerState state = byProducer.get(producerId);
        if (state == null) {
            state = new ProducerState(epoch);
            byProducer.put(producerId, state);
        }
        state.append(epoch, baseSequence, recordCount, baseOffset, nowMillis);
    }

    /**
     * Takes a stored batch whose header begins at {@code at}, in offset order. A compacted batch keeps its lastOffsetDelta, so that counts as its number
     * of records. A control batch must be whole.
     */
    public void replay(ByteBuffer headers, int at, long nowMillis) {
        if (BatchHeader.isTransactional(headers, at) && BatchHeader.producerId(headers, at) >= 0) {
            replayTransactional(headers, at, nowMillis);
        } else if (!BatchHeader.isControl(headers, at)) {
            append(
                    BatchHeader.producerId(headers, at),
                    BatchHeader.producerEpoch(headers, at),
                    BatchHeader.baseSequence(headers, at),
                    BatchHeader.lastOffsetDelta(headers, at) + 1,
                    BatchHeader.baseOffset(headers, at),
                    nowMillis);
        }
    }

    private void replayTransactional(ByteBuffer headers, int at, long nowMillis) {
        long producerId = BatchHeader.producerId(headers, at);
        short epoch = BatchHeader.producerEpoch(headers, at);
        long offset = BatchHeader.baseOffset(headers, at);
        int sequence = BatchHeader.baseSequence(headers, at);
        TransactionMarker marker = TransactionMarker.decode(headers, at);
        if (transactions == null) {
            transactions = new Transactions(new AbortedRanges());
        }
        ProducerState state = byProducer.computeIfAbsent(producerId, id -> new ProducerState(epoch));
        ProducerState.Transactional part = state.seen(epoch, nowMillis);
        if (BatchHeader.isControl(headers, at)) {
            part.lastMarkerOffset = offset;
            if (marker != null) {
                part.coordinatorEpoch = marker.coordinatorEpoch();
            }
            if (part.open
                    != null) { // A marker loses its record only after its transaction has lost all of its own (T20).
                transactions.end(part.open, offset, marker != null && !marker.commit());
                part.open = null;
            }
            return;
        }
        if (sequence != BatchHeader.NO_SEQUENCE) { // A coordinator's batches have none (T21).
            state.append(epoch, sequence, BatchHeader.lastOffsetDelta(headers, at) + 1, offset, nowMillis);
        }
        if (part.open == null && BatchHeader.recordCount(headers, at) > 0) { // T17
            part.open = new Transaction(producerId, epoch, offset, nowMillis);
            transactions.begin(part.open);
        }
    }

    /** Forgets the open transactions of a snapshot that compaction has passed, which may have removed their markers (T20). */
    public void forgetOpenTransactions() {
        for (ProducerState state : byProducer.values()) {
            Transaction open = state.openTransaction();
            if (open != null && transactions != null) {
                transactions.forget(open);
                state.transactional().open = null;
            }
        }
    }

    /**
     * Forgets producers that were silent since before {@code seenBeforeMillis}, which is far longer ago than any delivery timeout, except for the
     * {@link #SILENT_KEPT} of them that wrote last (P41) and those with an open transaction (T17).
     */
    public void expire(long seenBeforeMillis) {
        if (byProducer.size() <= SILENT_KEPT) {
            return;
        }
        // Offsets order them alike on every replica; the times at which they were seen do not.
        byProducer.entrySet().stream()
                .filter(entry -> entry.getValue().lastSeenMillis() < seenBeforeMillis)
                .filter(entry -> entry.getValue().openTransaction() == null)
                .sorted(Comparator.comparingLong(entry -> -entry.getValue().lastBaseOffset()))
                .skip(SILENT_KEPT)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(byProducer::remove);
    }

    public List<ProducerView> view() {
        return byProducer.entrySet().stream()
                .map(entry -> view(entry.getKey(), entry.getValue()))
                .toList();
    }

    /** Returns null for an unknown producer. */
    public @Nullable ProducerView view(long producerId) {
        ProducerState state = byProducer.get(producerId);
        return state == null ? null : view(producerId, state);
    }

    private static ProducerView view(long producerId, ProducerState state) {
        int lastSequence = state.count() == 0 ? BatchHeader.NO_SEQUENCE : ProducerState.plus(state.nextSequence(), -1);
        return new ProducerView(
                producerId,
                state.epoch(),
                lastSequence,
                state.lastSeenMillis(),
                state.coordinatorEpoch(),
                state.firstOffset());
    }

    public long[] producerIds() {
        return byProducer.keySet().stream().mapToLong(Long::longValue).toArray();
    }

    public int size() {
        return byProducer.size();
    }

    /** As {@link #encode}, in at most {@code bytesMax}: without those that were silent longest, if it has to be, but with all open transactions (T17). */
    public ByteBuffer encode(int bytesMax) {
        long bytes = HEADER_BYTES + (transactions == null ? 0 : transactions.encodedBytes());
        List<Map.Entry<Long, ProducerState>> newestFirst = new ArrayList<>(byProducer.entrySet());
        newestFirst.sort(Comparator.comparingLong(entry -> entry.getValue().openTransaction() != null
                ? Long.MIN_VALUE
                : -entry.getValue().lastSeenMillis()));
        ProducerStates kept = new ProducerStates();
        kept.transactions = transactions;
        for (Map.Entry<Long, ProducerState> entry : newestFirst) {
            bytes += encodedBytes(entry.getValue());
            if (bytes > bytesMax && entry.getValue().openTransaction() == null) {
                break;
            }
            kept.byProducer.put(entry.getKey(), entry.getValue());
        }
        return kept.encode();
    }

    /** The whole state, to be kept with the end offset up to which it holds. */
    public ByteBuffer encode() {
        int bytes = HEADER_BYTES + (transactions == null ? 0 : transactions.encodedBytes());
        for (ProducerState state : byProducer.values()) {
            bytes += encodedBytes(state);
        }
        ByteBuffer to = ByteBuffer.allocate(bytes)
                .putShort(transactions == null ? VERSION : VERSION_WITH_TRANSACTIONS)
                .putInt(byProducer.size());
        byProducer.forEach((id, state) -> {
            to.putLong(id)
                    .putShort(state.epoch())
                    .putLong(state.lastSeenMillis())
                    .put((byte) state.count());
            for (int i = 0; i < state.count(); i++) {
                to.putInt(state.baseSequence(i)).putInt(state.recordCount(i)).putLong(state.baseOffset(i));
            }
            if (transactions != null) {
                to.putInt(state.coordinatorEpoch()).putLong(state.lastMarkerOffset());
                to.put((byte) (state.count() == 0 && state.knowsSequence() ? 1 : 0));
            }
        });
        if (transactions != null) {
            transactions.encode(to);
        }
        return to.flip();
    }

    private int encodedBytes(ProducerState state) {
        return PRODUCER_BYTES + state.count() * BATCH_BYTES + (transactions == null ? 0 : TRANSACTIONAL_BYTES);
    }

    /** @throws IllegalArgumentException if these are not the bytes of {@link #encode()}: the caller replays the whole log instead */
    public static ProducerStates decode(ByteBuffer from) {
        ByteBuffer in = from.duplicate();
        ProducerStates states = new ProducerStates();
        try {
            short version = in.getShort();
            if (version != VERSION && version != VERSION_WITH_TRANSACTIONS) {
                throw new IllegalArgumentException("the producer snapshot has version " + version + ", not " + VERSION
                        + " or " + VERSION_WITH_TRANSACTIONS);
            }
            int producers = in.getInt();
            for (int i = 0; i < producers; i++) {
                states.decodeProducer(in, version == VERSION_WITH_TRANSACTIONS);
            }
            if (version == VERSION_WITH_TRANSACTIONS) {
                states.decodeTransactions(in);
            }
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException(
                    "the producer snapshot of " + from.remaining() + " bytes is truncated", e);
        }
        if (in.hasRemaining()) {
            throw new IllegalArgumentException("the producer snapshot has " + in.remaining() + " extra bytes");
        }
        return states;
    }

    private void decodeTransactions(ByteBuffer in) {
        transactions = Transactions.decode(in);
        for (Transaction open : transactions.open()) {
            ProducerState state = byProducer.get(open.producerId);
            if (state == null) {
                throw new IllegalArgumentException(
                        "the producer snapshot has a transaction of the unlisted producer " + open.producerId);
            }
            state.transactional().open = open;
        }
    }

    private void decodeProducer(ByteBuffer in, boolean withTransactions) {
        long id = in.getLong();
        short epoch = in.getShort();
        long lastSeenMillis = in.getLong();
        int batches = in.get();
        if (batches < (withTransactions ? 0 : 1) || batches > ProducerState.REMEMBERED) {
            throw new IllegalArgumentException(
                    "the producer snapshot lists producer " + id + " with an invalid count of " + batches + " batches");
        }
        for (int i = 0; i < batches; i++) {
            int baseSequence = in.getInt();
            int recordCount = in.getInt();
            append(id, epoch, baseSequence, recordCount, in.getLong(), lastSeenMillis);
        }
        if (withTransactions) {
            ProducerState.Transactional part = byProducer
                    .computeIfAbsent(id, any -> new ProducerState(epoch))
                    .seen(epoch, lastSeenMillis);
            part.coordinatorEpoch = in.getInt();
            part.lastMarkerOffset = in.getLong();
            part.restarted = in.get() != 0;
        }
    }

    /** Whether both would judge every batch alike (I18). */
    public boolean sameAs(ProducerStates other) {
        if (byProducer.size() != other.byProducer.size()) {
            return false;
        }
        for (Map.Entry<Long, ProducerState> entry : byProducer.entrySet()) {
            ProducerState counterpart = other.byProducer.get(entry.getKey());
            if (counterpart == null || !entry.getValue().sameAs(counterpart)) {
                return false;
            }
        }
        return aborted().sameAs(other.aborted());
    }

    private AbortedRanges aborted() {
        return transactions == null ? new AbortedRanges() : transactions.aborted();
    }

    @Override
    public String toString() {
        return transactions == null ? byProducer.toString() : byProducer + " " + transactions.aborted();
    }

    private static SequenceVerdict unknown(long producerId, int baseSequence) {
        return new SequenceVerdict.Refused(
                RejectReason.UNKNOWN_PRODUCER_ID,
                "producer " + producerId + " is unknown to this partition, so its first sequence must be 0, not "
                        + baseSequence);
    }

    private static SequenceVerdict outOfOrder(long producerId, short epoch, int baseSequence, int expected) {
        return new SequenceVerdict.Refused(
                RejectReason.OUT_OF_ORDER_SEQUENCE_NUMBER,
                "producer " + producerId + " epoch " + epoch + ": the batch has sequence " + baseSequence
                        + ", expected " + expected);
    }
}
