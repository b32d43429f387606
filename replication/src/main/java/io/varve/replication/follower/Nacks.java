// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.follower;

import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.protocol.FollowerPosition;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.LogId;

/** Creates a follower's Nack messages. <i>Confined to the partition loop.</i> */
final class Nacks {
    private final LogId id;
    private final ReplicaLog log;
    private final ReplicaPort port;

    Nacks(LogId id, ReplicaLog log, ReplicaPort port) {
        this.id = id;
        this.log = log;
        this.port = port;
    }

    /** Returns a Nack that reports the log's position. */
    ReplicaMessage.Nack withLogPosition(
            int knownEpoch, int epochOfMessage, long session, NackCode code, String detail) {
        FollowerPosition here = new FollowerPosition(
                knownEpoch, log.stagedEndOffset(), EpochView.of(log).lastEpoch());
        return new ReplicaMessage.Nack(id, epochOfMessage, session, port.brokerEpoch(), code, here, detail);
    }

    /** Returns a Nack without reading the log, which may be what has failed. */
    ReplicaMessage.Nack withoutLogPosition(
            int knownEpoch, int epochOfSession, long session, NackCode code, String detail) {
        FollowerPosition here = FollowerPosition.withoutLog(knownEpoch);
        return new ReplicaMessage.Nack(id, epochOfSession, session, port.brokerEpoch(), code, here, detail);
    }
}
