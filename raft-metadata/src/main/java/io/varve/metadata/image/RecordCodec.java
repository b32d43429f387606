// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataRecord.AbandonedRangeRecord;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.BrokerRemovedRecord;
import io.varve.metadata.image.MetadataRecord.ControllerRecord;
import io.varve.metadata.image.MetadataRecord.DataLossRecord;
import io.varve.metadata.image.MetadataRecord.DataLossRemovedRecord;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.image.MetadataRecord.GroupConfigRecord;
import io.varve.metadata.image.MetadataRecord.OfLinks;
import io.varve.metadata.image.MetadataRecord.OfMqtt;
import io.varve.metadata.image.MetadataRecord.OfRemote;
import io.varve.metadata.image.MetadataRecord.OfSecurity;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.ProducerIdsRecord;
import io.varve.metadata.image.MetadataRecord.QueueTopicRecord;
import io.varve.metadata.image.MetadataRecord.RequestRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemoteRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemovedRecord;
import io.varve.metadata.image.MetadataRecord.UncleanElectionRecord;
import io.varve.metadata.image.PartitionImage.Assignment;
import io.varve.metadata.image.PartitionImage.InSync;
import io.varve.metadata.image.PartitionImage.Leadership;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.BrokerDuty;
import io.varve.proto.metadata.v1.ImageRecord;
import io.varve.proto.metadata.v1.PartitionMove;
import io.varve.proto.metadata.v1.ReplicaRef;
import io.varve.proto.metadata.v1.StallCause;
import io.varve.proto.metadata.v1.TopicConfig;
import io.varve.proto.metadata.v1.TopicDurability;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/** Converts metadata records to Protobuf messages and back. */
public final class RecordCodec {

    private RecordCodec() {}

    public static ImageRecord encode(MetadataRecord r) {
        var out = ImageRecord.newBuilder();
        switch (r) {
            case ControllerRecord c -> out.setController(controller(c.controller()));
            case FeatureRecord f -> out.getFeatureBuilder().setLevel(f.level());
            case BrokerRecord b -> out.setBroker(broker(b.broker()));
            case BrokerRemovedRecord b -> out.getBrokerRemovedBuilder().setId(b.id());
            case TopicRecord t -> out.setTopic(topic(t));
            case PartitionRecord p -> out.setPartition(partition(p.topicId(), p.partition()));
            case TopicRemovedRecord t -> out.getTopicRemovedBuilder().setTopicId(Uuids.toBytes(t.id()));
            case ProducerIdsRecord p -> out.getProducerIdsBuilder().setNextProducerId(p.nextProducerId());
            case RequestRecord q ->
                out.setRequest(io.varve.proto.metadata.v1.RequestRecord.newBuilder()
                        .setRequestId(request(q.id()))
                        .setIndex(q.index())
                        .setReply(ResultCodec.encode(q.answer())));
            case UncleanElectionRecord u ->
                out.setUncleanElection(io.varve.proto.metadata.v1.UncleanElectionRecord.newBuilder()
                        .setTopicId(Uuids.toBytes(u.topicId()))
                        .setPartition(u.partition())
                        .setLeader(u.leader())
                        .setLeaderEpoch(u.leaderEpoch())
                        .addAllReports(
                                u.reports().stream().map(RecordCodec::report).toList()));
            case DataLossRecord d -> out.setDataLoss(dataLoss(d.topicId(), d.notice()));
            case DataLossRemovedRecord d -> out.setDataLossRemoved(replica(d.partition()));
            case AbandonedRangeRecord a -> out.setAbandonedRange(a.range().toProto());
            case GroupConfigRecord g ->
                out.setGroupConfig(io.varve.proto.metadata.v1.GroupConfigRecord.newBuilder()
                        .setGroup(g.group())
                        .addAllConfigs(configs(g.config().values())));
            case EntityConfigRecord e ->
                out.setEntityConfig(io.varve.proto.metadata.v1.EntityConfigRecord.newBuilder()
                        .setType(e.type().toProto())
                        .setName(e.name())
                        .addAllConfigs(configs(e.configs())));
            case QueueTopicRecord q -> out.setQueueTopic(Uuids.toBytes(q.topicId()));
            case TopicModeRecord m -> MirrorCodec.encode(m, out);
            case TopicRemoteRecord _, OfRemote _ -> RemoteCodec.encode(r, out);
            case OfLinks fact -> MirrorCodec.encode(fact, out);
            case OfMqtt fact -> MqttRouteCodec.encode(fact, out);
            case OfSecurity fact -> SecurityCodec.encode(fact, out);
        }
        return out.build();
    }

