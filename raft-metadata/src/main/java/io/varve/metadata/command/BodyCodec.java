// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.varve.metadata.command.CommandBody.AcknowledgeDataLoss;
import io.varve.metadata.command.CommandBody.ActivateController;
import io.varve.metadata.command.CommandBody.AllocateProducerIds;
import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.CommandBody.AlterGroupConfigs;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.BeginShutdown;
import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.CommandBody.NoOp;
import io.varve.metadata.command.CommandBody.OfMqtt;
import io.varve.metadata.command.CommandBody.OfSecurity;
import io.varve.metadata.command.CommandBody.OfTiering;
import io.varve.metadata.command.CommandBody.RaiseFeatureLevel;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.command.CommandBody.ReportDamage;
import io.varve.metadata.command.CommandBody.ReportFreshStart;
import io.varve.metadata.command.CommandBody.ResignLeadership;
import io.varve.metadata.command.CommandBody.SetBrokerDuty;
import io.varve.metadata.command.CommandBody.SetSlowness;
import io.varve.metadata.command.CommandBody.TakeDirectoryOffline;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.command.CommandBody.UnregisterBroker;
import io.varve.metadata.image.RecordCodec;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.CommandType;
import java.util.Optional;

/** The payload of each type of command. Those about nodes are here, those about topics in {@link TopicBodyCodec} and
 * {@link PartitionBodyCodec}. */
final class BodyCodec {

    static final CommandType HIGHEST_TYPE = CommandType.COMMAND_TYPE_REVOKE_CERTIFICATE;

    private BodyCodec() {}

    static CommandType type(CommandBody body) {
        if (body instanceof ActivateController) {
            return CommandType.COMMAND_TYPE_ACTIVATE_CONTROLLER;
        } else if (body instanceof RegisterBroker) {
            return CommandType.COMMAND_TYPE_REGISTER_BROKER;
        } else if (body instanceof FenceBrokers) {
            return CommandType.COMMAND_TYPE_FENCE_BROKERS;
        } else if (body instanceof UnfenceBroker) {
            return CommandType.COMMAND_TYPE_UNFENCE_BROKER;
        } else if (body instanceof CreateTopics) {
            return CommandType.COMMAND_TYPE_CREATE_TOPICS;
        } else if (body instanceof DeleteTopics) {
            return CommandType.COMMAND_TYPE_DELETE_TOPICS;
        } else if (body instanceof CreatePartitions) {
            return CommandType.COMMAND_TYPE_CREATE_PARTITIONS;
        } else if (body instanceof AlterPartition) {
            return CommandType.COMMAND_TYPE_ALTER_PARTITION;
        } else if (body instanceof ElectLeaders) {
            return CommandType.COMMAND_TYPE_ELECT_LEADERS;
        } else if (body instanceof ResignLeadership) {
            return CommandType.COMMAND_TYPE_RESIGN_LEADERSHIP;
        } else if (body instanceof AlterConfigs) {
            return CommandType.COMMAND_TYPE_ALTER_CONFIGS;
        } else if (body instanceof AlterGroupConfigs) {
            return CommandType.COMMAND_TYPE_ALTER_GROUP_CONFIGS;
        } else if (body instanceof AlterEntityConfigs) {
            return CommandType.COMMAND_TYPE_ALTER_ENTITY_CONFIGS;
        } else if (body instanceof AllocateProducerIds) {
            return CommandType.COMMAND_TYPE_ALLOCATE_PRODUCER_IDS;
        } else if (body instanceof NoOp) {
            return CommandType.COMMAND_TYPE_NO_OP;
        } else if (body instanceof BeginShutdown) {
            return CommandType.COMMAND_TYPE_BEGIN_SHUTDOWN;
        } else if (body instanceof TakeDirectoryOffline) {
            return CommandType.COMMAND_TYPE_TAKE_DIRECTORY_OFFLINE;
        } else if (body instanceof ReportDamage) {
            return CommandType.COMMAND_TYPE_REPORT_DAMAGE;
        } else if (body instanceof ReportFreshStart) {
            return CommandType.COMMAND_TYPE_REPORT_FRESH_START;
        } else if (body instanceof RaiseFeatureLevel) {
            return CommandType.COMMAND_TYPE_RAISE_FEATURE_LEVEL;
        } else if (body instanceof AlterReassignments) {
            return CommandType.COMMAND_TYPE_ALTER_REASSIGNMENTS;
        } else if (body instanceof SetBrokerDuty) {
            return CommandType.COMMAND_TYPE_SET_BROKER_DUTY;
        } else if (body instanceof SetSlowness) {
            return CommandType.COMMAND_TYPE_SET_SLOWNESS;
        } else if (body instanceof UnregisterBroker) {
            return CommandType.COMMAND_TYPE_UNREGISTER_BROKER;
        } else if (body instanceof AcknowledgeDataLoss) {
            return CommandType.COMMAND_TYPE_ACKNOWLEDGE_DATA_LOSS;
        } else if (body instanceof OfSecurity c) {
            return SecurityBodyCodec.type(c);
        } else if (body instanceof OfMqtt c) {
            return MqttBodyCodec.type(c);
        } else if (body instanceof MirrorCommand c) {
            return MirrorBodyCodec.type(c);
        } else if (body instanceof OfTiering c) {
            return TieringBodyCodec.type(c);
        }
        throw new IllegalStateException("unknown command " + body);
    }

