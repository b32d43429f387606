// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory that the tail caches of a node's loops share. A chunk expires when the node has added a whole budget of chunks since, on whichever
 * loops, so one busy partition can use all of it.
 *
 * <p>A loop evicts its expired chunks when it adds one. Idle loops are asked to do so after each eighth of the budget, which is therefore the
 * most by which they can exceed it. <i>Thread-safe.</i>
 */
public final class TailBudget {
    /** A chunk also takes about 300 bytes of heap. Without a minimum charge, transaction markers or single records would exhaust it. */
    private static final int CHARGE_BYTES_MIN = 1024;

    /** A small budget has a lower minimum charge that admits this many chunks, because so few take little heap. */
    private static final int CHUNK_LIMIT_MIN = 4096;

    private static final int SWEEPS_PER_BUDGET = 8;

    private record Member(TailCache cache, Executor loop) {}

    private final long limitBytes;
    private final long chargeBytesMin;
    private final long sweepBytes;
    private final AtomicLong position = new AtomicLong(); // the sum of all charges
    private final List<Member> members = new CopyOnWriteArrayList<>();

    public TailBudget(long limitBytes) {
        if (limitBytes < 0) {
            throw new IllegalArgumentException("the tail cache's size of " + limitBytes + " bytes is negative");
        }
        this.limitBytes = limitBytes;
        this.chargeBytesMin = Math.min(CHARGE_BYTES_MIN, limitBytes / CHUNK_LIMIT_MIN);
        this.sweepBytes = Math.max(1, limitBytes / SWEEPS_PER_BUDGET);
    }

    /** Returns a new cache that is confined to {@code loop}. */
    public TailCache open(Executor loop) {
        TailCache cache = new TailCache(this);
        members.add(new Member(cache, loop));
        return cache;
    }

    long limitBytes() {
        return limitBytes;
    }

    /** Returns the position of a new chunk. */
    long add(TailCache to, long bytes) {
        long charge = Math.max(bytes, chargeBytesMin);
        long before = position.getAndAdd(charge);
        if (before / sweepBytes != (before + charge) / sweepBytes) {
            for (Member member : members) {
                if (member.cache() != to && isExpired(member.cache().oldestPosition())) {
                    member.loop().execute(member.cache()::evictExpired);
                }
            }
        }
        return before;
    }

    boolean isExpired(long chunkPosition) {
        return position.get() - chunkPosition > limitBytes;
    }
}
