// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.RecordDeletions;
import io.varve.broker.peer.PeerCalls;
import io.varve.grpc.data.DataServices;
import io.varve.grpc.security.LoginGrpcService;
import io.varve.kafka.port.KafkaNode;
import io.varve.metadata.MetadataSource;
import io.varve.metadata.topic.TopicLimits;
import io.varve.node.api.AskedLeaders;
import io.varve.node.api.ClusterGrpcService;
import io.varve.node.api.ConfigGrpcService;
import io.varve.node.api.InspectionGrpcService;
import io.varve.node.api.KafkaAdministration;
import io.varve.node.api.LeaderViews;
import io.varve.node.api.MetadataGrpcService;
import io.varve.node.api.MetadataGrpcService.ServerIdentity;
import io.varve.node.api.NodeCertificates;
import io.varve.node.api.NodeDisks;
import io.varve.node.api.NodeSettingAnswers;
import io.varve.node.api.NodeSettings;
import io.varve.node.api.NodeTroubles;
import io.varve.node.api.PlacementGrpcService;
import io.varve.node.api.QuorumGrpcService;
import io.varve.node.api.Refusals;
import io.varve.node.api.SecurityGrpcService;
import io.varve.node.api.ServiceSet;
import io.varve.node.api.SettingsGrpcService;
import io.varve.node.api.TopicGrpcService;
import io.varve.node.bootstrap.PartitionsStep.ChangeBell;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.NodeSetting;
import io.varve.node.groups.GroupGrpcService;
import io.varve.node.http.NodeHealth;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.PartitionTable;
import io.varve.node.peer.GrpcPeerCalls;
import io.varve.node.peer.PeerChannels;
import io.varve.node.upkeep.DiskWatch;
import io.varve.proto.Release;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeDiskStatus;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Makes the public services, which every listener then serves. */
final class ServicesStep implements NodeStep {

    /** Unacknowledged batches of an idempotent producer per partition, as Kafka's producers have it. */
    private static final int MAX_IN_FLIGHT_BATCHES = 5;

    private final Foundation base;
    private final NodeConfig config;
    private final PartitionsStep partitions;
    private final GroupsStep groups;
    private final ChangeBell changes;
    private final DiskWatch disk;
    private final NodeHealth health;
    private final NodeMetrics metrics;
    private final List<NodeSetting> settings;
    private @Nullable ServiceSet set;
    private @Nullable KafkaNode kafka;

    /** @param settings what the node was started with, for people */
    ServicesStep(
            Foundation base,
            PartitionsStep partitions,
            GroupsStep groups,
            ChangeBell changes,
            DiskWatch disk,
            NodeHealth health,
            NodeMetrics metrics,
            List<NodeSetting> settings) {
        this.base = base;
        this.config = base.config();
        this.partitions = partitions;
        this.groups = groups;
        this.changes = changes;
        this.disk = disk;
        this.health = health;
        this.metrics = metrics;
        this.settings = settings;
    }

    @Override
    public String name() {
        return "services";
    }

    @Override
    public void start() {
        MetadataSource source = base.metadata().source();
        MetadataGrpcService metadata = new MetadataGrpcService(
                source::image, identity(), base.threads().tasks());
        changes.listen(metadata.watchers()::imageChanged);
        LeaderViews leaders = leaders();
        PartitionTable table = partitions.partitions().table();
        PartitionLookup lookup = new PartitionLookup(
                config.identity().id(),
                (topic, partition) -> table.find(topic, partition)
                        .map(HostedPartition::partition)
                        .orElse(null),
                source::image);
        PeerCalls elsewhere = new GrpcPeerCalls(
                config.identity().id(), node -> base.peers().channels().channel(node, PeerChannels.Use.CALLS));
        DataPlane plane = DataPlanes.create(base, lookup, elsewhere, disk, metrics);
        TopicGrpcService topics = new TopicGrpcService(
                base.controller().controller(),
                source::image,
                partitions.partitions().follower()::whenApplied,
                leaders,
                new RecordDeletions(plane),
                config.cluster().topicDefaults(),
                config.memory().maxBatchBytes());
        GroupGrpcService groupCalls = groups.service(lookup, plane.queries(), elsewhere);
        ClusterGrpcService cluster = cluster(source, leaders, groupCalls);
        set = new ServiceSet(
                topics,
                configs(source),
                new ServiceSet.ForOperators(
                        cluster,
                        new PlacementGrpcService(
                                base.controller().controller(),
                                source::image,
                                leaders,
                                base.threads().calls()),
                        quorum(source),
                        security(source),
                        new LoginGrpcService(base.access().authentication())),
                metadata,
                new DataServices(plane),
                groupCalls);
        kafka = new KafkaNode(
                config.identity().id(),
                base.data().directory().identity().clusterId(),
                source::image,
                plane,
                new KafkaAdministration(
                        set,
                        this::ownDisk,
                        base.controller().controller(),
                        base.access().control().audit(),
                        base.threads().calls()),
                groups.coordinator(),
                groups::ready,
                base.access().authentication());
    }

