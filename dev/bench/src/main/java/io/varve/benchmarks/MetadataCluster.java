// SPDX-License-Identifier: Apache-2.0
package io.varve.benchmarks;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.BrokerImage.Identity;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.Endpoint;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.ApplyContext;
import io.varve.metadata.machine.MetadataMachine;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;

/** The metadata of a cluster that exists only there, made by the commands that would make a real one. Confined to one thread. */
final class MetadataCluster {

    /** Far below what a topic may have. */
    private static final int PARTITIONS_OF_A_TOPIC = 1000;

    private final MetadataMachine machine = new MetadataMachine();
    private MetadataImage image = MetadataImage.EMPTY;

    MetadataImage image() {
        return image;
    }

    void replace(MetadataImage next) {
        image = next;
    }

    CommandResult apply(MetadataCommand command) {
        var applied = machine.apply(image, new ApplyContext(image.index() + 1, 1), command);
        if (applied.result().rejection().isPresent()) {
            throw new IllegalStateException(
                    command + " was refused: " + applied.result().rejection().get());
        }
        image = applied.image();
        return applied.result();
    }

    void apply(CommandBody body) {
        apply(MetadataCommand.unfenced(body));
    }

    /** Registers a node that is well. */
    void join(int node) {
        apply(new RegisterBroker(
                node,
                new Identity(new UUID(1, node), new UUID(2, node)),
                List.of(new Endpoint("public", "node-" + node, 7171), new Endpoint("peer", "node-" + node, 7172)),
                "",
                FeatureRange.SUPPORTED,
                0,
                true,
                List.of()));
        apply(new UnfenceBroker(ref(node)));
    }

    void createTopics(int partitions, int replicas) {
        for (int topic = 0; topic * PARTITIONS_OF_A_TOPIC < partitions; topic++) {
            int left = partitions - topic * PARTITIONS_OF_A_TOPIC;
            apply(new CreateTopics(List.of(new TopicToCreate(
                    "topic-" + topic,
                    new UUID(3, topic),
                    Math.min(left, PARTITIONS_OF_A_TOPIC),
                    replicas,
                    new TreeMap<>(),
                    Placement.seeded(topic),
                    false))));
        }
    }

    void moveALeader() {
        var topic = image.topics().all().iterator().next();
        int follower = topic.partitions().get(0).replicas().get(1);
        var transfer = PartitionToElect.transfer(topic.id(), 0, ref(follower));
        apply(new ElectLeaders(ElectionType.TRANSFER, List.of(transfer)));
    }

    BrokerRef ref(int node) {
        return new BrokerRef(node, image.broker(node).orElseThrow().epoch());
    }
}
