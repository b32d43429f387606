// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

/**
 * The destination of the responses to a message: the inbound stream that carried it. It never blocks. Responses are
 * dropped once the stream has closed, because its sessions have ended (P7). <i>Confined</i> to the loop of the replica
 * that received it.
 *
 * <p>A replica may respond long after the message, for example when its log makes progress, when metadata arrives or
 * when it stops. If the replicas and the inbox run on different loops, the replica receives an implementation that
 * posts its responses to the inbox's loop. Each posted batch is a turn there, and nothing is written until
 * {@link io.varve.replication.link.PeerInbox#endOfTurn} is called.
 */
public interface PeerReplies {
    void reply(ReplicaMessage.ToLeader message);
}