    static MessageLite encode(CommandBody body) {
        if (body instanceof ActivateController c) {
            return io.varve.proto.metadata.v1.ActivateController.newBuilder()
                    .setNodeId(c.nodeId())
                    .setIncarnation(Uuids.toBytes(c.incarnation()))
                    .build();
        } else if (body instanceof RegisterBroker c) {
            return RegistrationCodec.encode(c);
        } else if (body instanceof FenceBrokers c) {
            return io.varve.proto.metadata.v1.FenceBrokers.newBuilder()
                    .addAllBrokers(c.brokers().stream().map(BodyCodec::ref).toList())
                    .setReason(c.reason())
                    .build();
        } else if (body instanceof UnfenceBroker c) {
            return io.varve.proto.metadata.v1.UnfenceBroker.newBuilder()
                    .setBroker(ref(c.broker()))
                    .build();
        } else if (body instanceof AllocateProducerIds c) {
            return io.varve.proto.metadata.v1.AllocateProducerIds.newBuilder()
                    .setBroker(ref(c.broker()))
                    .build();
        } else if (body instanceof NoOp c) {
            return io.varve.proto.metadata.v1.NoOp.newBuilder()
                    .setImageCrc(c.imageCrc())
                    .setImageIndex(c.imageIndex())
                    .build();
        } else if (body instanceof BeginShutdown c) {
            return io.varve.proto.metadata.v1.BeginShutdown.newBuilder()
                    .setBroker(ref(c.broker()))
                    .build();
        } else if (body instanceof TakeDirectoryOffline c) {
            return io.varve.proto.metadata.v1.TakeDirectoryOffline.newBuilder()
                    .setBroker(ref(c.broker()))
                    .setReason(c.reason())
                    .build();
        } else if (body instanceof ReportDamage c) {
            return io.varve.proto.metadata.v1.ReportDamage.newBuilder()
                    .setBroker(ref(c.broker()))
                    .addAllReplicas(
                            c.replicas().stream().map(RecordCodec::replica).toList())
                    .setReason(c.reason())
                    .build();
        } else if (body instanceof ReportFreshStart c) {
            return io.varve.proto.metadata.v1.ReportFreshStart.newBuilder()
                    .setBroker(ref(c.broker()))
                    .addAllReplicas(
                            c.replicas().stream().map(RecordCodec::replica).toList())
                    .build();
        }
        return encodeRest(body);
    }

