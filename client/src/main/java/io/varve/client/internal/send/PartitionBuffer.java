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
 * Accumulates a partition's records, with one short lock per record. An open batch reserves memory as it grows: keyed records keep a batch open
 * on every partition, and if each reserved its full size, few would fit and all would be sent nearly empty. <i>Thread-safe.</i>
 */
final class PartitionBuffer {
    enum Append {
        DONE,
        /** The record was appended, and the sender must be notified. */
        DONE_LOOK,
        /** The record was not appended. The caller must notify the sender, reserve a batch's size, and retry. */
        NEEDS_ROOM,
        /** The record was not appended. The caller must notify the sender, and choose another sticky partition. */
        MOVE,
        /** The record exceeds the maximum batch size. */
        TOO_LARGE,
        CLOSED
    }

    /** How a record's partition was chosen. */
    enum Choice {
        /** The application chose it. */
        NAMED,
        /** The key chose it, or the topic has only one partition. */
        GIVEN,
        /** It is the current partition for keyless records, and the record may move to another. */
        STICKY,
        /** The keyless record has already moved, and the buffer does not ask it to move again. */
        MOVED;

        boolean isFixed() {
            return this == NAMED || this == GIVEN;
        }
    }

    private static final int FIRST_BYTES = 4096;
    private static final int FIRST_RECORDS = 16;
    /** No more batches than this are in flight for one partition. */
    private static final int BACKLOG_BATCHES = 5;

    final String topic;
    final int partition;
    final BatchCodec codec;

    private final ProducerBuffer budget;
    private final Set<RecordBatch> incomplete;
    private final ArrayDeque<RecordBatch> full = new ArrayDeque<>(); // guarded by this
    private @Nullable RecordBatch open; // guarded by this
    private boolean hurried; // guarded by this: the open batch must not linger
    private boolean queued; // guarded by this: the sender has been notified
    private boolean closed; // guarded by this
    private boolean used; // guarded by this: a batch was sealed since the last closeIfIdle
    private int expectedBytes = FIRST_BYTES; // guarded by this
    private int expectedRecords = FIRST_RECORDS; // guarded by this
    private int firstBytesLimit = Integer.MAX_VALUE; // guarded by this
    private volatile int unanswered; // written with the lock: sealed batches without an outcome
    private long turnBytes; // guarded by this: sealed since the last MOVE
    private volatile LeaderShares.Share share; // written with the lock
    private long shareBytes; // guarded by this: what this partition has added to the share

    /** The shortest time that the leader has recently needed to store a batch. */
    volatile long roundTripNanos; // written by the sender thread