    /** @throws IllegalArgumentException if this release does not know the record */
    public static MetadataRecord decode(ImageRecord in) {
        return switch (in.getRecordCase()) {
            case CONTROLLER ->
                new ControllerRecord(new ControllerImage(
                        in.getController().getNodeId(),
                        Uuids.fromBytes(in.getController().getIncarnation()),
                        in.getController().getEpoch()));
            case FEATURE -> new FeatureRecord(in.getFeature().getLevel());
            case BROKER -> new BrokerRecord(broker(in.getBroker()));
            case BROKER_REMOVED -> new BrokerRemovedRecord(in.getBrokerRemoved().getId());
            case TOPIC -> topic(in.getTopic());
            case PARTITION ->
                new PartitionRecord(Uuids.fromBytes(in.getPartition().getTopicId()), partition(in.getPartition()));
            case TOPIC_REMOVED ->
                new TopicRemovedRecord(Uuids.fromBytes(in.getTopicRemoved().getTopicId()));
            case PRODUCER_IDS -> new ProducerIdsRecord(in.getProducerIds().getNextProducerId());
            case REQUEST ->
                new RequestRecord(
                        request(in.getRequest().getRequestId()),
                        in.getRequest().getIndex(),
                        ResultCodec.decode(in.getRequest().getReply()));
            case UNCLEAN_ELECTION -> {
                var u = in.getUncleanElection();
                yield new UncleanElectionRecord(
                        Uuids.fromBytes(u.getTopicId()),
                        u.getPartition(),
                        u.getLeader(),
                        u.getLeaderEpoch(),
                        u.getReportsList().stream().map(RecordCodec::report).toList());
            }
            case DATA_LOSS -> dataLoss(in.getDataLoss());
            case DATA_LOSS_REMOVED -> new DataLossRemovedRecord(replica(in.getDataLossRemoved()));
            case ABANDONED_RANGE -> new AbandonedRangeRecord(AbandonedRange.of(in.getAbandonedRange()));
            case GROUP_CONFIG ->
                new GroupConfigRecord(
                        in.getGroupConfig().getGroup(),
                        GroupConfig.of(configs(in.getGroupConfig().getConfigsList())));
            case ENTITY_CONFIG ->
                new EntityConfigRecord(
                        EntityType.of(in.getEntityConfig().getType()),
                        in.getEntityConfig().getName(),
                        configs(in.getEntityConfig().getConfigsList()));
            case QUEUE_TOPIC -> new QueueTopicRecord(Uuids.fromBytes(in.getQueueTopic()));
            case TOPIC_MODE -> MirrorCodec.decode(in.getTopicMode());
            case TOPIC_REMOTE, REMOTE_STORE, REMOVED_PREFIX, PREFIX_PURGED -> RemoteCodec.decode(in);
            case LINK, LINK_REMOVED, PROMOTED_TOPIC, PROMOTED_GROUP, COPIED -> MirrorCodec.decode(in);
            case MQTT_ROUTE, MQTT_ROUTE_REMOVED, MQTT_ROUTES_VERSION -> MqttRouteCodec.decode(in);
            case SECURITY, USER, USER_REMOVED, RULE, RULE_REMOVED, QUOTA, REVOKED_CERTIFICATE ->
                SecurityCodec.decode(in);
            case RECORD_NOT_SET ->
                throw new IllegalArgumentException("a metadata record has an unknown type: this release is too old");
        };
    }

    private static io.varve.proto.metadata.v1.ControllerRecord controller(ControllerImage c) {
        return io.varve.proto.metadata.v1.ControllerRecord.newBuilder()
                .setNodeId(c.nodeId())
                .setIncarnation(Uuids.toBytes(c.incarnation()))
                .setEpoch(c.epoch())
                .build();
    }

