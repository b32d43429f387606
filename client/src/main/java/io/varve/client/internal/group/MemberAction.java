// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.group;

import io.varve.proto.v1.HeartbeatRequest;

/** An effect that a {@link MemberCore} requests. Actions must be performed in order. <i>Immutable.</i> */
public sealed interface MemberAction {
    /**
     * Opens a session, whose events go to {@link MemberCore#answered} and {@link MemberCore#ended}.
     *
     * @param node 0 for any node
     * @param first the heartbeat to send at once
     */
    record Open(int session, int node, HeartbeatRequest first) implements MemberAction {}

    /** Sends a heartbeat in the open session. */
    record Send(int session, HeartbeatRequest heartbeat) implements MemberAction {}

    /**
     * Cancels a session.
     *
     * @param silent whether the node is unresponsive, so that other nodes should be tried first for a while
     */
    record Close(int session, boolean silent) implements MemberAction {}

    /** Leaves the group through any node. The core does not wait for the response. */
    record Leave(HeartbeatRequest heartbeat) implements MemberAction {}
}
