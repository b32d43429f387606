// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.InvariantException;
import io.varve.replication.port.NodePush;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.port.ReplicaStatus;
import io.varve.replication.port.Resignation;
import io.varve.replication.protocol.InSyncProposal;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;

/** The world of a leader without followers: there is nobody to talk to but those that append. */
class SolePort implements ReplicaPort {
    private final NodePush push = new NodePush();

    @Override
    public long brokerEpoch() {
        throw new UnsupportedOperationException("brokerEpoch");
    }

    @Override
    public long metadataIndex() {
        throw new UnsupportedOperationException("metadataIndex");
    }

    @Override
    public long nextSession() {
        throw new UnsupportedOperationException("nextSession");
    }

    @Override
    public NodePush push() {
        return push;
    }

    @Override
    public void send(int node, PeerStream stream, ReplicaMessage.ToFollower message) {
        throw new UnsupportedOperationException("send");
    }

    @Override
    public void propose(InSyncProposal proposal) {
        throw new UnsupportedOperationException("propose");
    }

    @Override
    public void metadataWanted(int leaderEpoch) {
        throw new UnsupportedOperationException("metadataWanted");
    }

    @Override
    public void highWatermarkMoved(long highWatermark) {}

    @Override
    public void resign(Resignation resignation) {
        throw new UnsupportedOperationException("resign");
    }

    @Override
    public void failed(InvariantException cause) {
        throw new UnsupportedOperationException("failed");
    }

    @Override
    public void roleChanged(ReplicaStatus now) {
        throw new UnsupportedOperationException("roleChanged");
    }
}
