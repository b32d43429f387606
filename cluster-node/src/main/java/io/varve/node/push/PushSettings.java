// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.varve.node.config.MemoryPlan;
import io.varve.replication.link.InboxSettings;
import io.varve.replication.link.LinkSettings;
import io.varve.replication.protocol.PeerStream;
import io.varve.transport.ChannelSettings;
import java.util.concurrent.TimeUnit;

/**
 * The intervals and limits of push replication. <i>Immutable.</i>
 *
 * @param maxPayloadBytes the maximum size of the batches in one frame
 * @param tickMillis how often the links and the inboxes check their timers
 * @param framesAhead how many received frames of one stream may wait to be processed
 * @param channels the settings of the connections
 */
public record PushSettings(
        LinkSettings link,
        InboxSettings inbox,
        int maxPayloadBytes,
        int tickMillis,
        int framesAhead,
        ChannelSettings channels) {

    /** The room for a frame's messages, in addition to its batches. */
    private static final int HEAD_BYTES = 2 << 20;

    private static final int LINKS_MAX = 16;

    /**
     * @param maxBatchBytes the largest batch that any topic of the cluster takes
     * @param userAgent program and version
     */
    public static PushSettings forBatchesUpTo(int maxBatchBytes, String userAgent) {
        int frameBytes = LinkSettings.DEFAULT.limits().frameBytes();
        LinkSettings.Limits limits =
                LinkSettings.DEFAULT.limits().withStreamInFlightBytes(MemoryPlan.CURRENT.streamInFlightBytes());
        return new PushSettings(
                new LinkSettings(LinkSettings.Times.DEFAULT, limits),
                InboxSettings.DEFAULT,
                Math.max(maxBatchBytes, frameBytes),
                50,
                4,
                ChannelSettings.forMessagesUpTo(HEAD_BYTES, userAgent));
    }

    /** Returns these settings with each timeout multiplied by the factor. */
    public PushSettings scaled(double factor) {
        return new PushSettings(
                new LinkSettings(link.times().scaled(factor), link.limits()),
                inbox.scaled(factor),
                maxPayloadBytes,
                tickMillis,
                framesAhead,
                channels);
    }

    /**
     * Returns these settings with a link for every two partition loops, if the memory allows several.
     *
     * @param peerPortConnections the peer port's limit, of which the links of all peers may take half, with their abandoned streams
     */
    public PushSettings forLoops(int partitionLoops, MemoryPlan memory, int peerPortConnections) {
        int connectionsPerLink = PeerStream.values().length * inbox.streamsPerPeerMax();
        int wanted = Math.min(partitionLoops / 2, peerPortConnections / 2 / (2 * connectionsPerLink));
        int links = memory.hasRoomForSeveralLinks() ? Math.clamp(wanted, 1, LINKS_MAX) : 1;
        return withLinksMax(Integer.highestOneBit(links));
    }

    public PushSettings withLinksMax(int links) {
        return new PushSettings(link, inbox.withLinksMax(links), maxPayloadBytes, tickMillis, framesAhead, channels);
    }

    /** The links to many peers already fill the threads, so each gets fewer. A power of two rarely changes as a cluster grows. */
    int linksPerPeer(int peers) {
        return Integer.highestOneBit(Math.max(1, 2 * inbox.linksMax() / Math.max(2, peers)));
    }

    /** Returns the HTTP/2 window of an inbound stream. It is renewed when half is used, and must not bind before the sender's own limit does. */
    int inboundWindowBytes() {
        return Math.toIntExact(2 * link.limits().streamInFlightBytes());
    }

    /** Returns the largest message that the peer listener must accept. */
    public static int maxMessageBytes(int maxBatchBytes) {
        return Math.max(maxBatchBytes, LinkSettings.DEFAULT.limits().frameBytes()) + HEAD_BYTES;
    }

    long tickNanos() {
        return TimeUnit.MILLISECONDS.toNanos(tickMillis);
    }
}