    private static io.varve.proto.metadata.v1.BrokerRecord broker(BrokerImage b) {
        var out = io.varve.proto.metadata.v1.BrokerRecord.newBuilder()
                .setId(b.id())
                .setEpoch(b.epoch())
                .setDirectoryId(Uuids.toBytes(b.identity().directoryId()))
                .setIncarnation(Uuids.toBytes(b.identity().incarnation()))
                .setRack(b.rack())
                .setMinFeatureLevel(b.features().min())
                .setMaxFeatureLevel(b.features().max())
                .setFenced(b.fenced())
                .setShuttingDown(b.liveness().shuttingDown())
                .setDirectoryOffline(b.liveness().directoryOffline())
                .setLastUnfencedEpoch(b.liveness().lastUnfencedEpoch())
                .setRejoined(b.liveness().rejoined())
                .setDiskReplaced(b.liveness().diskReplaced())
                .setDuty(duty(b.duty()));
        b.liveness().slowness().ifPresent(slow -> out.setSlowness(slowness(slow)));
        b.endpoints().forEach(e -> out.addEndpoints(endpoint(e)));
        b.damaged().forEach(d -> out.addDamaged(replica(d)));
        return out.build();
    }

    private static BrokerImage broker(io.varve.proto.metadata.v1.BrokerRecord b) {
        return new BrokerImage(
                b.getId(),
                b.getEpoch(),
                new BrokerImage.Identity(Uuids.fromBytes(b.getDirectoryId()), Uuids.fromBytes(b.getIncarnation())),
                b.getEndpointsList().stream().map(RecordCodec::endpoint).toList(),
                b.getRack(),
                new FeatureRange(b.getMinFeatureLevel(), b.getMaxFeatureLevel()),
                new BrokerImage.Liveness(
                        b.getFenced(),
                        b.getShuttingDown(),
                        b.getLastUnfencedEpoch(),
                        b.getDirectoryOffline(),
                        duty(b.getDuty()),
                        b.getRejoined(),
                        b.getDiskReplaced(),
                        b.hasSlowness() ? Optional.of(slowness(b.getSlowness())) : Optional.empty()),
                replicas(b.getDamagedList()));
    }

    public static io.varve.proto.metadata.v1.Slowness slowness(Slowness slow) {
        return io.varve.proto.metadata.v1.Slowness.newBuilder()
                .setLink(slow.cause() == Cause.LINK)
                .setLatencyMicros(slow.latencyMicros())
                .setBaselineMicros(slow.baselineMicros())
                .setSinceMs(slow.sinceMillis())
                .setStalledPart(slow.stalledPart())
                .setStallCause(slow.isStall() ? cause(slow.cause()) : StallCause.STALL_CAUSE_UNSPECIFIED)
                .build();
    }

    public static Slowness slowness(io.varve.proto.metadata.v1.Slowness slow) {
        return new Slowness(
                slow.getLink() ? Cause.LINK : cause(slow.getStallCause()),
                slow.getLatencyMicros(),
                slow.getBaselineMicros(),
                slow.getSinceMs(),
                slow.getStalledPart());
    }

    public static StallCause cause(Cause cause) {
        return switch (cause) {
            case DISK -> StallCause.STALL_CAUSE_DISK;
            case LINK -> StallCause.STALL_CAUSE_LINK;
            case THREAD -> StallCause.STALL_CAUSE_THREAD;
            case METADATA -> StallCause.STALL_CAUSE_METADATA;
        };
    }

    public static Cause cause(StallCause cause) {
        return switch (cause) {
            case STALL_CAUSE_LINK -> Cause.LINK;
            case STALL_CAUSE_THREAD -> Cause.THREAD;
            case STALL_CAUSE_METADATA -> Cause.METADATA;
            default -> Cause.DISK;
        };
    }

    public static BrokerDuty duty(Duty duty) {
        return switch (duty) {
            case ALL -> BrokerDuty.BROKER_DUTY_UNSPECIFIED;
            case FOLLOW -> BrokerDuty.BROKER_DUTY_FOLLOW;
            case LEAVE -> BrokerDuty.BROKER_DUTY_LEAVE;
        };
    }

