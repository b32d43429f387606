// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import io.varve.replication.protocol.CatchUpPace;
import org.jspecify.annotations.Nullable;

/**
 * For whom the leaders of a node read from the disk: only for so many followers at once, so that a node which returns with
 * thousands of replicas gets one after the other, and not a little of each; and for those that a move adds no faster than it
 * says (P43). Whoever reads asks before.
 *
 * <p>Those in sync never wait, for all wait for them. Those that a move adds have places of their own: they may need hours,
 * and nobody who was in sync waits for them.
 *
 * <p>*Thread-safe*: the replicas of all loops share it.
 */
public final class CatchUps {
    /** Of either kind, on a node. */
    public static final int PLACES = 16;

    /** Whoever does not ask for so long loses its place: its follower does not take what it was sent. */
    private static final long IDLE_NANOS = 1_000_000_000L;

    /** So much of a second may be sent ahead: nobody asks at the very moment. */
    private static final double AHEAD_SECONDS = 0.1;

    private static final double SECOND_NANOS = 1e9;

    private final Place[] returning; // guarded by this, as everything here
    private final Place[] added;
    private long owedBytes; // sent of what has a limit, when that was last
    private long owedNanos;

    /** @param places of either kind */
    public CatchUps(int places) {
        this.returning = places(places);
        this.added = places(places);
    }

    private static Place[] places(int count) {
        Place[] places = new Place[count];
        for (int i = 0; i < count; i++) {
            places[i] = new Place();
        }
        return places;
    }

    private static final class Place {
        @Nullable
        Object holder;

        long askedNanos;
    }

    /**
     * Whether a follower may be read for now; it keeps its place until {@link #leave}, or until it asks no more.
     *
     * @param follower the same object each time
     */
    public synchronized boolean mayRead(Object follower, CatchUpPace pace, long nowNanos) {
        if (pace.kind() == CatchUpPace.Kind.IN_SYNC) {
            return true;
        }
        Place place = place(follower, pace.kind() == CatchUpPace.Kind.ADDED ? added : returning, nowNanos);
        if (place == null) {
            return false;
        }
        place.holder = follower;
        place.askedNanos = nowNanos;
        return pace.bytesPerSecond() == 0
                || owed(pace.bytesPerSecond(), nowNanos) <= AHEAD_SECONDS * pace.bytesPerSecond();
    }

    /** Its own place, or one that is free. */
    private static @Nullable Place place(Object follower, Place[] places, long nowNanos) {
        Place free = null;
        for (Place place : places) {
            if (place.holder == follower) {
                return place;
            }
            if (place.holder == null || nowNanos - place.askedNanos > IDLE_NANOS) {
                free = place;
            }
        }
        return free;
    }

    /** Charges bytes to the limit. A negative count returns what was charged in advance and not sent. */
    public synchronized void sent(int bytes, CatchUpPace pace, long nowNanos) {
        if (pace.bytesPerSecond() > 0) {
            owedBytes = Math.max(0, (long) owed(pace.bytesPerSecond(), nowNanos) + bytes);
            owedNanos = nowNanos;
        }
    }

    /** What is left of it, at this pace. In bytes, so that a higher limit counts at once. */
    private double owed(long bytesPerSecond, long nowNanos) {
        return owedBytes == 0 ? 0 : Math.max(0, owedBytes - (nowNanos - owedNanos) / SECOND_NANOS * bytesPerSecond);
    }

    /** A follower needs nothing from the disk any more. */
    public synchronized void leave(Object follower) {
        leave(follower, returning);
        leave(follower, added);
    }

    private static void leave(Object follower, Place[] places) {
        for (Place place : places) {
            if (place.holder == follower) {
                place.holder = null;
            }
        }
    }
}
