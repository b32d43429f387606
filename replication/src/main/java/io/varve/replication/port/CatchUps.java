// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import io.varve.replication.protocol.CatchUpPace;
import org.jspecify.annotations.Nullable;

/**
 * Limits the disk reads of a node's leaders for followers that are catching up. A leader asks before each read. Only a fixed number of
 * followers have a slot at a time, so that a node that returns with thousands of replicas completes some of them early instead of advancing
 * all of them slowly. Replicas that a reassignment adds are also throttled (P43).
 *
 * <p>ISR members need no slot, because commits wait for them. Added replicas have separate slots, because they may take hours and must not
 * delay the replicas that return to the ISR.
 *
 * <p><i>Thread-safe</i>: the replicas of all loops share it.
 */
public final class CatchUps {
    /** The number of slots that a node has for returning replicas, and again for added replicas. */
    public static final int PLACES = 16;

    /** A follower that does not ask for this long is not accepting data, and loses its slot. */
    private static final long IDLE_NANOS = 1_000_000_000L;

    /** The burst that the throttle allows, because leaders do not ask at the exact moment when it permits a read. */
    private static final double BURST_SECONDS = 0.1;

    private static final double SECOND_NANOS = 1e9;

    private final Slot[] returning; // guarded by this, like all state
    private final Slot[] added;
    private long debtBytes; // charged bytes that the rate had not covered at the last charge
    private long debtNanos;

    /** @param slots the number of slots for returning replicas, and again for added replicas */
    public CatchUps(int slots) {
        this.returning = newSlots(slots);
        this.added = newSlots(slots);
    }

    private static Slot[] newSlots(int count) {
        Slot[] slots = new Slot[count];
        for (int i = 0; i < count; i++) {
            slots[i] = new Slot();
        }
        return slots;
    }

    private static final class Slot {
        @Nullable
        Object holder;

        long lastRequestNanos;
    }

    /**
     * Returns whether the leader may read for this follower now. The follower keeps its slot until {@link #leave}, or until it stops
     * asking.
     *
     * @param follower identifies the follower, and must be the same object in every call
     */
    public synchronized boolean mayRead(Object follower, CatchUpPace pace, long nowNanos) {
        if (pace.kind() == CatchUpPace.Kind.IN_SYNC) {
            return true;
        }
        Slot slot = findSlot(follower, pace.kind() == CatchUpPace.Kind.ADDED ? added : returning, nowNanos);
        if (slot == null) {
            return false;
        }
        slot.holder = follower;
        slot.lastRequestNanos = nowNanos;
        return pace.bytesPerSecond() == 0
                || remainingDebt(pace.bytesPerSecond(), nowNanos) <= BURST_SECONDS * pace.bytesPerSecond();
    }

    /** Returns the follower's own slot, or else a free one, or null. */
    private static @Nullable Slot findSlot(Object follower, Slot[] slots, long nowNanos) {
        Slot free = null;
        for (Slot slot : slots) {
            if (slot.holder == follower) {
                return slot;
            }
            if (slot.holder == null || nowNanos - slot.lastRequestNanos > IDLE_NANOS) {
                free = slot;
            }
        }
        return free;
    }

    /** Charges bytes to the limit. A negative count returns what was charged in advance and not sent. */
    public synchronized void sent(int bytes, CatchUpPace pace, long nowNanos) {
        if (pace.bytesPerSecond() > 0) {
            debtBytes = Math.max(0, (long) remainingDebt(pace.bytesPerSecond(), nowNanos) + bytes);
            debtNanos = nowNanos;
        }
    }

    /** Returns the charged bytes that this rate has not covered yet. The debt is kept in bytes, so that a higher limit applies at once. */
    private double remainingDebt(long bytesPerSecond, long nowNanos) {
        return debtBytes == 0 ? 0 : Math.max(0, debtBytes - (nowNanos - debtNanos) / SECOND_NANOS * bytesPerSecond);
    }

    /** Frees the slot of a follower that needs no more reads from disk. */
    public synchronized void leave(Object follower) {
        leave(follower, returning);
        leave(follower, added);
    }

    private static void leave(Object follower, Slot[] slots) {
        for (Slot slot : slots) {
            if (slot.holder == follower) {
                slot.holder = null;
            }
        }
    }
}
