// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.image.ReplicaId;
import io.varve.simulation.check.WorldEvents;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.IdealLog;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.SimRandom;
import java.util.List;
import java.util.UUID;
import java.util.function.ToLongFunction;

/**
 * What all nodes of a simulated cluster share.
 *
 * @param logSizes returns the bytes of a partition on its leader
 */
public record NodeWorld(
        Scheduler scheduler,
        Network network,
        IdealLog log,
        SimRandom random,
        WorldEvents events,
        Cluster cluster,
        FaultPlan plan,
        ToLongFunction<ReplicaId> logSizes) {
    /** Who is there. */
    public record Cluster(UUID id, List<Integer> nodes, List<Integer> voters) {}

    public UUID clusterId() {
        return cluster.id();
    }

    public List<Integer> voters() {
        return cluster.voters();
    }
}
