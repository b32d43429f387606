// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

/**
 * The priority and the rate limit with which a follower catches up. <i>Immutable.</i>
 *
 * @param bytesPerSecond the limit, which all throttled followers of this node's leaders share; 0 for no limit
 */
public record CatchUpPace(Kind kind, long bytesPerSecond) {
    public static final CatchUpPace IN_SYNC = new CatchUpPace(Kind.IN_SYNC, 0);
    public static final CatchUpPace RETURNING = new CatchUpPace(Kind.RETURNING, 0);

    /** The follower's relation to the ISR. */
    public enum Kind {
        /** It is in the ISR, so commits wait for it. */
        IN_SYNC,
        /** It is outside the ISR, and no reassignment adds it. */
        RETURNING,
        /** A reassignment adds it, and it has not joined the ISR yet (P43). */
        ADDED
    }
}
