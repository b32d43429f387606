// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.varve.metadata.command.CommandBody.AbandonRange;
import io.varve.metadata.command.CommandBody.AcknowledgeDataLoss;
import io.varve.metadata.command.CommandBody.AcknowledgedLoss;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.CommandBody.PartitionToAlter;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.command.CommandBody.ResignLeadership;
import io.varve.metadata.command.CommandBody.UncleanChoice;
import io.varve.metadata.image.AbandonedRange;
import io.varve.metadata.image.RecordCodec;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.CommandType;
import java.util.Optional;

/** The payloads of commands about the state of partitions. */
public final class PartitionPayloads {
    public static final BodyCodec<AlterPartition> ALTER_PARTITION = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ALTER_PARTITION,
            AlterPartition.class,
            c -> {
                var out =
                        io.varve.proto.metadata.v1.AlterPartition.newBuilder().setBroker(NodePayloads.ref(c.leader()));
                for (var p : c.partitions()) {
                    out.addPartitions(io.varve.proto.metadata.v1.PartitionToAlter.newBuilder()
                            .setTopicId(Uuids.toBytes(p.topicId()))
                            .setPartition(p.partition())
                            .setLeaderEpoch(p.leaderEpoch())
                            .setPartitionEpoch(p.partitionEpoch())
                            .addAllNewIsr(
                                    p.newIsr().stream().map(NodePayloads::ref).toList()));
                }
                return out.build();
            },
            payload -> {
                var in = io.varve.proto.metadata.v1.AlterPartition.parseFrom(payload);
                return new AlterPartition(
                        NodePayloads.ref(in.getBroker()),
                        in.getPartitionsList().stream()
                                .map(p -> new PartitionToAlter(
                                        Uuids.fromBytes(p.getTopicId()),
                                        p.getPartition(),
                                        p.getLeaderEpoch(),
                                        p.getPartitionEpoch(),
                                        p.getNewIsrList().stream()
                                                .map(NodePayloads::ref)
                                                .toList()))
                                .toList());
            });

    public static final BodyCodec<ResignLeadership> RESIGN_LEADERSHIP = new BodyCodec<>(
            CommandType.COMMAND_TYPE_RESIGN_LEADERSHIP,
            ResignLeadership.class,
            c -> io.varve.proto.metadata.v1.ResignLeadership.newBuilder()
                    .setBroker(NodePayloads.ref(c.leader()))
                    .setTopicId(Uuids.toBytes(c.topicId()))
                    .setPartition(c.partition())
                    .setLeaderEpoch(c.leaderEpoch())
                    .setReason(c.reason())
                    .setReopened(c.reopened())
                    .setRecordsLost(c.recordsLost())
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.ResignLeadership.parseFrom(payload);
                return new ResignLeadership(
                        NodePayloads.ref(in.getBroker()),
                        Uuids.fromBytes(in.getTopicId()),
                        in.getPartition(),
                        in.getLeaderEpoch(),
                        in.getReason(),
                        in.getReopened(),
                        in.getRecordsLost());
            });

    public static final BodyCodec<ElectLeaders> ELECT_LEADERS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ELECT_LEADERS,
            ElectLeaders.class,
            PartitionPayloads::encode,
            PartitionPayloads::electLeaders);

    public static final BodyCodec<AcknowledgeDataLoss> ACKNOWLEDGE_DATA_LOSS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ACKNOWLEDGE_DATA_LOSS,
            AcknowledgeDataLoss.class,
            c -> {
                var out = io.varve.proto.metadata.v1.AcknowledgeDataLoss.newBuilder();
                for (var n : c.notices()) {
                    out.addNoticesBuilder()
                            .setTopicId(Uuids.toBytes(n.topicId()))
                            .setPartition(n.partition())
                            .setLeaderEpoch(n.leaderEpoch());
                }
                return out.build();
            },
            payload -> new AcknowledgeDataLoss(
                    io.varve.proto.metadata.v1.AcknowledgeDataLoss.parseFrom(payload).getNoticesList().stream()
                            .map(n -> new AcknowledgedLoss(
                                    Uuids.fromBytes(n.getTopicId()), n.getPartition(), n.getLeaderEpoch()))
                            .toList()));

    public static final BodyCodec<AbandonRange> ABANDON_RANGE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ABANDON_RANGE,
            AbandonRange.class,
            c -> io.varve.proto.metadata.v1.AbandonRange.newBuilder()
                    .setRange(c.range().toProto())
                    .build(),
            payload -> new AbandonRange(AbandonedRange.of(
                    io.varve.proto.metadata.v1.AbandonRange.parseFrom(payload).getRange())));

    public static final BodyCodec<AlterReassignments> ALTER_REASSIGNMENTS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ALTER_REASSIGNMENTS,
            AlterReassignments.class,
            c -> {
                var out = io.varve.proto.metadata.v1.AlterReassignments.newBuilder();
                for (var p : c.partitions()) {
                    out.addPartitionsBuilder()
                            .setTopicId(Uuids.toBytes(p.topicId()))
                            .setPartition(p.partition())
                            .addAllReplicas(p.replicas())
                            .setBytesPerSecond(p.bytesPerSecond())
                            .setKind(kind(p.kind()))
                            .setPartitionEpoch(p.partitionEpoch());
                }
                return out.build();
            },
            payload -> new AlterReassignments(
                    io.varve.proto.metadata.v1.AlterReassignments.parseFrom(payload).getPartitionsList().stream()
                            .map(p -> new PartitionToMove(
                                    Uuids.fromBytes(p.getTopicId()),
                                    p.getPartition(),
                                    p.getReplicasList(),
                                    p.getBytesPerSecond(),
                                    kind(p.getKind()),
                                    p.getPartitionEpoch()))
                            .toList()));

    private PartitionPayloads() {}

    private static MessageLite encode(ElectLeaders c) {
        var out = io.varve.proto.metadata.v1.ElectLeaders.newBuilder()
                .setElectionType(
                        switch (c.type()) {
                            case PREFERRED -> io.varve.proto.metadata.v1.ElectionType.ELECTION_TYPE_PREFERRED;
                            case TRANSFER -> io.varve.proto.metadata.v1.ElectionType.ELECTION_TYPE_TRANSFER;
                            case UNCLEAN -> io.varve.proto.metadata.v1.ElectionType.ELECTION_TYPE_UNCLEAN;
                        })
                .setStays(c.stays());
        for (var p : c.partitions()) {
            var one = io.varve.proto.metadata.v1.PartitionToElect.newBuilder()
                    .setTopicId(Uuids.toBytes(p.topicId()))
                    .setPartition(p.partition());
            p.unclean()
                    .ifPresent(u -> one.setCandidate(NodePayloads.ref(u.candidate()))
                            .setPartitionEpoch(u.partitionEpoch())
                            .addAllReports(u.reports().stream()
                                    .map(RecordCodec::report)
                                    .toList())
                            .addAllObserved(u.observed().stream()
                                    .map(RecordCodec::report)
                                    .toList()));
            p.target().ifPresent(t -> one.setCandidate(NodePayloads.ref(t)));
            out.addPartitions(one);
        }
        return out.build();
    }

    private static ElectLeaders electLeaders(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.ElectLeaders.parseFrom(payload);
        var type = switch (in.getElectionType()) {
            case ELECTION_TYPE_PREFERRED -> CommandBody.ElectionType.PREFERRED;
            case ELECTION_TYPE_UNCLEAN -> CommandBody.ElectionType.UNCLEAN;
            case ELECTION_TYPE_TRANSFER -> CommandBody.ElectionType.TRANSFER;
            case ELECTION_TYPE_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException("unknown election type " + in.getElectionTypeValue());
        };
        return new ElectLeaders(
                type, in.getPartitionsList().stream().map(p -> toElect(type, p)).toList(), in.getStays());
    }

    private static PartitionToElect toElect(
            CommandBody.ElectionType type, io.varve.proto.metadata.v1.PartitionToElect p) {
        var topicId = Uuids.fromBytes(p.getTopicId());
        if (!p.hasCandidate()) {
            return new PartitionToElect(topicId, p.getPartition(), Optional.empty());
        }
        var candidate = NodePayloads.ref(p.getCandidate());
        return type == CommandBody.ElectionType.TRANSFER
                ? PartitionToElect.transfer(topicId, p.getPartition(), candidate)
                : new PartitionToElect(
                        topicId,
                        p.getPartition(),
                        Optional.of(new UncleanChoice(
                                candidate,
                                p.getPartitionEpoch(),
                                p.getReportsList().stream()
                                        .map(RecordCodec::report)
                                        .toList(),
                                p.getObservedList().stream()
                                        .map(RecordCodec::report)
                                        .toList())));
    }

    private static io.varve.proto.metadata.v1.MoveKind kind(MoveKind kind) {
        return switch (kind) {
            case OPERATOR -> io.varve.proto.metadata.v1.MoveKind.MOVE_KIND_UNSPECIFIED;
            case KEEP_PIN -> io.varve.proto.metadata.v1.MoveKind.MOVE_KIND_KEEP_PIN;
            case HEALING -> io.varve.proto.metadata.v1.MoveKind.MOVE_KIND_HEALING;
            case PIN -> io.varve.proto.metadata.v1.MoveKind.MOVE_KIND_PIN;
            case UNPIN -> io.varve.proto.metadata.v1.MoveKind.MOVE_KIND_UNPIN;
            case THROTTLE -> io.varve.proto.metadata.v1.MoveKind.MOVE_KIND_THROTTLE;
        };
    }

    private static MoveKind kind(io.varve.proto.metadata.v1.MoveKind kind) {
        return switch (kind) {
            case MOVE_KIND_UNSPECIFIED -> MoveKind.OPERATOR;
            case MOVE_KIND_KEEP_PIN -> MoveKind.KEEP_PIN;
            case MOVE_KIND_HEALING -> MoveKind.HEALING;
            case MOVE_KIND_PIN -> MoveKind.PIN;
            case MOVE_KIND_UNPIN -> MoveKind.UNPIN;
            case MOVE_KIND_THROTTLE -> MoveKind.THROTTLE;
            case UNRECOGNIZED -> throw new IllegalArgumentException("a reassignment has an unknown kind");
        };
    }
}
