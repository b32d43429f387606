// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.storage.LogId;
import java.util.function.Consumer;

/**
 * The dependencies that a replica passes to each of its leaders. <i>Immutable</i>, but its components are not.
 *
 * @param partition the partition's name, for messages
 * @param events runs the completion of a read as an event of the replica, and does nothing once the replica has stopped
 */
public record LeaderParts(
        String partition,
        LogId id,
        ReplicaLog log,
        ReplicaPort port,
        Peers peers,
        LeaderSettings bounds,
        Consumer<Runnable> events) {

    /** The knowledge about other nodes that survives role changes. */
    public record Peers(Links links, IsrFlapTracker flaps) {}
}
