// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.protocol.PeerStream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the leader's state for one follower, for diagnostics. <i>Immutable.</i>
 *
 * @param session the current session number, or 0 before the first session
 * @param match the follower's acknowledged offsets in this leader epoch
 * @param catchUp its recent progress, or null unless it is on the catch-up stream or throttled
 * @param lastCaughtUpNanos on the monotonic clock of the events
 */
public record FollowerView(
        int node,
        long session,
        State state,
        PeerStream stream,
        Match match,
        @Nullable CatchUp catchUp,
        long inFlightBytes,
        long lastCaughtUpNanos) {
    /** The offsets up to which the follower's log is known to match the leader's; 0 while that is unknown. */
    public record Match(long writtenEndOffset, long flushedEndOffset) {}

    /**
     * A follower's recent progress while it catches up.
     *
     * @param bytes the bytes that it has acknowledged since {@code sinceNanos}
     * @param sinceNanos on the monotonic clock of the events
     * @param lagThen the number of records that it lacked at that time
     */
    public record CatchUp(long bytes, long sinceNanos, long lagThen) {}

    /** The state of the session. */
    public enum State {
        /** There is no session, or its Open has no response yet. */
        PROBE,
        /** The truncation is being prepared, or has not been acknowledged yet. */
        TRUNCATING,
        /** The follower's log is a prefix of the leader's. Appends are sent, and acknowledgements count. */
        STREAM
    }
}
