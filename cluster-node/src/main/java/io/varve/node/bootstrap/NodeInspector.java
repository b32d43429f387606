// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.data.DataPlane;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.diagnostics.NodeProblems;
import io.varve.broker.diagnostics.StallProblems;
import io.varve.broker.diagnostics.ThrottlingNotices;
import io.varve.broker.diagnostics.TieringProblems;
import io.varve.broker.error.Refusals;
import io.varve.broker.inspection.LeaderDescriptions;
import io.varve.broker.inspection.LocalNodeState;
import io.varve.broker.inspection.QuorumDescriptions;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.progress.ProgressView;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.NodeSetting;
import io.varve.node.feature.tiering.RemoteConfig;
import io.varve.node.health.MemoryWatch;
import io.varve.node.health.NodeHealth;
import io.varve.node.inspection.BlockingRead;
import io.varve.node.inspection.SettingDescriptions;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.partition.NodePartitions;
import io.varve.node.upkeep.DiskWatch;
import io.varve.proto.HealthReason;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ChangeVotersResponse;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ConfigKey;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NodeCertificate;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeDiskStatus;
import io.varve.proto.v1.PartitionTiers;
import io.varve.replication.Partition;
import io.varve.replication.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Reads the state of this node's parts for the broker. <i>Thread-safe.</i> */
final class NodeInspector implements LocalNodeState {

    private static final Duration RAFT_TIMEOUT = Duration.ofSeconds(2);

    private final CoreSteps base;
    private final NodeConfig config;
    private final int nodeId;
    private final NodePartitions partitions;
    private final DiskWatch disk;
    private final NodeHealth health;
    private final NodeMetrics metrics;
    private final List<ConfigValue> settings;
    private final DataPlane data;
    private final MemoryWatch memory;

    /** Each read has a thread of its own, because a queue in front of the call threads must not look like a Raft server that hangs. */
    private final BlockingRead<DescribeQuorumResponse> raftState = new BlockingRead<>(
            read -> Thread.ofPlatform().name("raft-state").daemon().start(read), RAFT_TIMEOUT);

    NodeInspector(
            NodeContext node,
            NodePartitions partitions,
            DiskWatch disk,
            List<NodeSetting> settings,
            DataPlane data,
            MemoryWatch memory) {
        this.memory = memory;
        this.data = data;
        this.base = node.base;
        this.config = base.config();
        this.nodeId = config.identity().id();
        this.partitions = partitions;
        this.disk = disk;
        this.health = node.health();
        this.metrics = node.metrics();
        this.settings = SettingDescriptions.values(settings);
    }

    @Override
    public long nowMillis() {
        return base.threads().clock().currentTimeMillis();
    }

    @Override
    public Set<Integer> voters() {
        return base.metadata().known().nodes();
    }

    @Override
    public List<Integer> voterCandidates() {
        return base.metadata().known().toAsk();
    }

    @Override
    public CompletableFuture<DescribeQuorumResponse> quorum() {
        return base.metadata()
                .voter()
                .map(own -> raftState.get(() -> QuorumDescriptions.describe(own.state(), own.image())))
                .orElseGet(() -> CompletableFuture.failedFuture(MetadataRejection.notApplied(
                        ErrorReason.ERROR_REASON_NOT_CONTROLLER, "node %d is not a voter".formatted(nodeId))));
    }

    @Override
    public CompletableFuture<ChangeVotersResponse> changeVoters(ChangeVotersRequest request) {
        return base.metadata().quorum().changes().ask(request);
    }

    @Override
    public CompletableFuture<InspectPartitionResponse> partition(UUID topicId, int partition) {
        return partitions
                .table()
                .find(topicId, partition)
                .map(hosted -> describe(hosted.partition())
                        .thenApply(response -> withTiers(response, topicId, hosted.partition())))
                .orElseGet(() -> CompletableFuture.completedFuture(LeaderDescriptions.missing(
                        notLed("partition %d of topic %s".formatted(partition, Uuids.toText(topicId))))))
                .exceptionally(failure -> LeaderDescriptions.missing(notLed("partition " + partition)));
    }

    private CompletableFuture<InspectPartitionResponse> describe(Partition partition) {
        return partition.view().thenCombine(partition.epochs(), (view, epochs) -> {
            Optional<String> status = status(view.status().state());
            return status.map(word -> LeaderDescriptions.of(nodeId, view, epochs, word))
                    .orElseGet(() -> LeaderDescriptions.missing(notLed("partition " + partition.name())));
        });
    }

    private InspectPartitionResponse withTiers(InspectPartitionResponse response, UUID topicId, Partition partition) {
        return base.image()
                .topic(topicId)
                .filter(topic -> response.hasView())
                .flatMap(topic -> tiers(topic, partition))
                .map(tiers -> response.toBuilder()
                        .setView(response.getView().toBuilder().setTiers(tiers))
                        .build())
                .orElse(response);
    }

    private Optional<PartitionTiers> tiers(TopicImage topic, Partition partition) {
        Duration interval = config.feature(RemoteConfig.class).uploadInterval();
        return partition.tierStatus().map(status -> LeaderDescriptions.tiers(topic, status, interval));
    }

