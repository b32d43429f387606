// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.image.PartitionImage;
import io.varve.replication.Partition;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.tiering.Replicas;
import io.varve.storage.LogId;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The replicas of the running nodes. */
record SimReplicas(World world, List<Integer> nodes, SimRandom random) implements Replicas {
    @Nullable
    RunningNode leaderNode(LogId id) {
        return world.log()
                .committed()
                .partition(id.topicId(), id.partition())
                .filter(PartitionImage::hasLeader)
                .map(partition -> world.running(partition.leader()))
                .orElse(null);
    }

    @Nullable
    RunningNode anyNode() {
        return world.running(random.pick(nodes));
    }

    @Override
    public @Nullable Partition leader(LogId id) {
        RunningNode node = leaderNode(id);
        return node == null ? null : node.partition(id);
    }

    @Override
    public @Nullable Partition any(LogId id) {
        RunningNode node = anyNode();
        return node == null ? null : node.partition(id);
    }

    @Override
    public boolean isOpen(Partition partition) {
        for (int id : nodes) {
            RunningNode node = world.running(id);
            if (node != null && node.partition(partition.id()) == partition) {
                return true;
            }
        }
        return false;
    }

    @Override
    public long leaderNanos(LogId id) {
        return Objects.requireNonNull(leaderNode(id)).loop().nowNanos();
    }
}
