// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.Header;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Where a partition's records are collected: one short lock, taken once per record. An open batch takes memory as it
 * grows: keys keep one open on every partition, and if each held a whole batch's size, few would fit and all would leave
 * nearly empty. <i>Thread-safe.</i>
 */
final class PartitionBuffer {
    enum Append {
        DONE,
        /** Done, and the sender has to look at this partition. */
        DONE_LOOK,
        /** Not done: a batch has to begin or to grow, and a batch's size has to be reserved first. The sender has to look. */
        NEEDS_ROOM,
        /** Not done: this partition has had its turn, and the record may as well go to another partition. The sender has to look. */
        MOVE,
        /** Not done, and never will be: the record is larger than a batch may be. */
        TOO_LARGE,
        CLOSED
    }

    /** Why a record comes to this partition. */
    enum Choice {
        /** By its key or its number, or there is no other. */
        GIVEN,
        /** Records without a key go here at the moment; another partition would do as well. */
        STICKY,
        /** It has no key, and has just moved here: it moves no further. */
        MOVED
    }

    private static final int FIRST_BYTES = 4096;
    private static final int FIRST_RECORDS = 16;
    /** No more batches than this are in flight for one partition. */
    private static final int BACKLOG_BATCHES = 5;

    final String topic;
    final int partition;

    private final BatchCodec codec;
    private final ProducerBuffer budget;
    private final Set<RecordBatch> incomplete;
    private final ArrayDeque<RecordBatch> full = new ArrayDeque<>(); // guarded by this
    private @Nullable RecordBatch open; // guarded by this
    private boolean hurried; // guarded by this: the open batch shall not linger
    private boolean queued; // guarded by this: the sender will look
    private boolean closed; // guarded by this
    private int expectedBytes = FIRST_BYTES; // guarded by this
    private int expectedRecords = FIRST_RECORDS; // guarded by this
    private int firstBytesLimit = Integer.MAX_VALUE; // guarded by this
    private volatile int unanswered; // written with the lock: sealed batches without an outcome
    private long turnBytes; // guarded by this: sealed since records were last told to move
    private volatile LeaderShares.Share share; // written with the lock
    private long shareBytes; // guarded by this: what this partition has added to the share

    PartitionBuffer(String topic, int partition, BatchCodec codec, ProducerBuffer budget, Set<RecordBatch> incomplete) {
        this.topic = topic;
        this.partition = partition;
        this.codec = codec;
        this.budget = budget;
        this.share = budget.shares.of(0);
        this.incomplete = incomplete;
    }

    /**
     * Adds a record to the open batch, or to a new one.
     *
     * @param waiter its future or callback
     * @param recordBytes what a batch of this record alone takes at most
     * @param batchBytes the limit of a new batch
     * @param reservedBytes 0, or exactly {@code batchBytes}: then there is room, so that nobody waits twice. Taken over
     *     unless the record has to move; what is not needed is given back
     */
    synchronized Append append(
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers,
            Object waiter,
            int recordBytes,
            int batchBytes,
            long reservedBytes,
            Choice choice) {
        if (closed) {
            budget.release(reservedBytes);
            return Append.CLOSED;
        }
        RecordBatch current = open;
        if (current != null && reservedBytes > 0 && current.growthFor(recordBytes) > reservedBytes) {
            seal(current); // It was opened with a higher limit, and the caller must not wait again.
        } else if (current != null) {
            long growth = current.growthFor(recordBytes);
            if (growth > 0 && !reserve(growth, reservedBytes)) {
                hurried = true; // who waits may need just this batch's memory
                return Append.NEEDS_ROOM;
            }
            if (current.tryAppend(timestampMs, key, value, headers, waiter)) {
                grow(current, growth);
                giveBack(reservedBytes, growth);
                return Append.DONE;
            }
            if (reservedBytes == 0) {
                grow(current, growth); // goes back with the rest
            }
            seal(current);
        }
        // Records that come while a batch is under way gather behind it. Spread over idle partitions, each would cost
        // every replica a message and a flush of its own.
        if (choice == Choice.STICKY && (current != null || unanswered == 0 || turnBytes >= batchBytes)) {
            turnBytes = 0;
            return Append.MOVE;
        }
        int wantedBytes = choice == Choice.GIVEN ? Math.min(expectedBytes, firstBytesLimit) : expectedBytes;
        int firstBytes = Math.min(batchBytes, Math.max(wantedBytes, recordBytes));
        // Records without a key fill one batch at a time, which must not be hurried off half way for want of room.
        int takenBytes = choice == Choice.GIVEN ? firstBytes : batchBytes;
        if (!reserve(takenBytes, reservedBytes)) {
            return Append.NEEDS_ROOM;
        }
        giveBack(reservedBytes, takenBytes);
        BatchBuilder builder = new BatchBuilder(codec, batchBytes, firstBytes, budget.arrays);
        RecordBatch next = new RecordBatch(this, builder, batchBytes, takenBytes, expectedRecords, System.nanoTime());
        if (!next.tryAppend(timestampMs, key, value, headers, waiter)) {
            budget.release(takenBytes);
            return Append.TOO_LARGE;
        }
        open = next;
        addToShare(takenBytes);
        incomplete.add(next);
        return Append.DONE_LOOK;
    }

