// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.queue.core.Ack;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueueBatch;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueSettings;
import io.varve.queue.core.Receipt;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;

/** What the nodes and the workers of a run tell the checks about queues. No event reports what a core believes about a record. */
public interface QueueEvents {
    /**
     * A time on one node.
     *
     * @param latestWallMillis the highest value that the process has read from its wall clock, which may jump back
     */
    record Moment(long virtualNanos, long steadyMillis, long wallMillis, long latestWallMillis) {}

    /** A batch that the simulator has read for a core. */
    interface Identified extends QueueBatch {
        BatchSeen seen();
    }

    /** Records on their way to a worker, with the batches that hold them. */
    record Handout(QueuePartition partition, List<BatchSeen> batches, List<Grant.Range> ranges, Receipt receipt) {
        public static Handout of(QueuePartition partition, Grant grant) {
            List<BatchSeen> batches = grant.batches().stream()
                    .map(batch -> ((Identified) batch).seen())
                    .toList();
            return new Handout(partition, batches, grant.ranges(), grant.receipt());
        }

        /** Returns the id of the batch with this offset. */
        public long batchId(long offset) {
            return batches.stream()
                    .filter(batch -> batch.baseOffset() <= offset && offset < batch.endOffset())
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("no batch has offset " + offset + " of " + this))
                    .batchId();
        }
    }

    // ---- the scenario

    /** The run has this queue. Without one, the checks ignore all batches. */
    void declare(String queue, QueueSettings settings);

    /** Workers take records from this partition until the run ends (L11). */
    void expectsProgress(String queue, String topic, int partition);

    /** Tells the checks how to read a node's wall clock. */
    void wallClocks(IntToLongFunction millisByNode);

    /** Counts an event for the statistics. */
    void count(String what, long times);

    // ---- logs

    void staged(long batchId, ByteBuffer batch, boolean isState);

    /** A leader is about to send this batch, with a dead letter for each offset. */
    void copying(long batchId, QueuePartition partition, List<Long> offsets);

    /** A leader has read a batch from which compaction had removed this record. */
    void compacted(LogId id, long offset);

    /** A core is told that the log starts at this offset. */
    void startSeen(LogId id, long offset);

    /** A trim, a size limit or a link may delete the records below this offset, even if they are unfinished. */
    void mayDelete(LogId id, long offset);

    /** A leader begins a pass of retention. Its previous pass has found the records below this offset expired. */
    void retaining(LogId id, long expiredOffset);

    /** Whether a compaction of {@code __queue_state} up to {@code cleanEndOffset} removes this record. */
    boolean isObsolete(LogId shard, long offset, ByteBuffer key, boolean isTombstone, long cleanEndOffset);

    // ---- leaders

    /** A node has read its wall clock. */
    void wallRead(long millis);

    void acquired(Handout handout, int lockMillis, Moment now);

    /** @param session compared by identity */
    void delivered(Object session, Handout handout);

    /** An acknowledgement has reached a leader. Returns what to run if the leader confirms it. */
    Runnable acknowledging(Object session, QueuePartition partition, Ack ack, Supplier<Moment> clock);

    /** A worker's connection has ended. */
    void disconnected(Object session);

    // ---- workers

    /** A worker has decided about a record that it was given. */
    void decided(QueuePartition partition, long offset, long batchId, Ack.Action action);
}