    public static Duty duty(BrokerDuty duty) {
        return switch (duty) {
            case BROKER_DUTY_UNSPECIFIED -> Duty.ALL;
            case BROKER_DUTY_FOLLOW -> Duty.FOLLOW;
            case BROKER_DUTY_LEAVE -> Duty.LEAVE;
            case UNRECOGNIZED ->
                throw new IllegalArgumentException("a node has an unknown duty: this release is too old");
        };
    }

    private static io.varve.proto.metadata.v1.TopicRecord topic(TopicRecord t) {
        return io.varve.proto.metadata.v1.TopicRecord.newBuilder()
                .setTopicId(Uuids.toBytes(t.id()))
                .setName(t.name())
                .addAllConfigs(configs(t.configs()))
                .setDurability(durability(t.durability()))
                .build();
    }

    private static TopicRecord topic(io.varve.proto.metadata.v1.TopicRecord t) {
        return new TopicRecord(
                Uuids.fromBytes(t.getTopicId()),
                t.getName(),
                configs(t.getConfigsList()),
                durability(t.getDurability()));
    }

    static io.varve.proto.metadata.v1.PartitionRecord partition(UUID topicId, PartitionImage p) {
        var out = io.varve.proto.metadata.v1.PartitionRecord.newBuilder()
                .setTopicId(Uuids.toBytes(topicId))
                .setPartition(p.partition())
                .addAllReplicas(p.replicas())
                .addAllReplicaDirectories(p.assignment().directories().stream()
                        .map(Uuids::toBytes)
                        .toList())
                .addAllIsr(p.isr())
                .addAllElr(p.elr())
                .addAllLastKnownElr(p.lastKnownElr())
                .setLeader(p.leader())
                .setLeaderEpoch(p.leaderEpoch())
                .setPartitionEpoch(p.partitionEpoch())
                .setMinIsr(p.minIsr())
                .setDurability(durability(p.durability()))
                .setLastUncleanEpoch(p.lastUncleanEpoch())
                .setLeaderChosen(p.leadership().chosen())
                .setPinned(p.pinned());
        p.move()
                .ifPresent(m -> out.setMove(PartitionMove.newBuilder()
                        .addAllFrom(m.from())
                        .addAllTo(m.to())
                        .setBytesPerSecond(m.bytesPerSecond())
                        .setAutomatic(m.automatic())));
        return out.build();
    }

    static PartitionImage partition(io.varve.proto.metadata.v1.PartitionRecord p) {
        return new PartitionImage(
                p.getPartition(),
                new Assignment(
                        p.getReplicasList(),
                        p.getReplicaDirectoriesList().stream()
                                .map(Uuids::fromBytes)
                                .toList(),
                        p.hasMove() ? Optional.of(move(p.getMove())) : Optional.empty(),
                        p.getPinned()),
                new InSync(p.getIsrList(), p.getElrList(), p.getLastKnownElrList()),
                new Leadership(p.getLeader(), p.getLeaderEpoch(), p.getLeaderChosen()),
                p.getPartitionEpoch(),
                p.getMinIsr(),
                durability(p.getDurability()),
                p.getLastUncleanEpoch());
    }

    private static io.varve.proto.metadata.v1.DataLossRecord dataLoss(UUID topicId, DataLoss d) {
        return io.varve.proto.metadata.v1.DataLossRecord.newBuilder()
                .setTopicId(Uuids.toBytes(topicId))
                .setPartition(d.partition())
                .setTimeMs(d.timeMillis())
                .setLeader(d.leader())
                .setLeaderEpoch(d.leaderEpoch())
                .setElections(d.elections())
                .setFirstOffsetAtRisk(d.loss().firstOffsetAtRisk())
                .setLogEndOffset(d.loss().logEndOffset())
                .setKnownLostRecords(d.loss().knownLostRecords())
                .setAbandonedOffsets(d.abandonedOffsets())
                .build();
    }

