// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.Broker;
import io.varve.broker.admin.AdminContext;
import io.varve.broker.admin.NodeProfile;
import io.varve.broker.admin.OwnerDelegation;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.group.GroupLagSampler;
import io.varve.broker.history.HistoryQueries;
import io.varve.broker.history.NodeHistory;
import io.varve.broker.inspection.LocalNodeState;
import io.varve.broker.mqtt.device.Devices;
import io.varve.broker.transaction.WriteAdmissions;
import io.varve.grpc.PublicServices;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.bootstrap.PartitionsStep.ChangeNotifier;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.NodeSetting;
import io.varve.node.feature.Feature;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.MemoryWatch;
import io.varve.node.inspection.InspectionServices;
import io.varve.node.metrics.QuotaMetrics;
import io.varve.node.upkeep.DiskWatch;
import io.varve.proto.Release;
import io.varve.schemas.registry.SchemaRegistry;
import io.varve.transport.DirectMemory;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Assembles the broker, and the services that the listeners and the peer port serve. */
final class ServicesStep implements NodeStep {

    private final NodeContext node;
    private final CoreSteps base;
    private final NodeConfig config;
    private final PartitionsStep partitions;
    private final Features features;
    private final ChangeNotifier changes;
    private final DiskWatch disk;
    private final List<NodeSetting> settings;
    private final MemoryWatch memory;
    private @Nullable PublicServices set;
    private @Nullable Broker broker;
    private @Nullable Devices devices;
    private Runnable stopHistory = () -> {};
    private Runnable stopMemoryReports = () -> {};

    /** @param settings the effective node settings, which operators can list */
    ServicesStep(
            PartitionsStep partitions,
            Features features,
            ChangeNotifier changes,
            DiskWatch disk,
            List<NodeSetting> settings) {
        this.node = features.node;
        this.base = node.base;
        this.config = base.config();
        this.partitions = partitions;
        this.features = features;
        this.changes = changes;
        this.disk = disk;
        this.settings = settings;
        this.memory = new MemoryWatch(
                config.identity().id(), base.threads().stateMemory(), DirectMemory::failures, System::nanoTime);
    }

    @Override
    public String name() {
        return "services";
    }

    @Override
    public void start() {
        Supplier<MetadataImage> image = base.metadata().source()::image;
        int self = config.identity().id();
        Executor calls = base.threads().calls();
        AccessStep access = base.access();

        PartitionLookup lookup = new PartitionLookup(
                self, node::replica, image, base.config().identity().replicaSelector());
        WriteAdmissions admissions = features.transactions.transactions().admissions();
        DataPlane data = DataPlanes.create(node, lookup, admissions);
        stopMemoryReports = MemoryReports.start(memory, base, data.budgets(), node.metrics());
        node.metrics().collect(new QuotaMetrics(access.control().quotas().throttled()));
        LocalNodeState local = new NodeInspector(node, partitions.partitions(), disk, settings, data, memory);
        AdminContext context = new AdminContext(
                profile(),
                image,
                base.controller().controller(),
                local,
                node.router().peers(),
                calls);
        Broker assembled = Broker.create(
                context,
                access.authentication(),
                access.control(),
                data,
                lookup,
                features.groups.connect(admissions),
                features.groups.creator(),
                features.transactions.operations(),
                features.queues.connect(data, lookup),
                features.mqtt.admin(context, data),
                node.state(),
                base.threads().tasks());
        broker = assembled;
        changes.listen(assembled::imageChanged);
        base.controller().supportHealing(assembled.admin().placement()::planHealing, node.health());
        features.withTopics.forEach(feature -> assembled.diagnostics().watch(feature.purpose()));
        features.all.forEach(feature -> feature.serve(assembled));
        devices = features.mqtt.devices(context, assembled);
        HistoryQueries history = startHistory(context, data, features.groups.sampler());
        var owner = new OwnerDelegation(
                access.authentication(), context.peers(), access.control().audit());
        set = new PublicServices(
                broker,
                history,
                owner,
                node.publicServices,
                base.threads().network().workers(),
                calls);
        InspectionServices.of(local, access.control().denials(), calls).forEach(base::serve);
        base.serve(InspectionServices.ofOwners(access.authentication(), calls));
    }

    private HistoryQueries startHistory(AdminContext context, DataPlane data, GroupLagSampler lags) {
        NodeHistory history = new NodeHistory(
                node.clock()::currentTimeMillis,
                node.metrics()::traffic,
                () -> data.topicBytes()
                        .drain(id -> context.image().get().topic(id).isPresent()),
                () -> lags.byTopic(context.calls()));
        stopHistory = base.threads().timer().every("recording the traffic history", NodeHistory.TICK, history::tick);
        base.serve(InspectionServices.ofHistory(history, context.calls()));
        return new HistoryQueries(history, context.image(), context.peers(), context.calls());
    }

    private NodeProfile profile() {
        return new NodeProfile(
                base.data().directory().identity().clusterId(),
                config.identity().id(),
                Release.text(),
                config.memory().maxBatchBytes(),
                config.memory().baseBatchBytes(),
                config.cluster().topicDefaults(),
                config.cluster().autoCreateTopics(),
                config.quorum().voters().size());
    }

    PublicServices set() {
        return Objects.requireNonNull(set);
    }

    SchemaRegistry schemas() {
        return features.schemas.operations();
    }

    Broker broker() {
        return Objects.requireNonNull(broker);
    }

    Devices devices() {
        return Objects.requireNonNull(devices);
    }

    void endStreams() {
        features.all.forEach(Feature::beforeListenersStop);
        if (set != null) {
            set.endStreams();
        }
    }

    @Override
    public void stop() {
        stopHistory.run();
        stopMemoryReports.run();
        endStreams();
    }
}
