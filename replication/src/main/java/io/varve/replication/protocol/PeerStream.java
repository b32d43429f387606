// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

/**
 * The streams of a link, which the leader's node opens to the follower's node. A session uses either {@link #DATA} or {@link #CATCH_UP},
 * and its responses return on the same stream.
 */
public enum PeerStream {
    /** Carries the appends for ISR members and for other followers that the tail cache can serve. */
    DATA,
    /** Carries the appends for followers outside the ISR that need reads from disk, so that these do not delay the data stream. */
    CATCH_UP,
    /** Carries high watermarks and heartbeats, which must not queue behind bulk data. */
    CONTROL
}
