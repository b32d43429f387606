// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import io.varve.metadata.command.CommandBody.ActivateController;
import io.varve.metadata.command.CommandBody.AllocateProducerIds;
import io.varve.metadata.command.CommandBody.BeginShutdown;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.CommandBody.NoOp;
import io.varve.metadata.command.CommandBody.RaiseFeatureLevel;
import io.varve.metadata.command.CommandBody.RaiseToBaseline;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.command.CommandBody.ReportDamage;
import io.varve.metadata.command.CommandBody.ReportFreshStart;
import io.varve.metadata.command.CommandBody.SetBrokerDuty;
import io.varve.metadata.command.CommandBody.SetSlowness;
import io.varve.metadata.command.CommandBody.TakeDirectoryOffline;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.command.CommandBody.UnregisterBroker;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.RecordCodec;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.CommandType;
import java.util.Optional;

/** The payloads of commands about nodes and the cluster as a whole. */
public final class NodePayloads {
    public static final BodyCodec<ActivateController> ACTIVATE_CONTROLLER = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ACTIVATE_CONTROLLER,
            ActivateController.class,
            c -> io.varve.proto.metadata.v1.ActivateController.newBuilder()
                    .setNodeId(c.nodeId())
                    .setIncarnation(Uuids.toBytes(c.incarnation()))
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.ActivateController.parseFrom(payload);
                return new ActivateController(in.getNodeId(), Uuids.fromBytes(in.getIncarnation()));
            });

    public static final BodyCodec<RegisterBroker> REGISTER_BROKER = new BodyCodec<>(
            CommandType.COMMAND_TYPE_REGISTER_BROKER,
            RegisterBroker.class,
            c -> io.varve.proto.metadata.v1.RegisterBroker.newBuilder()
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
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.RegisterBroker.parseFrom(payload);
                return new RegisterBroker(
                        in.getNodeId(),
                        new BrokerImage.Identity(
                                Uuids.fromBytes(in.getDirectoryId()), Uuids.fromBytes(in.getIncarnation())),
                        in.getEndpointsList().stream()
                                .map(RecordCodec::endpoint)
                                .toList(),
                        in.getRack(),
                        new FeatureRange(in.getMinFeatureLevel(), in.getMaxFeatureLevel()),
                        in.getPreviousBrokerEpoch(),
                        in.getClean(),
                        RecordCodec.replicas(in.getDamagedList()));
            });

    public static final BodyCodec<FenceBrokers> FENCE_BROKERS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_FENCE_BROKERS,
            FenceBrokers.class,
            c -> io.varve.proto.metadata.v1.FenceBrokers.newBuilder()
                    .addAllBrokers(c.brokers().stream().map(NodePayloads::ref).toList())
                    .setReason(c.reason())
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.FenceBrokers.parseFrom(payload);
                return new FenceBrokers(
                        in.getBrokersList().stream().map(NodePayloads::ref).toList(), in.getReason());
            });

    public static final BodyCodec<UnfenceBroker> UNFENCE_BROKER = new BodyCodec<>(
            CommandType.COMMAND_TYPE_UNFENCE_BROKER,
            UnfenceBroker.class,
            c -> io.varve.proto.metadata.v1.UnfenceBroker.newBuilder()
                    .setBroker(ref(c.broker()))
                    .build(),
            payload -> new UnfenceBroker(ref(
                    io.varve.proto.metadata.v1.UnfenceBroker.parseFrom(payload).getBroker())));

    public static final BodyCodec<AllocateProducerIds> ALLOCATE_PRODUCER_IDS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ALLOCATE_PRODUCER_IDS,
            AllocateProducerIds.class,
            c -> io.varve.proto.metadata.v1.AllocateProducerIds.newBuilder()
                    .setBroker(ref(c.broker()))
                    .build(),
            payload -> new AllocateProducerIds(ref(io.varve.proto.metadata.v1.AllocateProducerIds.parseFrom(payload)
                    .getBroker())));

    public static final BodyCodec<BeginShutdown> BEGIN_SHUTDOWN = new BodyCodec<>(
            CommandType.COMMAND_TYPE_BEGIN_SHUTDOWN,
            BeginShutdown.class,
            c -> io.varve.proto.metadata.v1.BeginShutdown.newBuilder()
                    .setBroker(ref(c.broker()))
                    .build(),
            payload -> new BeginShutdown(ref(
                    io.varve.proto.metadata.v1.BeginShutdown.parseFrom(payload).getBroker())));

    public static final BodyCodec<TakeDirectoryOffline> TAKE_DIRECTORY_OFFLINE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_TAKE_DIRECTORY_OFFLINE,
            TakeDirectoryOffline.class,
            c -> io.varve.proto.metadata.v1.TakeDirectoryOffline.newBuilder()
                    .setBroker(ref(c.broker()))
                    .setReason(c.reason())
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.TakeDirectoryOffline.parseFrom(payload);
                return new TakeDirectoryOffline(ref(in.getBroker()), in.getReason());
            });

    public static final BodyCodec<ReportDamage> REPORT_DAMAGE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_REPORT_DAMAGE,
            ReportDamage.class,
            c -> io.varve.proto.metadata.v1.ReportDamage.newBuilder()
                    .setBroker(ref(c.broker()))
                    .addAllReplicas(
                            c.replicas().stream().map(RecordCodec::replica).toList())
                    .setReason(c.reason())
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.ReportDamage.parseFrom(payload);
                return new ReportDamage(
                        ref(in.getBroker()), RecordCodec.replicas(in.getReplicasList()), in.getReason());
            });

    public static final BodyCodec<ReportFreshStart> REPORT_FRESH_START = new BodyCodec<>(
            CommandType.COMMAND_TYPE_REPORT_FRESH_START,
            ReportFreshStart.class,
            c -> io.varve.proto.metadata.v1.ReportFreshStart.newBuilder()
                    .setBroker(ref(c.broker()))
                    .addAllReplicas(
                            c.replicas().stream().map(RecordCodec::replica).toList())
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.ReportFreshStart.parseFrom(payload);
                return new ReportFreshStart(ref(in.getBroker()), RecordCodec.replicas(in.getReplicasList()));
            });

    public static final BodyCodec<SetBrokerDuty> SET_BROKER_DUTY = new BodyCodec<>(
            CommandType.COMMAND_TYPE_SET_BROKER_DUTY,
            SetBrokerDuty.class,
            c -> io.varve.proto.metadata.v1.SetBrokerDuty.newBuilder()
                    .setNodeId(c.nodeId())
                    .setDuty(RecordCodec.duty(c.duty()))
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.SetBrokerDuty.parseFrom(payload);
                return new SetBrokerDuty(in.getNodeId(), RecordCodec.duty(in.getDuty()));
            });

    public static final BodyCodec<SetSlowness> SET_SLOWNESS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_SET_SLOWNESS,
            SetSlowness.class,
            c -> {
                var out = io.varve.proto.metadata.v1.SetSlowness.newBuilder().setBroker(ref(c.broker()));
                c.slowness().map(RecordCodec::slowness).ifPresent(out::setSlowness);
                return out.build();
            },
            payload -> {
                var in = io.varve.proto.metadata.v1.SetSlowness.parseFrom(payload);
                return new SetSlowness(
                        ref(in.getBroker()),
                        in.hasSlowness() ? Optional.of(RecordCodec.slowness(in.getSlowness())) : Optional.empty());
            });

    public static final BodyCodec<UnregisterBroker> UNREGISTER_BROKER = new BodyCodec<>(
            CommandType.COMMAND_TYPE_UNREGISTER_BROKER,
            UnregisterBroker.class,
            c -> io.varve.proto.metadata.v1.UnregisterBroker.newBuilder()
                    .setBroker(ref(c.broker()))
                    .build(),
            payload -> new UnregisterBroker(ref(io.varve.proto.metadata.v1.UnregisterBroker.parseFrom(payload)
                    .getBroker())));

    public static final BodyCodec<RaiseFeatureLevel> RAISE_FEATURE_LEVEL = new BodyCodec<>(
            CommandType.COMMAND_TYPE_RAISE_FEATURE_LEVEL,
            RaiseFeatureLevel.class,
            c -> io.varve.proto.metadata.v1.RaiseFeatureLevel.newBuilder()
                    .setLevel(c.level())
                    .build(),
            payload -> new RaiseFeatureLevel(io.varve.proto.metadata.v1.RaiseFeatureLevel.parseFrom(payload)
                    .getLevel()));

    public static final BodyCodec<RaiseToBaseline> RAISE_TO_BASELINE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_RAISE_TO_BASELINE,
            RaiseToBaseline.class,
            c -> io.varve.proto.metadata.v1.RaiseToBaseline.newBuilder()
                    .setLevel(c.level())
                    .build(),
            payload -> new RaiseToBaseline(io.varve.proto.metadata.v1.RaiseToBaseline.parseFrom(payload)
                    .getLevel()));

    public static final BodyCodec<NoOp> NO_OP = new BodyCodec<>(
            CommandType.COMMAND_TYPE_NO_OP,
            NoOp.class,
            c -> io.varve.proto.metadata.v1.NoOp.newBuilder()
                    .setImageCrc(c.imageCrc())
                    .setImageIndex(c.imageIndex())
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.NoOp.parseFrom(payload);
                return new NoOp(in.getImageCrc(), in.getImageIndex());
            });

    private NodePayloads() {}

    static io.varve.proto.metadata.v1.BrokerRef ref(BrokerRef b) {
        return io.varve.proto.metadata.v1.BrokerRef.newBuilder()
                .setNodeId(b.nodeId())
                .setBrokerEpoch(b.brokerEpoch())
                .build();
    }

    static BrokerRef ref(io.varve.proto.metadata.v1.BrokerRef b) {
        return new BrokerRef(b.getNodeId(), b.getBrokerEpoch());
    }
}
