// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import java.util.concurrent.atomic.AtomicLongArray;

/** Counts the events of a node's partitions that explain slow replication. <i>Thread-safe.</i> */
public final class ReplicationCounters {
    /** For whom batches were read from files because the tail cache did not have them. */
    public enum Reader {
        ISR_FOLLOWER,
        OTHER_FOLLOWER,
        CONSUMER
    }

    /** Why a leader proposed to remove a follower from the ISR (P23, P53). */
    public enum Removal {
        LAGGING,
        FLUSH_STALLED,
        REPLICA_UNAVAILABLE,
        SLOW_NODE
    }

    private final AtomicLongArray missedBytes = new AtomicLongArray(Reader.values().length);
    private final AtomicLongArray removals = new AtomicLongArray(Removal.values().length);

    public void missedTail(Reader reader, long bytes) {
        missedBytes.addAndGet(reader.ordinal(), bytes);
    }

    public long missedBytes(Reader reader) {
        return missedBytes.get(reader.ordinal());
    }

    public void removed(Removal reason) {
        removals.incrementAndGet(reason.ordinal());
    }

    public long removals(Removal reason) {
        return removals.get(reason.ordinal());
    }
}