    private List<ClusterProblem> tieringProblems() {
        if (base.image().remoteStoreId().isEmpty()) {
            return List.of();
        } else if (config.feature(RemoteConfig.class).store() == null) {
            return List.of(TieringProblems.withoutStore(nodeId));
        }
        List<TieringProblems.Led> led = new ArrayList<>();
        base.image().topics().all().stream()
                .filter(TopicImage::isTiered)
                .forEach(topic -> topic.partitions()
                        .forEach(p -> partitions
                                .table()
                                .find(topic.id(), p.partition())
                                .flatMap(hosted -> tiers(topic, hosted.partition()))
                                .ifPresent(tiers ->
                                        led.add(new TieringProblems.Led(topic.name(), p.partition(), tiers)))));
        return TieringProblems.ofNode(nodeId, led);
    }

    /** Returns empty for a replica that is not the leader. */
    private Optional<String> status(Role state) {
        return switch (state) {
            case LEADING ->
                Optional.of(
                        disk.refusal() != null
                                ? "DISK_FULL"
                                : metadataAge().isPresent() ? HealthReason.METADATA_STALE.name() : "ok");
            case STARTING, DEPOSED -> Optional.of("LEADER_NOT_AVAILABLE");
            case RESIGNED, FAILED -> Optional.of("KAFKA_STORAGE_ERROR");
            case IDLE, CLOSED, FOLLOWING, TRUNCATING -> Optional.empty();
        };
    }

    private Error notLed(String what) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER,
                "node %d is not currently the leader of %s".formatted(nodeId, what),
                "try again");
    }

    @Override
    public CompletableFuture<Void> whenApplied(long metadataIndex) {
        return partitions.follower().whenApplied(metadataIndex);
    }

    /** The controller refuses the heartbeats of a node whose directory is offline, although that node still follows the metadata. */
    @Override
    public Optional<Duration> metadataAge() {
        ProgressView progress = health.progress();
        return health.controllerSilence()
                .or(progress::metadataLag)
                .or(() -> progress.isCutOff() ? Optional.of(Duration.ZERO) : Optional.empty())
                .filter(silence -> disk.now().state() != DiskWatch.State.OFFLINE)
                .or(health::leaderSilence);
    }

    @Override
    public InspectDiskResponse report() {
        var report = InspectDiskResponse.newBuilder()
                .setDisk(disk())
                .setTraffic(metrics.traffic())
                .setConsoleAddress(config.network().console().toString())
                .addAllProblems(tieringProblems())
                .addAllLinkFailures(health.linkFailures())
                .addAllHoles(health.holes())
                .addAllMemoryProblems(memory.problems())
                .addAllRefusals(metrics.refusals().notices())
                .addAllRefusals(ThrottlingNotices.of(
                        nodeId, base.access().control().quotas().throttled()))
                .setMetadataAgeMs(metadataAge().orElse(Duration.ZERO).toMillis())
                .setMetadataStale(metadataAge().isPresent())
                .addAllStalls(StallProblems.report(nodeId, health.progress(), nowMillis()))
                .setActiveController(base.controller().isActive());
        base.controller().own().ifPresent(own -> report.putAllMarkLeftMs(own.markLeftMillis()));
        health.warnings()
                .forEach(warning -> NodeProblems.addWarning(report, nodeId, warning.reason(), warning.message()));
        data.budgets().stream()
                .map(MemoryBudget::usage)
                .filter(MemoryBudget.Usage::isExhausted)
                .forEach(budget -> report.addProblems(NodeProblems.exhausted(nodeId, budget)));
        boolean enforcesAcls = base.access().control().isEnforcing();
        if (config.security().isOn() && !enforcesAcls) {
            report.addProblems(NodeProblems.withoutAcls(nodeId));
        } else { // One unprotected port is enough to report.
            config.unprotected(enforcesAcls).stream()
                    .limit(1)
                    .forEach(port -> report.addProblems(NodeProblems.unprotected(nodeId, port)));
        }
        return report.build();
    }

    @Override
    public NodeDisk disk() {
        DiskWatch.Measurement usage = disk.now();
        return NodeDisk.newBuilder()
                .setDirectory(config.storage().directory().toString())
                .setStatus(
                        switch (usage.state()) {
                            case OK -> NodeDiskStatus.NODE_DISK_STATUS_OK;
                            case SOFT -> NodeDiskStatus.NODE_DISK_STATUS_NEARLY_FULL;
                            case FULL -> NodeDiskStatus.NODE_DISK_STATUS_FULL;
                            case OFFLINE -> NodeDiskStatus.NODE_DISK_STATUS_OFFLINE;
                        })
                .setFreeBytes(usage.freeBytes())
                .setTotalBytes(disk.totalBytes())
                .setSoftWatermarkBytes(disk.watermarks().softFreeBytes())
                .setHardWatermarkBytes(disk.watermarks().hardFreeBytes())
                .setMessage(usage.message())
                .build();
    }

    @Override
    public List<ConfigValue> settings() {
        return settings;
    }

    @Override
    public List<ConfigKey> settingKeys() {
        return SettingDescriptions.keys(config.features().keySet());
    }

    @Override
    public NodeCertificate certificate() {
        return base.access().certificate().describe();
    }
}
