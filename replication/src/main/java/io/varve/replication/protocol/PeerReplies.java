// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

/**
 * The destination of the responses to a message: the inbound stream that carried it. It never blocks. Responses are
 * dropped once the stream has closed, because its sessions have ended (P7). <i>Confined</i> to the loop of the inbox.
 *
 * <p>A replica may respond long after the message, for example when its log makes progress, when metadata arrives or
 * when it stops. A node's replicas run on other loops than its inboxes, so they respond through
 * {@link io.varve.replication.PeerPort#answer}.
 */
public interface PeerReplies {
    void reply(ReplicaMessage.ToLeader message);
}
