// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.CommandBody.AlterGroupConfigs;
import io.varve.metadata.command.CommandBody.AlterGroupConfigs.Mode;
import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.CommandBody.TopicToDelete;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.RecordCodec;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.CommandType;
import io.varve.proto.metadata.v1.ConfigChange;
import io.varve.proto.metadata.v1.GroupConfigMode;
import io.varve.proto.metadata.v1.MarkQueueTopics;
import io.varve.proto.metadata.v1.ReplicaAssignment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The payloads of commands about topics and configs. */
public final class TopicPayloads {
    public static final BodyCodec<CreateTopics> CREATE_TOPICS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_CREATE_TOPICS,
            CreateTopics.class,
            c -> io.varve.proto.metadata.v1.CreateTopics.newBuilder()
                    .addAllTopics(c.topics().stream().map(TopicPayloads::topic).toList())
                    .build(),
            payload ->
                    new CreateTopics(io.varve.proto.metadata.v1.CreateTopics.parseFrom(payload).getTopicsList().stream()
                            .map(TopicPayloads::topic)
                            .toList()));

    public static final BodyCodec<DeleteTopics> DELETE_TOPICS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_DELETE_TOPICS,
            DeleteTopics.class,
            c -> {
                var out = io.varve.proto.metadata.v1.DeleteTopics.newBuilder();
                c.topics()
                        .forEach(t -> out.addTopics(io.varve.proto.metadata.v1.TopicToDelete.newBuilder()
                                .setTopicId(Uuids.toBytes(t.topicId()))
                                .setName(t.name())));
                return out.build();
            },
            payload ->
                    new DeleteTopics(io.varve.proto.metadata.v1.DeleteTopics.parseFrom(payload).getTopicsList().stream()
                            .map(t -> new TopicToDelete(Uuids.fromBytes(t.getTopicId()), t.getName()))
                            .toList()));

    public static final BodyCodec<CreatePartitions> CREATE_PARTITIONS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_CREATE_PARTITIONS,
            CreatePartitions.class,
            c -> io.varve.proto.metadata.v1.CreatePartitions.newBuilder()
                    .setTopicId(Uuids.toBytes(c.topicId()))
                    .setTotalPartitions(c.totalPartitions())
                    .setPlacementSeed(c.placement().seed())
                    .addAllAssignments(assignments(c.placement()))
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.CreatePartitions.parseFrom(payload);
                return new CreatePartitions(
                        Uuids.fromBytes(in.getTopicId()),
                        in.getTotalPartitions(),
                        new Placement(in.getPlacementSeed(), assignments(in.getAssignmentsList())));
            });

    public static final BodyCodec<AlterConfigs> ALTER_CONFIGS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ALTER_CONFIGS,
            AlterConfigs.class,
            c -> io.varve.proto.metadata.v1.AlterConfigs.newBuilder()
                    .setTopicId(Uuids.toBytes(c.topicId()))
                    .addAllChanges(changes(c.changes()))
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.AlterConfigs.parseFrom(payload);
                return new AlterConfigs(Uuids.fromBytes(in.getTopicId()), changes(in.getChangesList()));
            });

    public static final BodyCodec<AlterGroupConfigs> ALTER_GROUP_CONFIGS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ALTER_GROUP_CONFIGS,
            AlterGroupConfigs.class,
            c -> io.varve.proto.metadata.v1.AlterGroupConfigs.newBuilder()
                    .setGroup(c.group())
                    .setMode(mode(c.mode()))
                    .addAllChanges(changes(c.changes()))
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.AlterGroupConfigs.parseFrom(payload);
                return new AlterGroupConfigs(in.getGroup(), mode(in.getMode()), changes(in.getChangesList()));
            });

    public static final BodyCodec<CommandBody.MarkQueueTopics> MARK_QUEUE_TOPICS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_MARK_QUEUE_TOPICS,
            CommandBody.MarkQueueTopics.class,
            c -> MarkQueueTopics.newBuilder()
                    .addAllTopicIds(c.topicIds().stream().map(Uuids::toBytes).toList())
                    .build(),
            payload -> new CommandBody.MarkQueueTopics(MarkQueueTopics.parseFrom(payload).getTopicIdsList().stream()
                    .map(Uuids::fromBytes)
                    .toList()));

    public static final BodyCodec<AlterEntityConfigs> ALTER_ENTITY_CONFIGS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ALTER_ENTITY_CONFIGS,
            AlterEntityConfigs.class,
            c -> io.varve.proto.metadata.v1.AlterEntityConfigs.newBuilder()
                    .setType(c.type().toProto())
                    .setName(c.name())
                    .setReplace(c.replace())
                    .addAllChanges(changes(c.changes()))
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.AlterEntityConfigs.parseFrom(payload);
                return new AlterEntityConfigs(
                        EntityType.of(in.getType()), in.getName(), in.getReplace(), changes(in.getChangesList()));
            });

    private TopicPayloads() {}

    private static GroupConfigMode mode(Mode mode) {
        return switch (mode) {
            case MERGE -> GroupConfigMode.GROUP_CONFIG_MODE_UNSPECIFIED;
            case REPLACE -> GroupConfigMode.GROUP_CONFIG_MODE_REPLACE;
            case IF_ABSENT -> GroupConfigMode.GROUP_CONFIG_MODE_IF_ABSENT;
        };
    }

    private static Mode mode(GroupConfigMode mode) {
        return switch (mode) {
            case GROUP_CONFIG_MODE_UNSPECIFIED -> Mode.MERGE;
            case GROUP_CONFIG_MODE_REPLACE -> Mode.REPLACE;
            case GROUP_CONFIG_MODE_IF_ABSENT -> Mode.IF_ABSENT;
            case UNRECOGNIZED -> throw new IllegalArgumentException("a change of group configs has an unknown mode");
        };
    }

    private static List<ConfigChange> changes(SortedMap<String, Optional<String>> changes) {
        var out = new ArrayList<ConfigChange>();
        changes.forEach((name, value) -> {
            var change = ConfigChange.newBuilder().setName(name);
            value.ifPresent(change::setValue);
            out.add(change.build());
        });
        return out;
    }

    private static SortedMap<String, Optional<String>> changes(List<ConfigChange> in) {
        var changes = new TreeMap<String, Optional<String>>();
        for (var c : in) {
            if (changes.put(c.getName(), c.hasValue() ? Optional.of(c.getValue()) : Optional.empty()) != null) {
                throw new IllegalArgumentException("config " + c.getName() + " occurs twice");
            }
        }
        return changes;
    }

    static io.varve.proto.metadata.v1.TopicToCreate topic(TopicToCreate t) {
        return io.varve.proto.metadata.v1.TopicToCreate.newBuilder()
                .setName(t.name())
                .setTopicId(Uuids.toBytes(t.topicId()))
                .setPartitions(t.partitions())
                .setReplicationFactor(t.replicationFactor())
                .addAllConfigs(RecordCodec.configs(t.configs()))
                .setPlacementSeed(t.placement().seed())
                .addAllAssignments(assignments(t.placement()))
                .setInternal(t.internal())
                .build();
    }

    static TopicToCreate topic(io.varve.proto.metadata.v1.TopicToCreate t) {
        return new TopicToCreate(
                t.getName(),
                Uuids.fromBytes(t.getTopicId()),
                t.getPartitions(),
                t.getReplicationFactor(),
                RecordCodec.configs(t.getConfigsList()),
                new Placement(t.getPlacementSeed(), assignments(t.getAssignmentsList())),
                t.getInternal());
    }

    private static List<ReplicaAssignment> assignments(Placement placement) {
        return placement.assignments().stream()
                .map(replicas ->
                        ReplicaAssignment.newBuilder().addAllReplicas(replicas).build())
                .toList();
    }

    private static List<List<Integer>> assignments(List<ReplicaAssignment> assignments) {
        return assignments.stream().map(ReplicaAssignment::getReplicasList).toList();
    }
}
