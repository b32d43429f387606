// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;

/** The effects of a {@link PeerLink}. An implementation only enqueues: it never blocks or calls back into the link. */
public interface PeerLinkPort {
    /**
     * Opens one stream. The result, if one arrives, goes to {@link PeerLink#streamUp} or {@link PeerLink#streamDown}.
     */
    void connect(PeerStream kind, long streamId);

    /**
     * Writes a frame and takes ownership of it. The implementation calls {@link PeerLink#writable} as soon as the
     * transport accepts more.
     */
    void write(PeerStream kind, long streamId, PeerFrame frame);

    /** Closes a stream or abandons the attempt to open it. The link ignores its later events. */
    void disconnect(PeerStream kind, long streamId);

    /** Passes a follower's response to the leader of its partition. */
    void deliver(ReplicaMessage.ToLeader message);

    /** Reports that all streams have completed their handshake, so sessions can be opened. */
    void linkUp();

    /** Reports that all sessions on this link have ended. It is called once for each {@link #linkUp}. */
    void linkDown(String why);

    /** Reports that the other node has shown that it is alive (P23). */
    void linkHeard();
}
