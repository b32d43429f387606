// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.tiering;

import io.grpc.ServiceDescriptor;
import io.varve.broker.Broker;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.error.BrokerException;
import io.varve.grpc.call.ServiceBinder;
import io.varve.loop.Loop;
import io.varve.loop.LoopThread;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.node.config.MemoryPlan;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.StoreCheckServiceGrpc;
import io.varve.proto.internal.v1.UploadServiceGrpc;
import io.varve.replication.RemoteLog;
import io.varve.tiering.check.CheckedStore;
import io.varve.tiering.check.ClusterStoreCheck;
import io.varve.tiering.check.ClusterUploads;
import io.varve.tiering.core.Tiering;
import io.varve.tiering.core.TieringSettings;
import io.varve.tiering.core.WithoutStore;
import io.varve.tiering.read.RemoteReader;
import io.varve.tiering.store.ObjectStore;
import io.varve.tiering.store.StoreSettings;
import io.varve.tiering.store.ThreadedStore;
import io.varve.transport.BufferPool;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The remote store and the tiered partitions that this node leads. It takes no thread and no memory until something uses the store. */
public final class TieringFeature implements Feature {
    private static final Logger LOG = LoggerFactory.getLogger(TieringFeature.class);

    private static final Duration WATCH_INTERVAL = Duration.ofSeconds(1);
    private static final int READ_BUDGET_PER_CACHE = 4;
    private static final int READ_AHEAD_BLOCKS = 8;

    /** The heap that a leader keeps for a tiered partition between its operations. */
    private static final long PARTITION_BYTES = 1500;

    private final FeatureContext node;
    private final RemoteConfig config;
    private final long cacheBytes;

    // volatile: set at the start or under the lock, read by any thread
    private volatile @Nullable Store store;
    private volatile @Nullable Running running;
    private volatile @Nullable MemoryBudget readBudget;

    private boolean isStopped; // guarded by this
    private boolean hasConflicts; // confined to the timer
    private boolean hasErrors; // confined to the timer

    private record Store(ThreadedStore threads, CheckedStore checked, RemoteReader reader) {}

    private record Running(Loop loop, Tiering tiering, StateMemory.Account memory) {}

    public TieringFeature(FeatureContext node) {
        this.node = node;
        this.config = node.config().feature(RemoteConfig.class);
        this.cacheBytes = node.config().memory().readBudgetBytes() / READ_BUDGET_PER_CACHE;
    }

    @Override
    public String name() {
        return "tiering";
    }

    @Override
    public List<ServiceDescriptor> peerServices() {
        return List.of(StoreCheckServiceGrpc.getServiceDescriptor(), UploadServiceGrpc.getServiceDescriptor());
    }

    @Override
    public void start() {
        node.serve(new ServiceBinder(UploadServiceGrpc.getServiceDescriptor(), node.calls())
                .peer(UploadServiceGrpc.getUploadNowMethod(), uploads().local()::apply));
        StoreSettings settings = config.store();
        if (settings == null) {
            serveCheck(null);
            return;
        }
        ThreadedStore threads = ThreadedStore.open(settings, BufferPool.DEFAULT);
        CheckedStore checked = new CheckedStore(threads, () -> node.image().remoteStoreId());
        RemoteReader reader = new RemoteReader(checked, cacheBytes, READ_AHEAD_BLOCKS, node.backlogReads());
        store = new Store(threads, checked, reader);
        ClusterStoreCheck check = serveCheck(checked);
        node.controller().checkStoreWith(() -> check.checkAllNodes(Uuids.random()));
        node.metrics().collect(new RemoteMetrics(threads, reader, this::uploadBytes, node::replicas, node::image));
        node.every("watching tiered partitions", WATCH_INTERVAL, this::watch);
    }

    private ClusterStoreCheck serveCheck(@Nullable CheckedStore checked) {
        var check = new ClusterStoreCheck(node.nodeId(), node.router(), checked);
        node.serve(new ServiceBinder(StoreCheckServiceGrpc.getServiceDescriptor(), node.calls())
                .peer(StoreCheckServiceGrpc.getCheckStoreMethod(), request -> check.answer()));
        return check;
    }

