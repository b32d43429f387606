// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;

/**
 * Charges the fetch sessions of a node to the heap for stored state. A consumer also works without a session, so sessions give way to other
 * state: they take at most an eighth of the pool, and half of what the rest leaves free. <i>Thread-safe.</i>
 */
public final class FetchSessionMemory {
    /** Keeps the partitions of all sessions below {@link DataLimits#readersMax}. */
    private static final long BYTES_MAX = 256L << 20;

    private static final String HOLDER = "fetch sessions";

    /** The refusals and evictions are counted since the node started. */
    public record Usage(int sessions, long usedBytes, long limitBytes, long refusals, long evictions) {}

    private StateMemory pool = StateMemory.unbounded();
    private StateMemory.Account account = pool.open(StateShare.PARTITIONS, HOLDER);
    private int sessions;
    private long refusals;
    private long evictions;

    /** Sets the node's pool. Call it before the first session opens. */
    public synchronized void chargeTo(StateMemory memory) {
        pool = memory;
        account = memory.open(StateShare.PARTITIONS, HOLDER);
    }

    /** Charges a new session, or returns false if it does not fit. */
    public synchronized boolean open(long bytes) {
        if (!resize(bytes)) {
            refusals++;
            return false;
        }
        sessions++;
        return true;
    }

    /** Changes a session's charge, or returns false if the sessions would exceed their limit. The caller must then evict its session. */
    public synchronized boolean resize(long growthBytes) {
        boolean fits = account.heldBytes() + growthBytes <= limitBytes();
        if (fits) {
            account.add(growthBytes);
        }
        return fits;
    }

    /** Releases the whole charge of a session. */
    public synchronized void close(long bytes, boolean isEvicted) {
        account.add(-bytes);
        sessions--;
        evictions += isEvicted ? 1 : 0;
    }

    public synchronized Usage usage() {
        return new Usage(sessions, account.heldBytes(), limitBytes(), refusals, evictions);
    }

    private long limitBytes() {
        long freeBytes = Math.max(0, account.heldBytes() + pool.freeBytes(StateShare.PARTITIONS));
        return Math.min(Math.min(BYTES_MAX, pool.limitBytes() / 8), freeBytes / 2);
    }
}
