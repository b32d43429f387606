// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.ReplicaMessage;

/**
 * The effects of a {@link PeerInbox}. An implementation only enqueues: it never blocks or calls back into the inbox.
 */
public interface InboxPort {
    /** Runs an event on the inbox's loop. Any thread may call it. */
    void post(Runnable event);

    /**
     * Passes a message to its replica, which takes ownership of its chunks and responds to {@code replies}.
     *
     * @return false if this node has no such replica; the caller then still owns the message
     */
    boolean deliver(int fromNode, ReplicaMessage.ToFollower message, PeerReplies replies, long nowNanos);

    /** Returns the metadata index that every replica on this node has applied. */
    long appliedMetadataIndex();

    /** Signals that another node acts on a metadata index that has not arrived here yet (P2). */
    void metadataWanted(long index);

    /** Writes a frame to an inbound stream. */
    void write(long inboundId, PeerFrame frame);

    /** Closes the stream after the frames already written. Calling {@link PeerInbox#closed} afterwards is optional. */
    void close(long inboundId, String why);
}
