// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * What one core asks of its node. No method blocks or calls the core before it returns. A request is answered exactly once, in bounded time, with one
 * of the events that it names; the core repeats failed requests after a delay. A closed core ignores events and releases their batches.
 */
public interface QueuePort {
    /**
     * Resolves the start offset, opens the state at the coordinator and loads all its pages (Q2, Q20). Answered by {@link QueueCore#onOpened} or
     * {@link QueueCore#onOpenFailed}.
     */
    void open();

    /**
     * Stores the head and these pages atomically; an empty page is deleted (Q3). Answered by {@link QueueCore#onWritten} or {@link
     * QueueCore#onWriteFailed}.
     */
    void write(QueueHead head, SortedMap<Long, QueuePage> pages);

    /**
     * Replaces the head reader with one that has no credit. It promptly reports {@link QueueCore#onHead}, without batches, and then whatever its credit
     * allows, in order. It ends with {@link QueueCore#onHeadTruncated}, also if the offset is beyond the log end; with {@link QueueCore#onHeadBelowStart};
     * or with {@link QueueCore#onHeadFailed}.
     *
     * @param reader the number that the reader's events must carry
     */
    void openHead(int reader, long offset, int lastReadEpoch);

    /** Lets the head reader deliver this many more bytes. While its credit is above 0 it delivers at least one batch. */
    void addHeadCredit(long bytes);

    void closeHead();

    /**
     * Reads once from an offset, without waiting for new records. Answered by {@link QueueCore#onRead}, with no batches if the offset is below the log
     * start offset, or by {@link QueueCore#onReadFailed}. Several reads may be in flight, and their answers may come in any order.
     */
    void read(long offset, int maxBytes);

    /** Returns the partition's log start offset. */
    long logStartOffset();

    /** Returns whether other readers of the node need the memory that the core's batches occupy. */
    boolean isMemoryShort();

    /**
     * Chooses a partition and a producer id for the longest prefix of these records that fits into one batch of the topic; at least one record.
     * Answered by {@link QueueCore#onCopyPlanned} or {@link QueueCore#onCopyFailed}.
     *
     * @param previous this core's last batch, whose partition and producer id the plan continues if the topic is still the same
     */
    void planCopy(String topic, List<DeadRecord> records, @Nullable DeadLetterBatch previous);

    /**
     * Appends one dead letter for each record as one idempotent batch (Q11, Q12). Answered by {@link QueueCore#onCopied}, also for a duplicate, or by
     * {@link QueueCore#onCopyFailed}.
     */
    void copy(DeadLetterBatch batch, List<DeadRecord> records);

    /** Called once by the core's owner, when the core has closed the head reader and cancelled its reservations. */
    void closed();
}
