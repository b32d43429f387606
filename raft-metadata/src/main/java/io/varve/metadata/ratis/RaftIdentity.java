// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.util.UUID;

/** Identifies a voter by cluster, node and disk. <i>Immutable.</i> */
public record RaftIdentity(UUID clusterId, int nodeId, UUID directoryId) {

    /** Returns the name that this node has as an initial voter. */
    public String peerName() {
        return new VoterId(nodeId, directoryId).peerName();
    }
}
