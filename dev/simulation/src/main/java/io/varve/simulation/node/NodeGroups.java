// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.group.GroupCoordinator;
import io.varve.loop.Loop;
import io.varve.metadata.image.MetadataImage;
import io.varve.replication.Partition;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The groups of a simulated process: a node's own classes, on a loop in virtual time, seen by the checks. */
final class NodeGroups {
    private final NodeServices node;
    private final GroupCoordinator coordinator;
    private final InternalTopic topic;
    private final Map<Integer, Integer> epochs = new HashMap<>(); // in which the groups lead, or led last
    private @Nullable Loop loop; // of the groups

    /** @param image the newest that the process has heard of */
    NodeGroups(NodeServices node, Supplier<MetadataImage> image, Loop.Factory loops) {
        this.node = node;
        this.coordinator = new GroupCoordinator(
                TightLimits.GROUPS,
                (name, endOfTurn, onFailure) -> loop = loops.open(name, endOfTurn, onFailure),
                (doing, cause) -> node.events().groups().threw(node.nodeId(), doing, cause));
        this.topic = new InternalTopic(
                coordinator.runtime(), node.nodeId(), image, partition -> new ToldGroupLog(node, partition));
    }

    NodeServices node() {
        return node;
    }

    InternalTopic topic() {
        return topic;
    }

    GroupCoordinator coordinator() {
        return coordinator;
    }

    /** The epoch of the coordinator of this partition, when it answers. */
    int epoch(int partition) {
        return epochs.getOrDefault(partition, 0);
    }

    void onLeading(Partition partition, int epoch) {
        topic.onLeading(partition, epoch);
        if (partition.name().startsWith(GroupCoordinator.TOPIC)) {
            Objects.requireNonNull(loop).post(() -> epochs.put(partition.id().partition(), epoch));
        }
    }

    void onLeadingEnded(Partition partition, int epoch) {
        topic.onLeadingEnded(partition, epoch);
    }

    void imageChanged() {
        topic.imageChanged();
    }
}
