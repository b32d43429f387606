// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.grpc.ServiceDescriptor;
import io.varve.broker.Broker;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.error.BrokerException;
import io.varve.grpc.call.ServiceBinder;
import io.varve.loop.Loop;
import io.varve.loop.LoopThread;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.config.MemoryPlan;
import io.varve.node.config.RemoteConfig;
import io.varve.node.metrics.RemoteMetrics;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.CheckStoreRequest;
import io.varve.proto.internal.v1.CheckStoreResponse;
import io.varve.proto.internal.v1.StoreCheckServiceGrpc;
import io.varve.proto.v1.ErrorReason;
import io.varve.replication.RemoteLog;
import io.varve.tiering.check.CheckedStore;
import io.varve.tiering.core.Tiering;
import io.varve.tiering.core.TieringSettings;
import io.varve.tiering.core.WithoutStore;
import io.varve.tiering.read.RemoteReader;
import io.varve.tiering.store.ObjectStore;
import io.varve.tiering.store.StoreException;
import io.varve.tiering.store.StoreSettings;
import io.varve.tiering.store.ThreadedStore;
import io.varve.transport.BufferPool;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The remote store and the tiered partitions that this node leads. It takes no thread and no memory until something uses the store. */
final class TieringFeature implements Feature {
    private static final Logger LOG = LoggerFactory.getLogger(TieringFeature.class);

    /** Shorter than the clients' request timeout, so that they get the cause. */
    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration WATCH_INTERVAL = Duration.ofSeconds(1);
    private static final int READ_BUDGET_PER_CACHE = 4;
    private static final int READ_AHEAD_BLOCKS = 8;

    /** What a leader keeps of a tiered partition between its operations. */
    private static final long PARTITION_BYTES = 1200;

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

    TieringFeature(FeatureContext node) {
        this.node = node;
        this.config = node.config().storage().remote();
        this.cacheBytes = node.config().memory().readBudgetBytes() / READ_BUDGET_PER_CACHE;
    }

    @Override
    public String name() {
        return "tiering";
    }

    @Override
    public List<ServiceDescriptor> peerServices() {
        return List.of(StoreCheckServiceGrpc.getServiceDescriptor());
    }

    @Override
    public void start() {
        node.serve(new ServiceBinder(StoreCheckServiceGrpc.getServiceDescriptor(), node.calls())
                .peer(
                        StoreCheckServiceGrpc.getCheckStoreMethod(),
                        request -> storeId()
                                .thenApply(id -> CheckStoreResponse.newBuilder()
                                        .setStoreId(Uuids.toBytes(id))
                                        .build())));
        StoreSettings settings = config.store();
        if (settings == null) {
            return;
        }
        ThreadedStore threads = ThreadedStore.open(settings, BufferPool.DEFAULT);
        CheckedStore checked = new CheckedStore(threads, () -> node.image().remoteStoreId());
        RemoteReader reader = new RemoteReader(
                checked,
                cacheBytes,
                READ_AHEAD_BLOCKS,
                node.base.threads().backlogReads().threads());
        store = new Store(threads, checked, reader);
        node.base.controller().controller().checkStoreWith(this::checkStore);
        node.metrics().collect(new RemoteMetrics(threads, reader, this::uploadBytes, node::replicas, node::image));
        node.every("watching tiered partitions", WATCH_INTERVAL, this::watch);
    }

    @Override
    public void serve(Broker broker) {
        readBudget = broker.data().budget(MemoryBudget.Kind.READ);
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

    RemoteLog.Opener remoteLogs() {
        return isConfigured() ? running().tiering : (local, reconciles) -> new WithoutStore(noStoreMessage());
    }

    private Store configured() {
        Store known = store;
        if (known == null) {
            throw unavailable(noStoreMessage());
        }
        return known;
    }

    private String noStoreMessage() {
        return "node " + node.nodeId() + " has no remote store, so set remote.url there and restart it";
    }

    private synchronized Running running() {
        Running known = running;
        if (known == null) {
            Store parts = configured();
            if (isStopped) {
                throw unavailable("node " + node.nodeId() + " is stopping, so try another node");
            }
            Loop loop = LoopThread.factory().open("tiering", () -> {});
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

    // ---- O1

    /** Completes with the id of this node's store, and fails with a {@link BrokerException} if it has none or is unsuitable. */
    CompletableFuture<UUID> storeId() {
        return identify(null);
    }

    /** Gives a new store an id, and completes with the id once every node that is neither fenced nor stalled has read it. It fails with a {@link BrokerException}. */
    CompletableFuture<UUID> checkStore() {
        return identify(Uuids.random()).thenCompose(id -> {
            CompletableFuture<?>[] others = nodesToCheck(node.image(), node.nodeId()).stream()
                    .map(other -> requireStore(other, id))
                    .toArray(CompletableFuture<?>[]::new);
            return CompletableFuture.allOf(others).thenApply(none -> id);
        });
    }

    /** A node that is left out still compares the store's id with that in the metadata before it uses the store. */
    static List<Integer> nodesToCheck(MetadataImage image, int self) {
        return image.brokers().values().stream()
                .filter(broker -> !broker.fenced() && !broker.isStalled() && broker.id() != self)
                .map(BrokerImage::id)
                .toList();
    }

    private CompletableFuture<UUID> identify(@Nullable UUID idIfAbsent) {
        Store known = store;
        if (known == null) {
            return CompletableFuture.failedFuture(unavailable(noStoreMessage()));
        }
        return known.checked
                .identify(idIfAbsent)
                .copy()
                .orTimeout(CHECK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    String why = BrokerException.unwrap(failure) instanceof TimeoutException
                            ? "the remote store " + known.threads + " did not answer within "
                                    + CHECK_TIMEOUT.toSeconds() + " s; check the store and the network to it"
                            : StoreException.of(failure).getMessage();
                    throw unavailable("on node " + node.nodeId() + ", " + why);
                });
    }

    private CompletableFuture<UUID> requireStore(int other, UUID id) {
        return node.router()
                .peers()
                .call(
                        other,
                        CheckStoreRequest.getDefaultInstance(),
                        CheckStoreResponse.class,
                        CHECK_TIMEOUT.plusSeconds(2))
                .handle((response, failure) -> {
                    if (failure != null) {
                        Throwable cause = BrokerException.unwrap(failure);
                        throw cause instanceof BrokerException refused
                                ? refused
                                : unavailable("node " + other + " did not confirm that it can use the remote store ("
                                        + cause.getMessage() + "), so try again");
                    }
                    UUID found = Uuids.fromBytes(response.getStoreId());
                    if (!found.equals(id)) {
                        throw unavailable("the remote store of node " + other + " has the id " + Uuids.toText(found)
                                + ", but that of node " + node.nodeId() + " has " + Uuids.toText(id)
                                + "; give all nodes the same bucket or shared directory in remote.url");
                    }
                    return id;
                });
    }

    private static BrokerException unavailable(String message) {
        return new BrokerException(ErrorReason.ERROR_REASON_REMOTE_STORE_UNAVAILABLE, message);
    }

    // ---- memory and log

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
