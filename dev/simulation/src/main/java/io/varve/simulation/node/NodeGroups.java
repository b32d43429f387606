// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.coordinator.CoordinatorLoops;
import io.varve.group.GroupCoordinator;
import io.varve.loop.Loop;
import io.varve.metadata.image.MetadataImage;
import io.varve.replication.Partition;
import io.varve.replication.RetentionHold;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The group coordinator of a simulated process, on a loop in virtual time. It passes the node's events on to the coordinators of transactions, queues and MQTT, and to the mirror links, if it has them. It also holds the node's tiered storage. */
final class NodeGroups {
    private final NodeServices node;
    private final GroupCoordinator coordinator;
    private final InternalTopic topic;
    private final Map<Integer, Integer> epochs = new HashMap<>(); // in which the groups lead, or led last
    private @Nullable Loop loop; // of the groups
    private final List<InternalTopic> topics = new ArrayList<>();
    private @Nullable NodeTransactions transactions;
    private @Nullable NodeQueues queues;
    private @Nullable SimMqtt devices;
    private @Nullable NodeLinks links;
    private @Nullable NodeTiering tiering;

    /** @param image the newest that the process has heard of */
    NodeGroups(NodeServices node, Supplier<MetadataImage> image, Loop.Factory loops) {
        this.node = node;
        this.coordinator = new GroupCoordinator(
                TightLimits.GROUPS,
                (name, endOfTurn, onFailure) -> loop = loops.open(name, endOfTurn, onFailure),
                (doing, cause) -> node.events().groups().threw(node.nodeId(), doing, cause));
        this.topic = new InternalTopic(
                coordinator.runtime(), node.nodeId(), image, partition -> new ToldGroupLog(node, partition));
        topics.add(topic);
    }

    /** Gives node 2 a loop for each shard of a coordinator, like a large machine. */
    static Loop.Factory divided(Loop.Factory loops, int nodeId) {
        return loops.withParallelism(nodeId == 2 ? CoordinatorLoops.LOOPS_MAX : 1);
    }

    NodeServices node() {
        return node;
    }

    /** Only runs with transactions have their coordinator, because its loop would shift the random choices of the others. */
    void attach(NodeTransactions attached) {
        transactions = attached;
        topics.add(attached.topic());
    }

    void attach(NodeQueues attached) {
        queues = attached;
        topics.add(attached.topic());
    }

    void attach(SimMqtt attached) {
        devices = attached;
        topics.add(attached.mqtt.topic());
    }

    void attach(NodeLinks attached) {
        links = attached;
    }

    @Nullable
    NodeLinks links() {
        return links;
    }

    void attach(NodeTiering attached) {
        tiering = attached;
    }

    @Nullable
    NodeTiering tiering() {
        return tiering;
    }

    SimMqtt mqtt() {
        return Objects.requireNonNull(devices);
    }

    NodeTransactions transactions() {
        return Objects.requireNonNull(transactions);
    }

    NodeQueues queues() {
        return Objects.requireNonNull(queues);
    }

    /** Runs a pass of retention, with the offsets that queues hold. */
    void retain(Consumer<ToLongFunction<LogId>> pass) {
        if (queues == null) {
            pass.accept(id -> RetentionHold.NONE);
        } else {
            queues.retain(pass);
        }
    }

    void isolated(boolean now) {
        coordinator.runtime().onIsolated(now);
        if (transactions != null) {
            transactions.isolated(now);
        }
        if (queues != null) {
            queues.isolated(now);
        }
        if (devices != null) {
            devices.mqtt.cores().runtime().onIsolated(now);
        }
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
        topics.forEach(one -> one.onLeading(partition, epoch));
        if (partition.name().startsWith(GroupCoordinator.TOPIC)) {
            Objects.requireNonNull(loop).post(() -> epochs.put(partition.id().partition(), epoch));
        }
    }

    void onLeadingEnded(Partition partition, int epoch) {
        topics.forEach(one -> one.onLeadingEnded(partition, epoch));
    }

    void imageChanged() {
        topics.forEach(InternalTopic::imageChanged);
        if (queues != null) {
            queues.imageChanged();
        }
        if (devices != null) {
            devices.mqtt.imageChanged();
        }
        if (links != null) {
            links.imageChanged();
        }
    }
}