    /** Of feature levels, duties, partitions and topics. */
    private static MessageLite encodeRest(CommandBody body) {
        if (body instanceof RaiseFeatureLevel c) {
            return io.varve.proto.metadata.v1.RaiseFeatureLevel.newBuilder()
                    .setLevel(c.level())
                    .build();
        } else if (body instanceof SetSlowness c) {
            var out = io.varve.proto.metadata.v1.SetSlowness.newBuilder().setBroker(ref(c.broker()));
            c.slowness().map(RecordCodec::slowness).ifPresent(out::setSlowness);
            return out.build();
        } else if (body instanceof SetBrokerDuty c) {
            return io.varve.proto.metadata.v1.SetBrokerDuty.newBuilder()
                    .setNodeId(c.nodeId())
                    .setDuty(RecordCodec.duty(c.duty()))
                    .build();
        } else if (body instanceof UnregisterBroker c) {
            return io.varve.proto.metadata.v1.UnregisterBroker.newBuilder()
                    .setBroker(ref(c.broker()))
                    .build();
        } else if (body instanceof AlterReassignments c) {
            return PartitionBodyCodec.encode(c);
        } else if (body instanceof AlterPartition c) {
            return PartitionBodyCodec.encode(c);
        } else if (body instanceof ElectLeaders c) {
            return PartitionBodyCodec.encode(c);
        } else if (body instanceof AcknowledgeDataLoss c) {
            return PartitionBodyCodec.encode(c);
        } else if (body instanceof ResignLeadership c) {
            return PartitionBodyCodec.encode(c);
        } else if (body instanceof OfSecurity c) {
            return SecurityBodyCodec.encode(c);
        } else if (body instanceof OfMqtt c) {
            return MqttBodyCodec.encode(c);
        } else if (body instanceof MirrorCommand c) {
            return MirrorBodyCodec.encode(c);
        } else if (body instanceof OfTiering c) {
            return TieringBodyCodec.encode(c);
        }
        return TopicBodyCodec.encode(body);
    }

    private static FenceBrokers fenceBrokers(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.FenceBrokers.parseFrom(payload);
        return new FenceBrokers(in.getBrokersList().stream().map(BodyCodec::ref).toList(), in.getReason());
    }

    private static ActivateController activateController(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.ActivateController.parseFrom(payload);
        return new ActivateController(in.getNodeId(), Uuids.fromBytes(in.getIncarnation()));
    }

    private static ReportDamage reportDamage(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.ReportDamage.parseFrom(payload);
        return new ReportDamage(ref(in.getBroker()), RecordCodec.replicas(in.getReplicasList()), in.getReason());
    }

    private static ReportFreshStart reportFreshStart(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.ReportFreshStart.parseFrom(payload);
        return new ReportFreshStart(ref(in.getBroker()), RecordCodec.replicas(in.getReplicasList()));
    }

    private static NoOp noOp(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.NoOp.parseFrom(payload);
        return new NoOp(in.getImageCrc(), in.getImageIndex());
    }

