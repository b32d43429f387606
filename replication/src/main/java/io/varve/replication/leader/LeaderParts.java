// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.storage.LogId;
import java.util.function.Consumer;

/**
 * What a replica keeps for whenever it leads. *Immutable*, but for what it carries.
 *
 * @param partition its name in messages
 * @param events runs what a read brings as an event of the replica; does nothing once that has stopped
 * @param damaged hears that the leader's own copy of what a follower lacks is damaged (P34): it may neither lead nor serve any more, if another one can
 */
public record LeaderParts(
        String partition,
        LogId id,
        ReplicaLog log,
        ReplicaPort port,
        Peers peers,
        LeaderSettings bounds,
        Consumer<Runnable> events,
        Consumer<String> damaged) {

    /** What outlives every role. */
    public record Peers(Links links, IsrFlapTracker relapses) {}
}
