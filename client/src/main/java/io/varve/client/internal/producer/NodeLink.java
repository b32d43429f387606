// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Set;

/** What the core knows of its stream to a node. <i>Confined to the core's thread.</i> */
final class NodeLink {
    enum State {
        DOWN,
        CONNECTING,
        READY,
        /** Up, and full for the moment. */
        BUSY,
        /** Being broken off; its end is on the way. */
        RESETTING
    }

    /** With fewer unanswered batches, a batch that is not full is sent without waiting for a round. */
    static final int LOADED_BATCHES = 16;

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

    /** The node asked for a pause until then. */
    long holdUntilNanos;

    /** When the node last lost the leadership of a partition. */
    long replacedNanos;

    /** Pauses of earlier failures count no longer. */
    void retryNow(long now) {
        failures = 0;
        retryAtNanos = Math.min(retryAtNanos, now);
    }

    /** When the link may be used again, if that is only a matter of time. */
    long nextChanceNanos(long now) {
        if (state == State.DOWN) {
            return retryAtNanos;
        }
        return holdUntilNanos > now ? holdUntilNanos : PartitionQueue.NEVER;
    }

    /** Attempts that it owes an end for, oldest first; ended ones stay until they are first. Whether they still count is another matter. */
    private final ArrayDeque<SendAttempt> owed = new ArrayDeque<>();

    NodeLink(int node) {
        this.node = node;
    }

    boolean isWritable(long now) {
        return state == State.READY && now >= holdUntilNanos;
    }

    boolean isLoaded() {
        return unanswered >= LOADED_BATCHES;
    }

    /** Returns when the next round is due, which may be in the past. */
    long nextRoundNanos() {
        if (gathering.isEmpty() || state != State.READY) {
            return PartitionQueue.NEVER;
        }
        return isLoaded() ? Math.max(holdUntilNanos, rounds.nextNanos()) : holdUntilNanos;
    }

    void owes(SendAttempt flight) {
        owed.add(flight);
    }

    /** Returns whether an unanswered attempt is for a partition that the node still leads. */
    boolean hasAttemptAsLeader() {
        return owed.stream().anyMatch(flight -> !flight.ended && flight.queue.leader == node);
    }

    /** Nothing more comes from the stream. */
    void owesNothing() {
        owed.clear();
    }

    /** When the oldest attempt that has no end yet was sent; {@link PartitionQueue#NEVER} if there is none. */
    long silentSinceNanos() {
        SendAttempt oldest = owed.peek();
        while (oldest != null && oldest.ended) {
            owed.remove();
            oldest = owed.peek();
        }
        return oldest == null ? PartitionQueue.NEVER : oldest.sentNanos;
    }
}
