// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import java.util.LinkedHashSet;
import java.util.Set;

/** The state of the stream to one node. <i>Confined to the core's thread.</i> */
final class NodeLink {
    enum State {
        DOWN,
        CONNECTING,
        READY,
        /** The stream is open, but not writable at the moment. */
        BUSY,
        /** The stream has been cancelled, and its end has not been reported yet. */
        RESETTING
    }

    /** With fewer unanswered batches, a batch that is not full is sent without waiting for a round. */
    static final int LOADED_BATCHES = 16;

    /** From this round trip on, a batch that is not full waits only for a part of the round trip of its predecessor. */
    private static final long DISTANT_NANOS = 10_000_000;

    private static final int BATCHES_PER_ROUND_TRIP = 4;

    /** The estimate of the round trip falls at once, and rises by at most 5 ms per second. */
    private static final int RISE_DIVISOR = 200;

    final int node;
    final Rounds rounds = new Rounds();

    // These sets say which partitions to examine, in order of arrival. An entry may be out of date.

    /** Partitions whose open batch waits for its linger time. None is due before {@link #lingerEndNanos}. */
    final Set<PartitionQueue> lingering = new LinkedHashSet<>();

    /** Partitions whose open batch waits for a round. */
    final Set<PartitionQueue> gathering = new LinkedHashSet<>();

    /** Partitions that wait for the stream to take more. */
    final Set<PartitionQueue> blocked = new LinkedHashSet<>();

    long lingerEndNanos = PartitionQueue.NEVER;
    int unanswered;
    State state = State.DOWN;
    int failures;
    long retryAtNanos;

    /** When the node's throttle time ends. */
    long throttledUntilNanos;

    /** When the node last lost the leadership of a partition. */
    long replacedNanos;

    /** The shortest time that the node has recently needed to store a batch, or 0 before the first. */
    long roundTripNanos;

    private long storedNanos;

    void stored(long sentNanos, long now) {
        long limitNanos = roundTripNanos == 0 ? Long.MAX_VALUE : roundTripNanos + (now - storedNanos) / RISE_DIVISOR;
        roundTripNanos = Math.max(1, Math.min(now - sentNanos, limitNanos));
        storedNanos = now;
    }

    /** Returns when an open batch may follow one that is sent now and is still in flight, or {@link PartitionQueue#NEVER}. */
    long overlapNanos(long now) {
        return roundTripNanos < DISTANT_NANOS || isLoaded()
                ? PartitionQueue.NEVER
                : now + roundTripNanos / BATCHES_PER_ROUND_TRIP;
    }

    /** Resets the backoff. */
    void retryNow(long now) {
        failures = 0;
        retryAtNanos = Math.min(retryAtNanos, now);
    }

    /** Returns when the link's backoff or throttle time ends, or {@link PartitionQueue#NEVER}. */
    long usableAtNanos(long now) {
        if (state == State.DOWN) {
            return retryAtNanos;
        }
        return throttledUntilNanos > now ? throttledUntilNanos : PartitionQueue.NEVER;
    }

    /** The unanswered attempts on this stream, oldest first, including abandoned ones. */
    private final Set<SendAttempt> pending = new LinkedHashSet<>();

    NodeLink(int node) {
        this.node = node;
    }

    boolean isWritable(long now) {
        return state == State.READY && now >= throttledUntilNanos;
    }

    boolean isLoaded() {
        return unanswered >= LOADED_BATCHES;
    }

    /** Returns when the next round is due, which may be in the past. */
    long nextRoundNanos() {
        if (gathering.isEmpty() || state != State.READY) {
            return PartitionQueue.NEVER;
        }
        return isLoaded() ? Math.max(throttledUntilNanos, rounds.nextNanos()) : throttledUntilNanos;
    }

    void addPending(SendAttempt flight) {
        pending.add(flight);
    }

    /** Drops an attempt as soon as it ends, because it refers to its batch's bytes and callbacks. */
    void removePending(SendAttempt flight) {
        pending.remove(flight);
    }

    /** Returns whether an unanswered attempt is for a partition that the node still leads. */
    boolean hasAttemptAsLeader() {
        return pending.stream().anyMatch(flight -> flight.queue.leader == node);
    }

    void clearPending() {
        pending.clear();
    }

    /** Returns when the oldest unanswered attempt was sent, or {@link PartitionQueue#NEVER} if there is none. */
    long silentSinceNanos() {
        return pending.isEmpty() ? PartitionQueue.NEVER : pending.iterator().next().sentNanos;
    }
}
