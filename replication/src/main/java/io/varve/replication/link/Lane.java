// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.protocol.ReplicaMessage;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/** One partition's queued messages and unacknowledged appends on one stream. <i>Confined</i> to its {@link LaneQueue}. */
final class Lane {
    /** The scheduling state of a lane. */
    enum State {
        /** No message is queued. */
        IDLE,
        /** The first message has no payload, so it needs neither a turn nor credit. */
        IMMEDIATE,
        /** The lane takes part in the round robin. */
        ROUND,
        /** The lane is suspended until a response returns credit. */
        NO_CREDIT
    }

    /** An append that was handed to the transport. */
    private record InFlight(long session, long endOffset, long bytes) {}

    private final ArrayDeque<ReplicaMessage.ToFollower> queue = new ArrayDeque<>();
    private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>();
    private long inFlightBytes;
    State state = State.IDLE;
    boolean inTurn;
    long deficitBytes;

    void add(ReplicaMessage.ToFollower message) {
        queue.addLast(message);
    }

    ReplicaMessage.@Nullable ToFollower head() {
        return queue.peekFirst();
    }

    ReplicaMessage.ToFollower remove() {
        return queue.removeFirst();
    }

    Iterator<ReplicaMessage.ToFollower> queued() {
        return queue.iterator();
    }

    boolean isEmpty() {
        return queue.isEmpty() && inFlight.isEmpty();
    }

    long inFlightBytes() {
        return inFlightBytes;
    }

    int inFlightCount() {
        return inFlight.size();
    }

    void sent(ReplicaMessage.Append append, long bytes) {
        long endOffset = append.chunks().get(append.chunks().size() - 1).endOffset();
        inFlight.addLast(new InFlight(append.session(), endOffset, bytes));
        inFlightBytes += bytes;
    }

    /** Frees the appends of older sessions, which are invalid and need no response (P7). Returns their bytes. */
    long freeSessionsBelow(long session) {
        long before = inFlightBytes;
        while (!inFlight.isEmpty() && inFlight.getFirst().session() < session) {
            inFlightBytes -= inFlight.removeFirst().bytes();
        }
        return before - inFlightBytes;
    }

    /** Frees the appends of this session that end at or below {@code endOffset}. Returns their bytes. */
    long freeUpTo(long session, long endOffset) {
        long before = inFlightBytes;
        while (!inFlight.isEmpty()
                && inFlight.getFirst().session() == session
                && inFlight.getFirst().endOffset() <= endOffset) {
            inFlightBytes -= inFlight.removeFirst().bytes();
        }
        return before - inFlightBytes;
    }
}