    /**
     * Adds a conditional append as a sealed batch of its own, behind all earlier records.
     *
     * @param batchBytes the limit of the batch. That much has been reserved, and is taken over
     */
    synchronized Append append(ConditionalBatch records, int batchBytes) {
        BatchBuilder builder = new BatchBuilder(codec, batchBytes, batchBytes, budget.arrays);
        RecordBatch batch =
                new RecordBatch(this, builder, batchBytes, batchBytes, records.items.size(), System.nanoTime());
        batch.expectedEndOffset = records.expectedEndOffset;
        for (ConditionalBatch.Item item : records.items) {
            if (closed || !batch.tryAppend(item.timestampMs(), item.key(), item.value(), item.headers(), records)) {
                budget.release(batchBytes);
                return closed ? Append.CLOSED : Append.TOO_LARGE;
            }
        }
        if (open != null) {
            seal(open);
        }
        incomplete.add(batch);
        addToShare(batchBytes);
        seal(batch);
        return Append.DONE_LOOK;
    }

    /**
     * Limits the memory with which a batch begins, so that new batches on all partitions take at most half of it. The rest
     * lets older batches grow, which saves the nodes far more than the copies cost.
     */
    synchronized void shareMemoryWith(int partitionCount) {
        firstBytesLimit =
                (int) Math.min(Integer.MAX_VALUE, Long.highestOneBit(budget.totalBytes() / 2 / partitionCount));
    }

    /** The open batch goes as soon as it can. Returns whether there is any batch for the sender to look at. */
    synchronized boolean hurry() {
        hurried = open != null;
        return hurried || !full.isEmpty();
    }

    /** Whether the sender is not yet about to look; it is afterwards. */
    synchronized boolean enqueue() {
        boolean was = queued;
        queued = true;
        return !was;
    }

    /** Moves full batches into the list; returns what is left open. */
    synchronized OpenBatch look(List<RecordBatch> into) {
        queued = false;
        into.addAll(full);
        full.clear();
        return open == null ? OpenBatch.NONE : new OpenBatch(open.openedNanos, hurried);
    }

    /** Moves everything into the list. */
    synchronized void sealAll(List<RecordBatch> into) {
        if (open != null) {
            seal(open);
        }
        into.addAll(full);
        full.clear();
    }

    /** One of its batches has its outcome. */
    synchronized void answered() {
        unanswered--;
    }

    /** Returns whether a new batch would have to wait for earlier ones. */
    boolean hasBacklog() {
        return unanswered >= BACKLOG_BATCHES;
    }

    /** Takes no more records. */
    synchronized void close() {
        closed = true;
    }

    /** Returns the node id of the leader, or 0 if there is none. */
    int leader() {
        return share.leader;
    }

    synchronized void setLeader(int leader) {
        LeaderShares.Share before = share;
        if (before.leader != leader) {
            share = budget.shares.of(leader);
            share.add(shareBytes);
            before.add(-shareBytes);
        }
    }

    boolean isShareFull() {
        return share.isFull();
    }

    synchronized void addToShare(long bytes) {
        shareBytes += bytes;
        share.add(bytes);
    }

    private void grow(RecordBatch batch, long bytes) {
        if (bytes != 0) {
            batch.reservedBytes += bytes;
            addToShare(bytes);
        }
    }

    private boolean reserve(long bytes, long reservedBytes) {
        return reservedBytes > 0 || (!isShareFull() && budget.tryReserve(bytes));
    }

    private void giveBack(long reservedBytes, long usedBytes) {
        if (reservedBytes > 0) {
            budget.release(reservedBytes - usedBytes);
        }
    }

    private void seal(RecordBatch batch) {
        int size = batch.sizeBytes();
        budget.release(batch.reservedBytes - size);
        grow(batch, size - batch.reservedBytes);
        // The next one will be about as large: growing a buffer costs copies.
        expectedBytes = 2 * Integer.highestOneBit(size - 1);
        expectedRecords = batch.count() + batch.count() / 8 + 1;
        full.add(batch);
        unanswered++;
        turnBytes += size;
        open = null;
        hurried = false;
    }

    /**
     * The batch that still takes records.
     *
     * @param openedNanos {@code Long.MAX_VALUE} if there is none
     */
    record OpenBatch(long openedNanos, boolean hurried) {
        static final OpenBatch NONE = new OpenBatch(Long.MAX_VALUE, false);

        boolean present() {
            return openedNanos != Long.MAX_VALUE;
        }
    }
}