    static CommandBody decode(CommandType type, ByteString payload) throws InvalidProtocolBufferException {
        return switch (type) {
            case COMMAND_TYPE_ACTIVATE_CONTROLLER -> activateController(payload);
            case COMMAND_TYPE_REGISTER_BROKER -> RegistrationCodec.decode(payload);
            case COMMAND_TYPE_FENCE_BROKERS -> fenceBrokers(payload);
            case COMMAND_TYPE_UNFENCE_BROKER ->
                new UnfenceBroker(ref(io.varve.proto.metadata.v1.UnfenceBroker.parseFrom(payload)
                        .getBroker()));
            case COMMAND_TYPE_BEGIN_SHUTDOWN ->
                new BeginShutdown(ref(io.varve.proto.metadata.v1.BeginShutdown.parseFrom(payload)
                        .getBroker()));
            case COMMAND_TYPE_TAKE_DIRECTORY_OFFLINE -> {
                var in = io.varve.proto.metadata.v1.TakeDirectoryOffline.parseFrom(payload);
                yield new TakeDirectoryOffline(ref(in.getBroker()), in.getReason());
            }
            case COMMAND_TYPE_REPORT_DAMAGE -> reportDamage(payload);
            case COMMAND_TYPE_REPORT_FRESH_START -> reportFreshStart(payload);
            case COMMAND_TYPE_ALLOCATE_PRODUCER_IDS ->
                new AllocateProducerIds(ref(io.varve.proto.metadata.v1.AllocateProducerIds.parseFrom(payload)
                        .getBroker()));
            case COMMAND_TYPE_NO_OP -> noOp(payload);
            case COMMAND_TYPE_CREATE_TOPICS -> TopicBodyCodec.createTopics(payload);
            case COMMAND_TYPE_DELETE_TOPICS -> TopicBodyCodec.deleteTopics(payload);
            case COMMAND_TYPE_CREATE_PARTITIONS -> TopicBodyCodec.createPartitions(payload);
            case COMMAND_TYPE_ALTER_CONFIGS -> TopicBodyCodec.alterConfigs(payload);
            case COMMAND_TYPE_ALTER_GROUP_CONFIGS -> TopicBodyCodec.alterGroupConfigs(payload);
            case COMMAND_TYPE_ALTER_ENTITY_CONFIGS -> TopicBodyCodec.alterEntityConfigs(payload);
            case COMMAND_TYPE_ADD_MQTT_ROUTE -> MqttBodyCodec.add(payload);
            case COMMAND_TYPE_REMOVE_MQTT_ROUTE -> MqttBodyCodec.remove(payload);
            case COMMAND_TYPE_CREATE_DEFAULT_MQTT_ROUTE -> MqttBodyCodec.createDefault(payload);
            case COMMAND_TYPE_SET_LINK,
                    COMMAND_TYPE_PAUSE_LINK,
                    COMMAND_TYPE_DELETE_LINK,
                    COMMAND_TYPE_SYNC_MIRROR_TOPICS,
                    COMMAND_TYPE_PAUSE_MIRROR_TOPICS,
                    COMMAND_TYPE_RESUME_MIRROR_TOPICS,
                    COMMAND_TYPE_STORE_MIRROR_PROGRESS,
                    COMMAND_TYPE_PROMOTE,
                    COMMAND_TYPE_SET_READ_ONLY -> MirrorBodyCodec.decode(type, payload);
            case COMMAND_TYPE_BEGIN_RESTORE,
                    COMMAND_TYPE_LOAD_RESTORE,
                    COMMAND_TYPE_FINISH_RESTORE,
                    COMMAND_TYPE_FORGET_PREFIX -> TieringBodyCodec.decode(type, payload);
            case COMMAND_TYPE_ALTER_PARTITION -> PartitionBodyCodec.alterPartition(payload);
            case COMMAND_TYPE_ELECT_LEADERS -> PartitionBodyCodec.electLeaders(payload);
            case COMMAND_TYPE_ACKNOWLEDGE_DATA_LOSS -> PartitionBodyCodec.acknowledgeDataLoss(payload);
            case COMMAND_TYPE_RESIGN_LEADERSHIP -> PartitionBodyCodec.resignLeadership(payload);
            case COMMAND_TYPE_ALTER_REASSIGNMENTS -> PartitionBodyCodec.alterReassignments(payload);
            case COMMAND_TYPE_RAISE_FEATURE_LEVEL ->
                new RaiseFeatureLevel(io.varve.proto.metadata.v1.RaiseFeatureLevel.parseFrom(payload)
                        .getLevel());
            case COMMAND_TYPE_SET_BROKER_DUTY -> {
                var in = io.varve.proto.metadata.v1.SetBrokerDuty.parseFrom(payload);
                yield new SetBrokerDuty(in.getNodeId(), RecordCodec.duty(in.getDuty()));
            }
            case COMMAND_TYPE_SET_SLOWNESS -> setSlowness(io.varve.proto.metadata.v1.SetSlowness.parseFrom(payload));
            case COMMAND_TYPE_UNREGISTER_BROKER ->
                new UnregisterBroker(ref(io.varve.proto.metadata.v1.UnregisterBroker.parseFrom(payload)
                        .getBroker()));
            case COMMAND_TYPE_SET_ACCESS_MODE -> SecurityBodyCodec.setAccessMode(payload);
            case COMMAND_TYPE_SET_USER -> SecurityBodyCodec.setUser(payload);
            case COMMAND_TYPE_DELETE_USER -> SecurityBodyCodec.deleteUser(payload);
            case COMMAND_TYPE_CHANGE_RULES -> SecurityBodyCodec.changeRules(payload);
            case COMMAND_TYPE_SET_QUOTA -> SecurityBodyCodec.setQuota(payload);
            case COMMAND_TYPE_REVOKE_CERTIFICATE -> SecurityBodyCodec.revokeCertificate(payload);
            case COMMAND_TYPE_UNSPECIFIED, UNRECOGNIZED -> throw new IllegalArgumentException("unknown type " + type);
        };
    }

