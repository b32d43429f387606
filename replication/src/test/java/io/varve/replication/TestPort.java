// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.port.NodePush;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.port.ReplicaStatus;
import io.varve.replication.protocol.ReplicaMessage;

/** A port that numbers sessions and ignores the replica's notifications. A subclass carries its messages and proposals. */
public abstract class TestPort implements ReplicaPort {
    public final long brokerEpoch;
    /** The metadata index that the node has applied. */
    public long applied;

    private final NodePush push = new NodePush();
    private long sessions;

    protected TestPort(long brokerEpoch) {
        this.brokerEpoch = brokerEpoch;
    }

    /** Gives back the chunks of a message that is never delivered. */
    public static void drop(ReplicaMessage message) {
        if (message instanceof ReplicaMessage.Append append) {
            append.release();
        }
    }

    @Override
    public long brokerEpoch() {
        return brokerEpoch;
    }

    @Override
    public long metadataIndex() {
        return applied;
    }

    @Override
    public NodePush push() {
        return push;
    }

    @Override
    public long nextSession() {
        return ++sessions;
    }

    @Override
    public void metadataWanted(int leaderEpoch) {}

    @Override
    public void highWatermarkMoved(long highWatermark) {}

    @Override
    public void roleChanged(ReplicaStatus now) {}
}
