// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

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

    private final long[] missedBytes = new long[Reader.values().length]; // guarded by this
    private final long[] removals = new long[Removal.values().length]; // guarded by this

    public synchronized void missedTail(Reader reader, long bytes) {
        missedBytes[reader.ordinal()] += bytes;
    }

    public synchronized long missedBytes(Reader reader) {
        return missedBytes[reader.ordinal()];
    }

    public synchronized void removed(Removal reason) {
        removals[reason.ordinal()]++;
    }

    public synchronized long removals(Removal reason) {
        return removals[reason.ordinal()];
    }
}
