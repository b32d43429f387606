// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.ActivateController;
import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.CommandBody.PartitionToAlter;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.BrokerImage.Identity;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.PartitionResult;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.Endpoint;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.Slowness;
import io.varve.proto.v1.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** A test fixture that applies commands to an image. */
public final class World {

    /** Nodes register as the first release did, so that the golden files do not change with new feature levels. */
    private static final FeatureRange FIRST_LEVEL = new FeatureRange(1, 1);

    private final MetadataMachine machine = new MetadataMachine();
    private MetadataImage image = MetadataImage.EMPTY;
    private long index;
    long term = 1;

    /** Continues from this image. */
    static World from(MetadataImage image) {
        World world = new World();
        world.image = image;
        world.index = image.index();
        world.term = image.term();
        return world;
    }

    public static UUID uuid(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8));
    }

    public MetadataImage image() {
        return image;
    }

    public Applied applied(MetadataCommand command) {
        var applied = machine.apply(image, new ApplyContext(++index, term), command);
        image = applied.image();
        return applied;
    }

    public CommandResult apply(CommandBody body) {
        return applied(MetadataCommand.unfenced(body)).result();
    }

    ErrorReason reasonOf(CommandBody body) {
        var result = apply(body);
        if (result instanceof CommandResult.Partitions p) {
            return p.partitions().get(0).error().map(MetadataError::reason).orElse(ErrorReason.UNRECOGNIZED);
        }
        return result.rejection().map(MetadataError::reason).orElse(ErrorReason.UNRECOGNIZED);
    }

    /** Returns a draft for records that no command would emit. */
    Draft draft() {
        return new Draft(image, new ApplyContext(100, 1), MetadataCommand.unfenced(new CommandBody.NoOp(0, 0)));
    }

    World activate() {
        applied(MetadataCommand.decidedBy(term, new ActivateController(1, uuid("controller"))));
        return this;
    }

    static RegisterBroker registration(int id, long previous, boolean clean, List<ReplicaId> damaged) {
        return registration(id, uuid("incarnation" + id), previous, clean, damaged);
    }

    static RegisterBroker registration(
            int id, UUID incarnation, long previous, boolean clean, List<ReplicaId> damaged) {
        return new RegisterBroker(
                id,
                new Identity(uuid("dir" + id), incarnation),
                List.of(new Endpoint("public", "localhost", 7171 + id)),
                "",
                FIRST_LEVEL,
                previous,
                clean,
                damaged);
    }

    /** Registers and unfences these nodes. */
    public World nodes(int... ids) {
        for (int id : ids) {
            long previous = image.broker(id).map(b -> b.epoch()).orElse(0L);
            var incarnation = uuid("incarnation" + id + (previous == 0 ? "" : "-" + index));
            apply(registration(id, incarnation, previous, true, List.of()));
            unfence(id);
        }
        return this;
    }

    public CommandResult restart(int id, boolean clean, ReplicaId... damaged) {
        return apply(registration(id, uuid("incarnation" + id + "-" + index), epoch(id), clean, List.of(damaged)));
    }

    /** Registers the node again with an empty disk, and leaves it fenced. */
    public CommandResult replaceDisk(int id) {
        var identity = new Identity(uuid("dir" + id + "-" + index), uuid("incarnation" + id + "-" + index));
        return apply(new RegisterBroker(id, identity, List.of(), "", FIRST_LEVEL, 0, false, List.of()));
    }

    public CommandResult unfence(int id) {
        return apply(new UnfenceBroker(ref(id)));
    }

    public CommandResult fence(int... ids) {
        return apply(new FenceBrokers(
                java.util.Arrays.stream(ids).mapToObj(this::ref).toList(), "silent"));
    }

    /** Marks the node's disk as stalled, at the feature level that this needs. */
    public void stall(int id) {
        var mark = Slowness.ofStall(Slowness.Cause.DISK, "disk", 2_000_000_000L);
        atLevel(FeatureRange.STALLS).apply(new CommandBody.SetSlowness(ref(id), Optional.of(mark)));
    }

    /** Sets the feature level without checking that the nodes support it. */
    public World atLevel(int level) {
        image = image.plus(new FeatureRecord(level));
        return this;
    }

    long epoch(int id) {
        return image.broker(id).orElseThrow().epoch();
    }

    BrokerRef ref(int id) {
        return new BrokerRef(id, epoch(id));
    }

    public TopicResult create(String name, int partitions, int replicationFactor, Map<String, String> configs) {
        return create(new TopicToCreate(
                name,
                uuid(name),
                partitions,
                replicationFactor,
                new TreeMap<>(configs),
                Placement.seeded(name.hashCode()),
                false));
    }

    /** Creates a topic with one partition on these nodes, in this order. */
    public TopicResult create(String name, List<Integer> replicas, Map<String, String> configs) {
        return create(new TopicToCreate(
                name,
                uuid(name),
                1,
                replicas.size(),
                new TreeMap<>(configs),
                new Placement(0, List.of(replicas)),
                false));
    }

    TopicResult create(TopicToCreate topic) {
        return ((CommandResult.Topics) apply(new CreateTopics(List.of(topic))))
                .topics()
                .get(0);
    }

    PartitionImage partition(String topic) {
        return image.partition(uuid(topic), 0).orElseThrow();
    }

    static PartitionResult only(CommandResult result) {
        return ((CommandResult.Partitions) result).partitions().get(0);
    }

    /**
     * Returns the registration of a process, without endpoints, a rack or damage. The directory and the process are given by the names of their ids.
     */
    public static RegisterBroker registration(
            int id, String directory, String process, FeatureRange features, long previous, boolean clean) {
        return new RegisterBroker(
                id, new Identity(uuid(directory), uuid(process)), List.of(), "", features, previous, clean, List.of());
    }

    /** Asks for this ISR as the leader of topic t, under the current epochs. */
    public static AlterPartition alterIsr(MetadataImage image, Integer... isr) {
        var p = image.partition(uuid("t"), 0).orElseThrow();
        var members = Stream.of(isr).map(from(image)::ref).toList();
        return new AlterPartition(
                from(image).ref(p.leader()),
                List.of(new PartitionToAlter(uuid("t"), 0, p.leaderEpoch(), p.partitionEpoch(), members)));
    }

    public static AlterConfigs setConfig(String topic, String name, String value) {
        return new AlterConfigs(uuid(topic), new TreeMap<>(Map.of(name, Optional.of(value))));
    }
}