    /** Whether the producer has dropped this buffer. It is confined to the sender thread. */
    boolean forgotten;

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
     * @param recordBytes the maximum size of a batch with only this record
     * @param batchBytes the limit of a new batch
     * @param reservedBytes 0, or exactly {@code batchBytes}, which ensures that the caller does not wait again. Unless the result is MOVE, the
     *     buffer takes over the reservation and releases the unused part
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
                hurried = true; // The caller may be waiting for this very batch's memory.
                return Append.NEEDS_ROOM;
            }
            if (current.tryAppend(timestampMs, key, value, headers, waiter, choice == Choice.NAMED)) {
                grow(current, growth);
                giveBack(reservedBytes, growth);
                return Append.DONE;
            }
            if (reservedBytes == 0) {
                grow(current, growth); // Sealing releases the unused part.
            }
            seal(current);
        }
        // Records that arrive while a batch is in flight accumulate behind it. If they were spread over idle
        // partitions, each would cost every replica a message and a flush.
        if (choice == Choice.STICKY && (current != null || unanswered == 0 || turnBytes >= batchBytes)) {
            turnBytes = 0;
            return Append.MOVE;
        }
        int wantedBytes = choice.isFixed() ? Math.min(expectedBytes, firstBytesLimit) : expectedBytes;
        int firstBytes = Math.min(batchBytes, Math.max(wantedBytes, recordBytes));
        // Keyless records fill one batch at a time. It reserves its full size, so that it is not sent half empty.
        int takenBytes = choice.isFixed() ? firstBytes : batchBytes;
        if (!reserve(takenBytes, reservedBytes)) {
            return Append.NEEDS_ROOM;
        }
        giveBack(reservedBytes, takenBytes);
        BatchBuilder builder = new BatchBuilder(codec, batchBytes, firstBytes, budget.arrays);
        RecordBatch next = new RecordBatch(this, builder, batchBytes, takenBytes, expectedRecords, System.nanoTime());
        if (!next.tryAppend(timestampMs, key, value, headers, waiter, choice == Choice.NAMED)) {
            budget.release(takenBytes);
            return Append.TOO_LARGE;
        }
        open = next;
        addToShare(takenBytes);
        incomplete.add(next);
        return Append.DONE_LOOK;
    }

    /**
     * Returns the uncompressed limit of a batch for a record that may exceed the topic's limit. If it fits after compression, that
     * is its exact size, so that no other record joins it.
     */
    int limitFor(
            int topicBytes, int recordBytes, byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
        if (codec == BatchCodec.NONE) {
            return topicBytes;
        }
        BatchBuilder trial = new BatchBuilder(codec, recordBytes, recordBytes);
        trial.tryAppend(0, key, value, headers, ClientHeaders.ACCESS);
        int exactBytes = trial.estimatedSizeBytes();
        return trial.build().remaining() <= topicBytes ? Math.max(exactBytes, topicBytes) : topicBytes;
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
        batch.conditional = records;
        for (ConditionalBatch.Item item : records.items) {
            if (closed
                    || !batch.tryAppend(item.timestampMs(), item.key(), item.value(), item.headers(), records, false)) {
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

    /** Ends the open batch's linger time, and returns whether there is any batch for the sender. */
    synchronized boolean hurry() {
        hurried = open != null;
        return hurried || !full.isEmpty();
    }

    /** Marks the buffer as queued for the sender, and returns false if it already was. */
    synchronized boolean enqueue() {
        boolean was = queued;
        queued = true;
        return !was;
    }

    /** Moves the full batches into the list, and returns the state of the open batch. */
    synchronized OpenBatch look(List<RecordBatch> into) {
        queued = false;
        into.addAll(full);
        full.clear();
        return open == null ? OpenBatch.NONE : new OpenBatch(open.openedNanos, hurried);
    }

    /** Seals the open batch, and moves all batches into the list. */
    synchronized void sealAll(List<RecordBatch> into) {
        if (open != null) {
            seal(open);
        }
        into.addAll(full);
        full.clear();
    }

    /** Notes that a sealed batch has its outcome. */
    synchronized void answered() {
        unanswered--;
    }

    /** Returns whether a new batch would have to wait for earlier ones. */
    boolean hasBacklog() {
        return unanswered >= BACKLOG_BATCHES;
    }

    /** Refuses further records. */
    synchronized void close() {
        closed = true;
    }

    /** Gives up a sealed batch whose records have moved to other batches. */
    void discard(RecordBatch batch) {
        batch.releaseBytes();
        addToShare(-batch.reservedBytes);
        budget.release(batch.reservedBytes);
        incomplete.remove(batch);
        batch.settled.complete(null);
        batch.done.complete(null);
    }

    /** Closes the buffer if it has had no batch since the previous call, and returns whether it did. */
    synchronized boolean closeIfIdle() {
        closed = !used && open == null && unanswered == 0;
        used = false;
        return closed;
    }

    /** Undoes {@link #closeIfIdle}. */
    synchronized void reopen() {
        closed = false;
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
        // The next batch starts at about this size, because growing an array costs copies.
        expectedBytes = 2 * Integer.highestOneBit(size - 1);
        expectedRecords = batch.count() + batch.count() / 8 + 1;
        full.add(batch);
        used = true;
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