    private static SetSlowness setSlowness(io.varve.proto.metadata.v1.SetSlowness in) {
        return new SetSlowness(
                ref(in.getBroker()),
                in.hasSlowness() ? Optional.of(RecordCodec.slowness(in.getSlowness())) : Optional.empty());
    }

    static io.varve.proto.metadata.v1.BrokerRef ref(BrokerRef b) {
        return io.varve.proto.metadata.v1.BrokerRef.newBuilder()
                .setNodeId(b.nodeId())
                .setBrokerEpoch(b.brokerEpoch())
                .build();
    }

    static BrokerRef ref(io.varve.proto.metadata.v1.BrokerRef b) {
        return new BrokerRef(b.getNodeId(), b.getBrokerEpoch());
    }

    /** The payload of a registration, which has the most fields. */
    private static final class RegistrationCodec {

        static MessageLite encode(RegisterBroker c) {
            return io.varve.proto.metadata.v1.RegisterBroker.newBuilder()
                    .setNodeId(c.nodeId())
                    .setDirectoryId(Uuids.toBytes(c.identity().directoryId()))
                    .setIncarnation(Uuids.toBytes(c.identity().incarnation()))
                    .addAllEndpoints(
                            c.endpoints().stream().map(RecordCodec::endpoint).toList())
                    .setRack(c.rack())
                    .setMinFeatureLevel(c.features().min())
                    .setMaxFeatureLevel(c.features().max())
                    .setPreviousBrokerEpoch(c.previousBrokerEpoch())
                    .setClean(c.clean())
                    .addAllDamaged(
                            c.damaged().stream().map(RecordCodec::replica).toList())
                    .build();
        }

        static RegisterBroker decode(ByteString payload) throws InvalidProtocolBufferException {
            var in = io.varve.proto.metadata.v1.RegisterBroker.parseFrom(payload);
            return new RegisterBroker(
                    in.getNodeId(),
                    new io.varve.metadata.image.BrokerImage.Identity(
                            Uuids.fromBytes(in.getDirectoryId()), Uuids.fromBytes(in.getIncarnation())),
                    in.getEndpointsList().stream().map(RecordCodec::endpoint).toList(),
                    in.getRack(),
                    new io.varve.metadata.image.FeatureRange(in.getMinFeatureLevel(), in.getMaxFeatureLevel()),
                    in.getPreviousBrokerEpoch(),
                    in.getClean(),
                    RecordCodec.replicas(in.getDamagedList()));
        }
    }
}