    private static DataLossRecord dataLoss(io.varve.proto.metadata.v1.DataLossRecord d) {
        var loss = new LossEstimate(d.getFirstOffsetAtRisk(), d.getLogEndOffset(), d.getKnownLostRecords());
        return new DataLossRecord(
                Uuids.fromBytes(d.getTopicId()),
                new DataLoss(
                        d.getPartition(),
                        d.getTimeMs(),
                        d.getLeader(),
                        d.getLeaderEpoch(),
                        d.getElections(),
                        loss,
                        d.getAbandonedOffsets()));
    }

    private static Move move(PartitionMove m) {
        return new Move(m.getFromList(), m.getToList(), m.getBytesPerSecond(), m.getAutomatic());
    }

    public static io.varve.proto.metadata.v1.NodeReport report(NodeReport r) {
        return io.varve.proto.metadata.v1.NodeReport.newBuilder()
                .setNodeId(r.nodeId())
                .setBrokerEpoch(r.brokerEpoch())
                .setLastEpoch(r.report().lastEpoch())
                .setLogEndOffset(r.report().logEndOffset())
                .setHighWatermarkCheckpoint(r.report().highWatermarkCheckpoint())
                .build();
    }

    public static NodeReport report(io.varve.proto.metadata.v1.NodeReport r) {
        return new NodeReport(
                r.getNodeId(),
                r.getBrokerEpoch(),
                new ReplicaReport(r.getLastEpoch(), r.getLogEndOffset(), r.getHighWatermarkCheckpoint()));
    }

    private static TopicDurability durability(Durability d) {
        return switch (d) {
            case FLUSHED -> TopicDurability.TOPIC_DURABILITY_FLUSHED;
            case WRITTEN -> TopicDurability.TOPIC_DURABILITY_WRITTEN;
        };
    }

    private static Durability durability(TopicDurability d) {
        return switch (d) {
            case TOPIC_DURABILITY_FLUSHED -> Durability.FLUSHED;
            case TOPIC_DURABILITY_WRITTEN -> Durability.WRITTEN;
            case TOPIC_DURABILITY_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException("a topic has an unknown durability: this release is too old");
        };
    }

    public static List<TopicConfig> configs(Map<String, String> configs) {
        var out = new ArrayList<TopicConfig>();
        configs.forEach((name, value) ->
                out.add(TopicConfig.newBuilder().setName(name).setValue(value).build()));
        return out;
    }

    /** @throws IllegalArgumentException if a name occurs twice */
    public static SortedMap<String, String> configs(Collection<TopicConfig> configs) {
        var out = new TreeMap<String, String>();
        for (var c : configs) {
            if (out.put(c.getName(), c.getValue()) != null) {
                throw new IllegalArgumentException("config " + c.getName() + " occurs twice");
            }
        }
        return out;
    }

    public static io.varve.proto.metadata.v1.Endpoint endpoint(Endpoint e) {
        return io.varve.proto.metadata.v1.Endpoint.newBuilder()
                .setName(e.name())
                .setHost(e.host())
                .setPort(e.port())
                .build();
    }

    public static Endpoint endpoint(io.varve.proto.metadata.v1.Endpoint e) {
        return new Endpoint(e.getName(), e.getHost(), e.getPort());
    }

    public static ReplicaRef replica(ReplicaId r) {
        return ReplicaRef.newBuilder()
                .setTopicId(Uuids.toBytes(r.topicId()))
                .setPartition(r.partition())
                .build();
    }

    public static List<ReplicaId> replicas(Collection<ReplicaRef> refs) {
        return refs.stream().map(RecordCodec::replica).toList();
    }

    private static ReplicaId replica(ReplicaRef r) {
        return new ReplicaId(Uuids.fromBytes(r.getTopicId()), r.getPartition());
    }

    public static io.varve.proto.metadata.v1.RequestId request(RequestId id) {
        return io.varve.proto.metadata.v1.RequestId.newBuilder()
                .setClient(Uuids.toBytes(id.client()))
                .setSequence(id.sequence())
                .build();
    }

    public static RequestId request(io.varve.proto.metadata.v1.RequestId id) {
        return new RequestId(Uuids.fromBytes(id.getClient()), id.getSequence());
    }
}
