// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.netty.buffer.PooledByteBufAllocator;
import io.varve.broker.error.BrokerException;
import io.varve.grpc.security.LoginGrpcService;
import io.varve.kafka.port.KafkaNode;
import io.varve.metadata.MetadataSource;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.CommandResult;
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
import io.varve.node.data.AppendGate;
import io.varve.node.data.ByteBudget;
import io.varve.node.data.ConsumeGrpcService;
import io.varve.node.data.DataLimits;
import io.varve.node.data.DataObservers;
import io.varve.node.data.DataPlane;
import io.varve.node.data.DeletedTopics;
import io.varve.node.data.ForwardGrpcService;
import io.varve.node.data.ForwardedCalls;
import io.varve.node.data.KafkaRecords;
import io.varve.node.data.LeaderCalls;
import io.varve.node.data.ProduceGrpcService;
import io.varve.node.data.ProducerIds;
import io.varve.node.data.RecordDeletions;
import io.varve.node.data.RecordGrpcService;
import io.varve.node.groups.GroupGrpcService;
import io.varve.node.http.NodeHealth;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.metrics.RefusedBatchMetrics;
import io.varve.node.peer.PeerChannels;
import io.varve.node.registration.ProducerIdBlocks;
import io.varve.node.upkeep.DiskWatch;
import io.varve.proto.Release;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeDiskStatus;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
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
        DataPlane plane = plane(source);
        LeaderCalls elsewhere = leaders(plane);
        TopicGrpcService topics = new TopicGrpcService(
                base.controller().controller(),
                source::image,
                partitions.partitions().follower()::whenApplied,
                leaders,
                new RecordDeletions(plane.lookup(), elsewhere),
                config.cluster().topicDefaults(),
                config.memory().maxBatchBytes());
        GroupGrpcService groupCalls = groups.service(plane.lookup(), elsewhere);
        ClusterGrpcService cluster = cluster(source, leaders, groupCalls);
        ProducerIdBlocks idBlocks = new ProducerIdBlocks(this::allocateProducerIds);
        ProducerIds producerIds = producerIds(idBlocks);
        DeletedTopics deleted = new DeletedTopics(idBlocks::retireBelow);
        source.listen(deleted);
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
                new ProduceGrpcService(plane, producerIds),
                new ConsumeGrpcService(plane, elsewhere),
                new RecordGrpcService(plane, elsewhere),
                groupCalls);
        kafka = new KafkaNode(
                config.identity().id(),
                base.data().directory().identity().clusterId(),
                source::image,
                new KafkaRecords(plane, producerIds, deleted),
                new KafkaAdministration(
                        set,
                        this::ownDisk,
                        base.controller().controller(),
                        base.access().control().audit(),
                        base.threads().calls()),
                groups.coordinator(),
                groups::ready,
                base.access().authentication());
        base.peers().listener().add(new ForwardGrpcService(plane));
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

    private LeaderCalls leaders(DataPlane plane) {
        PeerChannels channels = base.peers().channels();
        return new ForwardedCalls(
                config.identity().id(),
                plane.lookup(),
                node -> channels.channel(node, PeerChannels.Use.CALLS),
                plane.limits());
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

    private DataPlane plane(MetadataSource source) {
        return new DataPlane(
                new TableLookup(partitions.partitions().table(), source::image),
                new Gate(disk),
                new ByteBudget(config.memory().chunkBudgetBytes()),
                base.threads().network().workers(),
                base.threads().calls(),
                PooledByteBufAllocator.DEFAULT,
                DataLimits.forBatchesUpTo(config.memory().maxBatchBytes()),
                new DataObservers(metrics.times(), new RefusedBatchMetrics(metrics.registry())));
    }

    /** Appends are taken as far as the disk lets them. */
    private record Gate(DiskWatch disk) implements AppendGate {

        @Override
        public @Nullable String refusal() {
            return disk.refusal();
        }

        @Override
        public int throttleMillis() {
            return disk.throttleMillis();
        }
    }

    private CompletableFuture<CommandResult.ProducerIds> allocateProducerIds() {
        BrokerRef self = base.broker().broker();
        return base.controller().controller().allocateProducerIds(self.nodeId(), self.brokerEpoch());
    }

    private static ProducerIds producerIds(ProducerIdBlocks blocks) {
        return () -> blocks.next().handle((id, failure) -> {
            if (failure != null) {
                throw new BrokerException(BrokerException.errorOf(failure));
            }
            return id;
        });
    }
}
