// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.memory.StateMemory;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.replication.OpenTransactions;
import io.varve.replication.RejectReason;
import io.varve.replication.producer.ProducerTable.Rank;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The producer state of one partition, which detects duplicates and gaps and tracks transactions (T17). It is a function of the log (P41,
 * I18): a {@link #replay} of all batches, or of a snapshot and the batches after it, gives the same state as the original appends.
 *
 * <p>{@link ProducerCodec} has the format of the snapshot.
 *
 * <p><i>Confined to the partition loop</i> (while it is rebuilt: to the rebuilding thread), except that {@link ProducerMemory} evicts
 * entries from any thread (P57). The entries are therefore guarded by this object. The transactions are not, because eviction never touches
 * them.
 */
public final class ProducerStates {
    /** The number of idle producers that never expire. Several clients cannot recover when their producer has expired. */
    static final int IDLE_KEPT = 16;

    /** {@link #view()} lists no more, so that describing a partition cannot exhaust the heap. */
    static final int VIEWED_MAX = 50_000;

    private final ProducerTable byProducer = new ProducerTable();
    private @Nullable Transactions transactions;
    private volatile long highestEvictedId = -1; // volatile: written under the lock, read by listeners
    private long committedOffset;

    private @Nullable ProducerMemory memory;
    private String topic = "";
    private boolean isCopy;
    private StateMemory.@Nullable Account account; // It is opened with the first entry.
    private long transactionBytes;

    /** Checks the epoch and the sequence of a batch before it is appended, without changing any state. */
    public synchronized SequenceVerdict check(long producerId, short epoch, int baseSequence, int recordCount) {
        if (producerId == BatchHeader.NO_PRODUCER_ID) {
            return SequenceVerdict.NEXT;
        }
        ProducerState state = byProducer.get(producerId);
        if (PublisherIds.contains(producerId)) {
            return checkPublisher(state, epoch, baseSequence, recordCount);
        }
        if (state == null) {
            // With any other sequence, an earlier batch of this producer may be lost or still in flight (P40).
            return baseSequence == 0 ? SequenceVerdict.NEXT : unknown(producerId, baseSequence);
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
            // The entry has no batch to compare with, so the producer counts as unknown (P40).
            return baseSequence == 0 ? SequenceVerdict.NEXT : unknown(producerId, baseSequence);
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

    /** P70: the epoch numbers a publisher's requests, and the base sequence is a checksum of the records. */
    private static SequenceVerdict checkPublisher(
            @Nullable ProducerState state, short epoch, int checksum, int recordCount) {
        if (state == null || epoch > state.epoch()) {
            return SequenceVerdict.NEXT;
        }
        int known = epoch == state.epoch() ? state.indexOf(checksum, recordCount) : -1;
        if (known < 0) {
            return new SequenceVerdict.Refused(
                    RejectReason.INVALID_PRODUCER_EPOCH,
                    epoch == state.epoch()
                            ? "the token was already used for other records"
                            : "the token is older than that of a request which is already stored");
        }
        long original = state.baseOffset(known);
        return new SequenceVerdict.Duplicate(original, original + recordCount);
    }

    /** Returns whether the log has state that forbids a batch of this epoch to begin at an arbitrary sequence (P40). */
    public synchronized boolean knows(long producerId, short epoch) {
        ProducerState state = byProducer.get(producerId);
        return state != null && (state.knowsSequence() || state.epoch() != epoch);
    }

    /** Returns null if the log has never had a transaction. */
    public @Nullable Transactions transactions() {
        return transactions;
    }

    /** Returns the producer's transaction that has records but no marker, or null. */
    public synchronized @Nullable Transaction openTransaction(long producerId) {
        ProducerState state = transactions == null ? null : byProducer.get(producerId);
        return state == null ? null : state.openTransaction();
    }

    /** Returns the transactions that have records but no marker, by first offset. */
    public List<OpenTransactions.Open> openTransactions() {
        return transactions == null ? List.of() : transactions.undecided(Transaction.NO_MARKER);
    }

    /** Returns the coordinator epoch of the producer's last marker, or -1. */
    public synchronized int coordinatorEpoch(long producerId) {
        ProducerState state = byProducer.get(producerId);
        return state == null ? -1 : state.coordinatorEpoch();
    }

    /** Records a batch that has been assigned its offset. */
    public synchronized void append(
            long producerId, short epoch, int baseSequence, int recordCount, long baseOffset, long nowMillis) {
        if (producerId == BatchHeader.NO_PRODUCER_ID) {
            return;
        }
        ProducerState state = byProducer.beginWrite(producerId, epoch);
        state.append(epoch, baseSequence, recordCount, baseOffset, nowMillis);
        byProducer.endWrite(state);
    }

    /**
     * Applies the stored batch whose header begins at {@code at}. Batches must come in offset order. A compacted batch keeps its
     * lastOffsetDelta, which therefore gives its number of sequences. A control batch must be complete.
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

    private synchronized void replayTransactional(ByteBuffer headers, int at, long nowMillis) {
        long producerId = BatchHeader.producerId(headers, at);
        short epoch = BatchHeader.producerEpoch(headers, at);
        long offset = BatchHeader.baseOffset(headers, at);
        int sequence = BatchHeader.baseSequence(headers, at);
        TransactionMarker marker = TransactionMarker.decode(headers, at);
        if (transactions == null) {
            transactions = new Transactions(new AbortedRanges());
        }
        ProducerState state = byProducer.beginWrite(producerId, epoch);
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
            endTransactionalWrite(state);
            return;
        }
        if (sequence != BatchHeader.NO_SEQUENCE) { // A coordinator's batches have none (T21).
            state.append(epoch, sequence, BatchHeader.lastOffsetDelta(headers, at) + 1, offset, nowMillis);
        }
        // The first transactional batch opens the transaction, unless compaction has emptied it (T17).
        if (part.open == null && BatchHeader.recordCount(headers, at) > 0) {
            part.open = new Transaction(producerId, epoch, offset, nowMillis);
            transactions.begin(part.open);
        }
        endTransactionalWrite(state);
    }

    /** X7: no batch or marker of a copied producer is ever checked, so it needs an entry only while its transaction is open. */
    private void endTransactionalWrite(ProducerState state) {
        byProducer.endWrite(state);
        if (BatchCopy.isCopiedProducer(state.producerId) && state.openTransaction() == null) {
            byProducer.remove(state);
        }
    }

    /** Forgets the open transactions of a snapshot that compaction has passed, which may have removed their markers (T20). */
    public synchronized void forgetOpenTransactions() {
        if (transactions != null) {
            for (Transaction open : transactions.open()) {
                transactions.forget(open);
                ProducerState state = byProducer.beginWrite(open.producerId, open.producerEpoch);
                state.transactional().open = null;
                endTransactionalWrite(state);
            }
        }
    }

    /**
     * Expires the producers that have been idle since before {@code seenBeforeMillis}, which is far longer ago than any delivery timeout.
     * It keeps the {@link #IDLE_KEPT} of them that wrote last (P41), and those with an open transaction (T17).
     */
    public synchronized void expire(long seenBeforeMillis) {
        if (byProducer.size() <= IDLE_KEPT) {
            return;
        }
        // Offsets order them alike on every replica; the times at which they were seen do not.
        byProducer
                .all()
                .filter(state -> state.lastSeenMillis() < seenBeforeMillis && state.openTransaction() == null)
                .sorted(Comparator.comparingLong(state -> -state.lastBaseOffset()))
                .skip(IDLE_KEPT)
                .toList()
                .forEach(byProducer::remove);
    }

    /** Returns the producers by id. If there are more than {@link #VIEWED_MAX}, those that wrote least recently are omitted. */
    public synchronized List<ProducerView> view() {
        int[] excess = {byProducer.size() - VIEWED_MAX};
        return byProducer
                .withoutOldest(state -> excess[0]-- > 0)
                .map(ProducerState::view)
                .sorted(Comparator.comparingLong(ProducerView::producerId))
                .toList();
    }

    /** Returns null for an unknown producer. */
    public synchronized @Nullable ProducerView view(long producerId) {
        ProducerState state = byProducer.get(producerId);
        return state == null ? null : state.view();
    }

    public synchronized long[] producerIds() {
        return byProducer.all().mapToLong(state -> state.producerId).toArray();
    }

    public synchronized int size() {
        return byProducer.size();
    }

    /** Whether a snapshot would have no content. */
    public synchronized boolean isEmpty() {
        return byProducer.size() == 0 && highestEvictedId < 0 && transactions == null;
    }

    // ---- memory (P57)

    /**
     * Charges this state until {@link #release}, and lets it be evicted.
     *
     * @param copy whether it is a temporary copy, which evicts only its own entries
     */
    public synchronized void chargeTo(ProducerMemory to, String topicName, boolean copy) {
        memory = to;
        topic = topicName;
        isCopy = copy;
        charge();
    }

    /** Returns the memory for key tables on the node that this state is charged to. */
    public synchronized KeyTableMemory keyTables() {
        return memory == null ? new KeyTableMemory(StateMemory.unbounded()) : memory.keyTables;
    }

    /** Ends the charge. The state stays readable. */
    public synchronized void release() {
        if (memory != null && account != null) {
            memory.leave(this);
            if (isCopy) {
                memory.copyChanged(-account.heldBytes());
            }
            account.close();
        }
        memory = null;
        account = null;
    }

    /** Updates the charge after a series of changes, and makes room if it has grown. */
    public void settle(long highWatermark, long nowMillis) {
        ProducerMemory grown;
        synchronized (this) {
            committedOffset = highWatermark;
            transactionBytes = transactions == null ? 0 : transactions.chargedBytes();
            grown = charge() > 0 ? memory : null;
            if (grown != null && isCopy) {
                boolean hasEvicted = true;
                while (hasEvicted && grown.isTooLargeForCopy(byProducer.chargedBytes())) {
                    hasEvicted = evictOldest() > 0;
                }
                return;
            }
        }
        if (grown != null) {
            grown.makeRoom(nowMillis);
        }
    }

    /**
     * Returns why a leader cannot take a batch of this producer for lack of memory, or null. Only a new producer of a client is refused.
     *
     * @param client identifies the application that sent the batch
     */
    public @Nullable String refusal(long producerId, int client, long nowMillis) {
        if (producerId == BatchHeader.NO_PRODUCER_ID || InternalProducers.contains(producerId)) {
            return null;
        }
        ProducerMemory asked;
        synchronized (this) {
            asked = byProducer.get(producerId) == null ? memory : null;
        }
        return asked == null ? null : asked.refusal(client, nowMillis);
    }

    /** Returns the highest id of an evicted producer, or -1. An unknown producer with a higher id was not evicted. Any thread. */
    public long highestEvictedId() {
        return highestEvictedId;
    }

    /** Returns when the entry that {@link #evictIdle} would take was last seen. */
    synchronized long keyByAge(Rank rank, long seenBeforeMillis) {
        ProducerState state = idle(rank, seenBeforeMillis);
        return state == null ? ProducerMemory.NO_CANDIDATE : state.lastSeenMillis();
    }

    /** Returns the bytes freed. */
    synchronized long evictIdle(Rank rank, long seenBeforeMillis) {
        return evict(idle(rank, seenBeforeMillis));
    }

    private @Nullable ProducerState idle(Rank rank, long seenBeforeMillis) {
        ProducerState state = byProducer.oldest(rank);
        return state != null && state.lastSeenMillis() < seenBeforeMillis && state.lastBaseOffset() < committedOffset
                ? state
                : null;
    }

    /** Orders the largest state first. */
    synchronized long keyBySize() {
        return byProducer.oldest() == null ? ProducerMemory.NO_CANDIDATE : -byProducer.chargedBytes();
    }

    /** Evicts an entry of any age, and returns the bytes freed. */
    synchronized long evictOldest() {
        return evict(byProducer.oldest());
    }

    private long evict(@Nullable ProducerState state) {
        if (state == null) {
            return 0;
        }
        highestEvictedId = state.highestEvictedId(highestEvictedId);
        byProducer.remove(state);
        charge();
        return state.chargedBytes();
    }

    /** Corrects the times from a clock that was far ahead. Such an entry would keep all entries behind it from being evicted. */
    synchronized void correctTimesAfter(long limitMillis, long nowMillis) {
        for (Rank rank : Rank.values()) {
            ProducerState oldest = byProducer.oldest(rank);
            if (oldest != null && oldest.lastSeenMillis() > limitMillis) {
                byProducer.all().forEach(state -> state.seenNoLaterThan(nowMillis));
            }
        }
    }

    /** Returns by how much the charge has grown. */
    private long charge() {
        long bytes = byProducer.chargedBytes() + transactionBytes;
        long growth = bytes - (account == null ? 0 : account.heldBytes());
        if (memory == null || growth == 0) {
            return 0;
        }
        if (account == null) {
            account = memory.join(this, topic, isCopy);
        }
        if (isCopy) {
            memory.copyChanged(growth);
        }
        account.add(growth);
        return growth;
    }

    // ---- snapshots

    /**
     * As {@link #encode}, but omits the least recently active producers to fit into {@code bytesMax}. Open transactions are always kept
     * (T17).
     */
    public synchronized ByteBuffer encode(int bytesMax) {
        return ProducerCodec.encode(byProducer, transactions, highestEvictedId, bytesMax);
    }

    /** Drops the ended transactions, and encodes the rest for a log that begins at {@code endOffset} (O5). */
    public ByteBuffer encodeForReset(long endOffset, int bytesMax) {
        if (transactions != null) {
            transactions.committedUpTo(endOffset);
            transactions.aborted().dropBelow(endOffset);
        }
        return encode(bytesMax);
    }

    /** Encodes the whole state. The caller stores it with the end offset to which it applies. */
    public ByteBuffer encode() {
        return encode(Integer.MAX_VALUE);
    }

    /**
     * Decodes a snapshot.
     *
     * @throws IllegalArgumentException if the bytes are not from {@link #encode()}; the caller then replays the whole log
     */
    public static ProducerStates decode(ByteBuffer from) {
        ProducerStates states = new ProducerStates();
        states.decode(from, 0, 0);
        return states;
    }

    /** As {@link #decode(ByteBuffer)}, into this empty state. If it is charged, entries are evicted while it loads. */
    public void decode(ByteBuffer from, long highWatermark, long nowMillis) {
        ProducerCodec.decode(from, this, () -> settle(highWatermark, nowMillis));
    }

    void load(Transactions loaded) {
        transactions = loaded;
    }

    /** Loads the entry whose epoch is at the buffer's position. */
    synchronized void load(long producerId, ByteBuffer in, @Nullable Transaction open) {
        ProducerState state = byProducer.beginWrite(producerId, in.getShort());
        state.decode(in, transactions != null);
        if (open != null) {
            state.transactional().open = open;
        }
        byProducer.endWrite(state);
        if (producerId == BatchHeader.NO_PRODUCER_ID) {
            highestEvictedId = Math.max(highestEvictedId, state.lastBaseOffset());
            byProducer.remove(state);
        }
    }

    /** Returns whether both states would decide every batch alike (I18). No entry may be evicted meanwhile. */
    public boolean sameAs(ProducerStates other) {
        return size() == other.size() && sameAs(other, id -> false);
    }

    /** As {@link #sameAs(ProducerStates)}, but without the producers that {@code other} may have evicted (P57). */
    public boolean sameAs(ProducerStates other, LongPredicate mayBeEvicted) {
        boolean sameEntries = byProducer.all().allMatch(state -> {
            ProducerState counterpart = other.byProducer.get(state.producerId);
            return (counterpart != null && state.sameAs(counterpart)) || mayBeEvicted.test(state.producerId);
        });
        return sameEntries
                && other.byProducer.all().allMatch(state -> byProducer.get(state.producerId) != null)
                && aborted().sameAs(other.aborted());
    }

    private AbortedRanges aborted() {
        return transactions == null ? new AbortedRanges() : transactions.aborted();
    }

    @Override
    public synchronized String toString() {
        return byProducer.all().toList() + (transactions == null ? "" : " " + transactions.aborted());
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
