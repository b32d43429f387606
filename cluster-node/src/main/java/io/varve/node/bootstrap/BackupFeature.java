// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.grpc.ServiceDescriptor;
import io.varve.broker.Broker;
import io.varve.broker.backup.BackupOperations;
import io.varve.broker.diagnostics.NodeProblems;
import io.varve.broker.error.BrokerException;
import io.varve.grpc.call.ServiceBinder;
import io.varve.loop.Loop;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.node.config.RemoteConfig;
import io.varve.node.metrics.BackupMetrics;
import io.varve.node.upkeep.NodeRetentionClock;
import io.varve.proto.internal.v1.BackupServiceGrpc;
import io.varve.proto.internal.v1.ForwardBackupCallRequest;
import io.varve.proto.internal.v1.ForwardBackupCallResponse;
import io.varve.proto.v1.DescribeRestoresRequest;
import io.varve.proto.v1.DescribeRestoresResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.ListRemotePrefixesResponse;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.storage.file.RealFiles;
import io.varve.tiering.backup.BackupSettings;
import io.varve.tiering.backup.Backups;
import io.varve.tiering.backup.BrokerBackupPort;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Checkpoints, purges and restores. They start when the cluster first has a prefix in the store, or when an operator asks about the store. */
final class BackupFeature implements Feature, BackupOperations {
    private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(5);

    private final FeatureContext node;
    private final TieringFeature tiering;
    private final AtomicBoolean isNeeded = new AtomicBoolean();
    private volatile @Nullable Broker broker; // volatile: set at the start, read by the thread that applies metadata
    private volatile @Nullable Backups backups; // volatile: set under the lock, read by scrapes
    private boolean isStopped; // guarded by this

    BackupFeature(FeatureContext node, TieringFeature tiering) {
        this.node = node;
        this.tiering = tiering;
    }

    @Override
    public String name() {
        return "backup";
    }

    @Override
    public List<ServiceDescriptor> peerServices() {
        return List.of(BackupServiceGrpc.getServiceDescriptor());
    }

    /** Backups need the whole broker, so they start in {@link #serve} at the earliest. */
    @Override
    public void start() {}

    @Override
    public void serve(Broker served) {
        served.backups().serve(this);
        node.serve(new ServiceBinder(BackupServiceGrpc.getServiceDescriptor(), node.calls())
                .peer(BackupServiceGrpc.getForwardBackupCallMethod(), this::answer));
        node.metrics().collect(new BackupMetrics(this::status));
        broker = served;
        imageChanged();
    }

    @Override
    public void imageChanged() {
        if (broker != null
                && tiering.isConfigured()
                && node.image().remoteStoreId().isPresent()
                && !isNeeded.getAndSet(true)) {
            node.calls().execute(this::startUnlessStopped);
        }
    }

    private synchronized void startUnlessStopped() {
        if (backups != null || isStopped) {
            return;
        }
        Loop loop = tiering.loop();
        RemoteConfig config = node.config().storage().remote();
        // The upkeep's instance belongs to its thread, and is read too rarely.
        var clock = new NodeRetentionClock(
                new RealFiles(), node.config().storage().directory(), System::currentTimeMillis, System::nanoTime);
        clock.readWithoutStoring(); // The clock measures elapsed time only from its first reading.
        var port = new BrokerBackupPort(
                Objects.requireNonNull(broker),
                node.base.controller().controller(),
                node.writer,
                node.base.controller()::isActive,
                clock::readWithoutStoring);
        backups = new Backups(
                loop,
                tiering.store(),
                BackupSettings.of(config.uploadInterval(), config.deleteDelay()),
                port,
                new SecureRandom());
        node.every("checking the backups", Duration.ofSeconds(1), () -> {
            warn("checkpoints", NodeProblems.CHECKPOINT_STALE, status().checkpointWarning());
            warn("restore", NodeProblems.RESTORE_STALLED, status().restoreWarning());
        });
    }

    private Backups.Status status() {
        Backups started = backups;
        return started == null ? Backups.Status.NONE : started.status();
    }

    private void warn(String component, String reason, String warning) {
        if (warning.isEmpty()) {
            node.health().clear(component);
        } else {
            node.health().warn(component, reason, warning);
        }
    }

    private void requireFeatureLevel() {
        FeatureLevels.tieringRefusal(node.image()).ifPresent(refusal -> {
            throw new BrokerException(BrokerException.errorOf(refusal, Outcome.OUTCOME_NOT_APPLIED));
        });
    }

    private Backups backups() {
        requireFeatureLevel();
        startUnlessStopped();
        Backups started = backups;
        if (started == null) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_NOT_CONTROLLER, "node " + node.nodeId() + " is stopping", "try again");
        }
        return started;
    }

    @Override
    public CompletableFuture<ListRemotePrefixesResponse> list(ListRemotePrefixesRequest request) {
        return backups().list(request);
    }

    @Override
    public CompletableFuture<RestoreTopicsResponse> restore(RestoreTopicsRequest request) {
        return backups().restore(request);
    }

    @Override
    public CompletableFuture<DescribeRestoresResponse> describe(DescribeRestoresRequest request) {
        return toController(ForwardBackupCallRequest.newBuilder()
                        .setDescribe(request)
                        .build())
                .thenApply(ForwardBackupCallResponse::getDescribe);
    }

    @Override
    public CompletableFuture<PurgeRemotePrefixResponse> purge(PurgeRemotePrefixRequest request) {
        if (request.getForget()) {
            return Backups.forget(node.image(), node.base.controller().controller(), request.getId());
        }
        return toController(
                        ForwardBackupCallRequest.newBuilder().setPurge(request).build())
                .thenApply(ForwardBackupCallResponse::getPurge);
    }

    private CompletableFuture<ForwardBackupCallResponse> toController(ForwardBackupCallRequest call) {
        requireFeatureLevel();
        return node.router().callController(call, ForwardBackupCallResponse.class, FORWARD_TIMEOUT, this::answer);
    }

    private CompletableFuture<ForwardBackupCallResponse> answer(ForwardBackupCallRequest call) {
        var response = ForwardBackupCallResponse.newBuilder();
        return (call.hasPurge()
                        ? backups().purge(call.getPurge()).thenApply(response::setPurge)
                        : backups().describe(call.getDescribe()).thenApply(response::setDescribe))
                .thenApply(ForwardBackupCallResponse.Builder::build);
    }

    /** Backups stop while the partitions and the coordinators are still open. */
    @Override
    public void beforeListenersStop() {
        stop();
    }

    @Override
    public synchronized void stop() {
        isStopped = true;
        Backups started = backups;
        if (started != null) {
            started.close();
        }
    }
}
