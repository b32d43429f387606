// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.record.TransactionMarker;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The state that the records of one shard produce. An operation returns a {@link Step} and leaves the state alone: only records change it, so that every
 * node that loads the log reaches the same state. A snapshot is identified by the offset of the first record that it does not include.
 *
 * <p>Each load gets a new instance. All methods are called on the coordinator's loop and must not block.
 */
public interface StateMachine {
    /**
     * Applies a record from the log. Records arrive in offset order, before {@link #begin}. The buffers are valid only during the call. An exception makes
     * the shard unavailable on this node until its next leadership change.
     */
    void load(long offset, @Nullable ByteBuffer key, @Nullable ByteBuffer value);

    /** Like {@link #load}, for a record of a transaction. Its marker follows later, or is not in the log yet (T21). */
    default void loadTransactional(
            long offset, long producerId, short producerEpoch, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        throw new IllegalStateException("the record at offset " + offset + " is transactional");
    }

    /** Like {@link #load}, for a marker. Compaction may have removed the records of its transaction. */
    default void loadMarker(long offset, TransactionMarker marker) {}

    /** Called once when the log is loaded, before the first operation. The machine may set timers from now on. */
    void begin(TopicsView topics);

    /** Applies an entry of one of this machine's steps. The entry is not committed yet. An exception makes the runtime reload the shard. */
    void replay(long offset, Entry entry);

    /** Keeps the current state for reads and rollbacks. It may be called more than once with the same offset. */
    void snapshot(long offset);

    /** Restores the state of this snapshot. The snapshot is kept, and later ones are dropped. */
    void revertTo(long offset);

    /** Drops the snapshots before this offset. */
    void forgetBefore(long offset);

    /** Called after {@link #begin} when topics were created, deleted or grown. To write records in response, the machine sets a timer, which is retried. */
    void topicsChanged(TopicsChange change);

    /** Estimates the heap that the state takes, in constant time. The runtime charges it to {@link CoordinatorMemory}, also during the load. */
    default long heapBytes() {
        return 0;
    }

    /** The last call to this instance, which may come before {@link #begin}. The runtime cancels its timers. */
    void end();
}
