// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.conversation;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.ActivateController;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.CommandBody.PartitionToAlter;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.machine.ApplyContext;
import io.varve.metadata.machine.MetadataMachine;
import io.varve.node.partition.ReplicaMetadata;
import io.varve.node.push.InSyncRequests;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.InSyncProposal;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.LogId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/** The real metadata machine; what is submitted to it, the script says. One topic of one partition. */
public final class Controller {
    public static final LogId PARTITION = new LogId(new UUID(7, 7), 0);
    private static final long TERM = 1;

    private final MetadataMachine machine = new MetadataMachine();
    private MetadataImage image = MetadataImage.EMPTY;
    private final Consumer<CommandResult> onApplied;
    private long index;
    private int incarnations;

    /** @param onApplied hears the result of every command */
    public Controller(Consumer<CommandResult> onApplied) {
        this.onApplied = onApplied;
    }

    void activate() {
        apply(MetadataCommand.decidedBy(TERM, new ActivateController(1, new UUID(1, 1))));
    }

    public MetadataImage image() {
        return image;
    }

    public PartitionImage partition() {
        return image.partition(PARTITION.topicId(), PARTITION.partition()).orElseThrow();
    }

    public CommandResult apply(MetadataCommand command) {
        var applied = machine.apply(image, new ApplyContext(++index, TERM), command);
        image = applied.image();
        onApplied.accept(applied.result());
        return applied.result();
    }

    public CommandResult apply(CommandBody body) {
        return apply(MetadataCommand.unfenced(body));
    }

    public void create(List<Integer> replicas, Map<String, String> configs) {
        apply(new CreateTopics(List.of(new TopicToCreate(
                "orders",
                PARTITION.topicId(),
                1,
                replicas.size(),
                new TreeMap<>(configs),
                new Placement(0, List.of(replicas)),
                false))));
    }

    /** Returns the broker epoch. */
    public long register(int node) {
        long previous = image.broker(node).map(BrokerImage::epoch).orElse(0L);
        apply(new RegisterBroker(
                node,
                new BrokerImage.Identity(new UUID(3, node), new UUID(++incarnations, node)),
                List.of(),
                "",
                FeatureRange.SUPPORTED,
                previous,
                false,
                List.of()));
        return image.broker(node).orElseThrow().epoch();
    }

    public void unfence(int node) {
        apply(new UnfenceBroker(ref(node)));
    }

    public void fence(int node) {
        apply(new FenceBrokers(List.of(ref(node)), "silent"));
    }

    public BrokerRef ref(int node) {
        return new BrokerRef(node, image.broker(node).orElseThrow().epoch());
    }

    public InSyncAnswer alter(int leader, InSyncProposal proposal) {
        CommandResult result = apply(new AlterPartition(
                new BrokerRef(leader, proposal.leaderBrokerEpoch()),
                List.of(new PartitionToAlter(
                        PARTITION.topicId(),
                        PARTITION.partition(),
                        proposal.leaderEpoch(),
                        proposal.partitionEpoch(),
                        proposal.newIsr().stream()
                                .map(member -> new BrokerRef(member.nodeId(), member.brokerEpoch()))
                                .toList()))));
        var error = result instanceof CommandResult.Partitions done
                ? done.partitions().get(0).error()
                : result.rejection();
        return new InSyncAnswer(
                proposal.leaderEpoch(), proposal.partitionEpoch(), InSyncRequests.verdict(error.orElse(null)));
    }

    PartitionState state() {
        return ReplicaMetadata.state(partition());
    }

    NodeRegistry members() {
        return ReplicaMetadata.members(image);
    }
}