    @Override
    public void serve(Broker broker) {
        readBudget = broker.data().budget(MemoryBudget.Kind.READ);
    }

    ClusterUploads uploads() {
        return new ClusterUploads(
                node.router(),
                request -> CompletableFuture.completedFuture(request)
                        .thenCompose(same -> running().tiering.uploadNow(same)));
    }

    boolean isConfigured() {
        return config.store() != null;
    }

    /** Returns the store behind the check of O1, or throws a {@link BrokerException} if the node has none. */
    ObjectStore store() {
        return configured().checked;
    }

    /** Returns the loop of all work on the store, which the first call starts. It throws as {@link #store} does. */
    Loop loop() {
        return running().loop;
    }

    public RemoteLog.Opener remoteLogs() {
        return isConfigured()
                ? running().tiering
                : (local, reconciles) -> new WithoutStore(ClusterStoreCheck.noStoreMessage(node.nodeId()));
    }

    private Store configured() {
        Store known = store;
        if (known == null) {
            throw ClusterStoreCheck.unavailable(ClusterStoreCheck.noStoreMessage(node.nodeId()));
        }
        return known;
    }

    private synchronized Running running() {
        Running known = running;
        if (known == null) {
            Store parts = configured();
            if (isStopped) {
                throw ClusterStoreCheck.unavailable("node " + node.nodeId() + " is stopping, so try another node");
            }
            Loop loop = LoopThread.factory(node.clock()).open("tiering", () -> {});
            var settings = TieringSettings.of(MemoryPlan.CURRENT.uploadBytes(), config.uploadInterval());
            known = new Running(
                    loop,
                    new Tiering(loop, parts.checked, parts.reader, settings, new SecureRandom()),
                    node.memory().open(StateShare.PARTITIONS, "tiered storage"));
            running = known;
        }
        return known;
    }

    private long uploadBytes() {
        Running known = running;
        return known == null ? 0 : known.tiering.uploadBytes();
    }

    private void watch() {
        Running known = running;
        if (known == null) {
            return;
        }
        SortedMap<String, RemoteLog.Status> statuses = known.tiering.statuses();
        // O12: both shares are taken only while they are needed, so other clusters keep all their memory.
        known.memory.set(statuses.isEmpty() ? 0 : MemoryPlan.CURRENT.uploadBytes() + statuses.size() * PARTITION_BYTES);
        MemoryBudget budget = readBudget;
        if (budget != null) {
            budget.setAside(statuses.isEmpty() ? configured().reader.usedBytes() : cacheBytes);
        }
        hasConflicts =
                logChange("a conflict with the remote store", hasConflicts, statuses, RemoteLog.Status::conflict);
        hasErrors = logChange("a failure of the remote store", hasErrors, statuses, RemoteLog.Status::storeError);
    }

    /** Logs when the first partition gets a problem and when the last has lost it, and returns whether any has it. */
    private static boolean logChange(
            String problem,
            boolean existed,
            SortedMap<String, RemoteLog.Status> statuses,
            Function<RemoteLog.Status, String> message) {
        List<Map.Entry<String, RemoteLog.Status>> affected = statuses.entrySet().stream()
                .filter(partition -> !message.apply(partition.getValue()).isEmpty())
                .toList();
        if (!existed && !affected.isEmpty()) {
            LOG.warn(
                    "{} affects {} of the partitions that this node leads, such as {}: {}",
                    problem,
                    affected.size(),
                    affected.get(0).getKey(),
                    message.apply(affected.get(0).getValue()));
        } else if (existed && affected.isEmpty()) {
            LOG.info("{} no longer affects any partition that this node leads", problem);
        }
        return !affected.isEmpty();
    }

    @Override
    public void stop() {
        synchronized (this) {
            isStopped = true;
        }
        Store parts = store;
        if (parts != null) {
            parts.threads.close();
            parts.reader.close();
        }
        Running known = running;
        if (known != null) {
            known.loop.close();
        }
    }
}
