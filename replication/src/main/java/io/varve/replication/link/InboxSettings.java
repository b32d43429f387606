// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

/**
 * The limits and timeouts of an inbox. <i>Immutable.</i>
 *
 * @param parkNanos how long an Open may wait for the metadata index that it names
 * @param parkedMax how many Opens may wait; further ones are rejected as BUSY
 * @param handshakeTimeoutNanos the time within which a new stream must send its Hello
 * @param pendingHandshakesMax how many streams may be waiting for their Hello
 * @param streamsPerPeerMax how many streams of one kind and link a peer may have, including those of broken links; beyond it, the oldest is closed
 * @param answersMax how many responses one stream may queue in a turn; a stream that exceeds it is closed
 * @param linksMax how many links this node keeps to a peer, and asks a peer to keep to it, at most
 */
public record InboxSettings(
        long parkNanos,
        int parkedMax,
        long handshakeTimeoutNanos,
        int pendingHandshakesMax,
        int streamsPerPeerMax,
        int answersMax,
        int linksMax) {
    public static final InboxSettings DEFAULT =
            new InboxSettings(500_000_000, 4096, 2_000_000_000L, 256, 2, 1 << 16, 1);

    /** Returns these settings with each timeout multiplied by the factor. */
    public InboxSettings scaled(double factor) {
        return new InboxSettings(
                (long) (factor * parkNanos),
                parkedMax,
                (long) (factor * handshakeTimeoutNanos),
                pendingHandshakesMax,
                streamsPerPeerMax,
                answersMax,
                linksMax);
    }

    public InboxSettings withLinksMax(int links) {
        return new InboxSettings(
                parkNanos,
                parkedMax,
                handshakeTimeoutNanos,
                pendingHandshakesMax,
                streamsPerPeerMax,
                answersMax,
                links);
    }
}