    private ConfigGrpcService configs(MetadataSource source) {
        List<ConfigValue> own = NodeSettingAnswers.values(settings);
        base.peers().listener().add(new SettingsGrpcService(own));
        return new ConfigGrpcService(
                base.controller().controller(),
                source::image,
                partitions.partitions().follower()::whenApplied,
                new NodeSettings(config.identity().id(), own, base.peers().channels(), AskedLeaders.PATIENCE),
                config.memory().maxBatchBytes());
    }

    ServiceSet set() {
        return Objects.requireNonNull(set);
    }

    /** What a listener that speaks Kafka's protocol serves. */
    KafkaNode kafka() {
        return Objects.requireNonNull(kafka);
    }

    void endStreams() {
        if (set != null) {
            set.endStreams();
        }
    }

    @Override
    public void stop() {
        endStreams();
    }

    private LeaderViews leaders() {
        int self = config.identity().id();
        LedHere local = new LedHere(self, base.metadata()::voter, partitions.partitions(), disk);
        base.peers()
                .listener()
                .add(new InspectionGrpcService(
                        local, this::ownReport, base.threads().calls()));
        return new AskedLeaders(
                self, base.metadata().known()::nodes, local, base.peers().channels(), AskedLeaders.PATIENCE);
    }

    private ClusterGrpcService cluster(MetadataSource source, LeaderViews leaders, GroupGrpcService groupCalls) {
        ClusterGrpcService cluster = new ClusterGrpcService(
                base.data().directory().identity().clusterId(),
                config.identity().id(),
                source::image,
                base.controller().controller(),
                leaders,
                new NodeDisks(
                        config.identity().id(), this::ownReport, base.peers().channels(), NodeDisks.PATIENCE),
                groupCalls::describe);
        cluster.absences().imageChanged();
        changes.listen(cluster.absences()::imageChanged);
        return cluster;
    }

    private SecurityGrpcService security(MetadataSource source) {
        Refusals refusals = new Refusals(
                config.identity().id(),
                source::image,
                base.access().control().denials(),
                base.peers().channels(),
                AskedLeaders.PATIENCE);
        base.peers().listener().add(refusals);
        NodeCertificates certificates = new NodeCertificates(
                base.access().certificate()::describe,
                source::image,
                base.peers().channels());
        base.peers().listener().add(certificates);
        return new SecurityGrpcService(
                base.controller().controller(), base.access().control(), refusals, certificates);
    }

    private QuorumGrpcService quorum(MetadataSource source) {
        return new QuorumGrpcService(
                base.metadata().quorum().changes(),
                base.metadata().known(),
                () -> source.image().controller().nodeId(),
                base.peers().channels());
    }

    private InspectDiskResponse ownReport() {
        return InspectDiskResponse.newBuilder()
                .setDisk(ownDisk())
                .setTraffic(metrics.traffic())
                .addAllProblems(NodeTroubles.of(config.identity().id(), health))
                .addAllProblems(unprotected())
                .build();
    }

    /** One is enough to tell. */
    private List<ClusterProblem> unprotected() {
        boolean rulesCount = base.access().control().isEnforcing();
        if (config.network().security().isOn() && !rulesCount) {
            return List.of(NodeTroubles.withoutRules(config.identity().id()));
        }
        return config.network().unprotected(rulesCount).stream()
                .limit(1)
                .map(port -> NodeTroubles.unprotected(config.identity().id(), port))
                .toList();
    }

    private NodeDisk ownDisk() {
        DiskWatch.Look look = disk.now();
        return NodeDisk.newBuilder()
                .setDirectory(config.storage().directory().toString())
                .setStatus(
                        switch (look.state()) {
                            case OK -> NodeDiskStatus.NODE_DISK_STATUS_OK;
                            case SOFT -> NodeDiskStatus.NODE_DISK_STATUS_NEARLY_FULL;
                            case FULL -> NodeDiskStatus.NODE_DISK_STATUS_FULL;
                            case OFFLINE -> NodeDiskStatus.NODE_DISK_STATUS_OFFLINE;
                        })
                .setFreeBytes(look.freeBytes())
                .setSoftWatermarkBytes(disk.watermarks().softFreeBytes())
                .setHardWatermarkBytes(disk.watermarks().hardFreeBytes())
                .setMessage(look.message())
                .build();
    }

    private ServerIdentity identity() {
        return new ServerIdentity(
                base.data().directory().identity().clusterId(),
                config.identity().id(),
                Release.text(),
                config.memory().maxBatchBytes(),
                MAX_IN_FLIGHT_BATCHES,
                TopicLimits.MAX_PARTITIONS);
    }
}
