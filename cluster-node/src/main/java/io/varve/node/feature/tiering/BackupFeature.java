// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.tiering;

import io.grpc.ServiceDescriptor;
import io.varve.broker.Broker;
import io.varve.broker.error.BrokerException;
import io.varve.grpc.call.ServiceBinder;
import io.varve.loop.Loop;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.BackupServiceGrpc;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.RemoteServiceGrpc;
import io.varve.tiering.backup.BackupAdmin;
import io.varve.tiering.backup.BackupSettings;
import io.varve.tiering.backup.Backups;
import io.varve.tiering.backup.BrokerBackupPort;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Checkpoints, purges and restores. They start when the cluster first has a prefix in the store or enables its backup, or when an operator asks about the store. */
public final class BackupFeature implements Feature {

    private final FeatureContext node;
    private final TieringFeature tiering;
    private final AtomicBoolean isNeeded = new AtomicBoolean();
    private volatile @Nullable Broker broker; // volatile: set at the start, read by the thread that applies metadata
    private volatile @Nullable Backups backups; // volatile: set under the lock, read by scrapes
    private boolean isStopped; // guarded by this

    public BackupFeature(FeatureContext node, TieringFeature tiering) {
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

    @Override
    public void serve(Broker served) {
        var admin = new BackupAdmin(this::backups, node.router(), node.controller(), node.audit());
        node.servePublic(new ServiceBinder(RemoteServiceGrpc.getServiceDescriptor(), node.calls())
                .async(RemoteServiceGrpc.getListRemotePrefixesMethod(), admin::list)
                .async(RemoteServiceGrpc.getRestoreTopicsMethod(), admin::restore)
                .async(RemoteServiceGrpc.getRestoreClusterStateMethod(), admin::restoreState)
                .async(RemoteServiceGrpc.getDescribeRestoresMethod(), admin::describe)
                .async(RemoteServiceGrpc.getPurgeRemotePrefixMethod(), admin::purge));
        node.serve(new ServiceBinder(BackupServiceGrpc.getServiceDescriptor(), node.calls())
                .peer(BackupServiceGrpc.getForwardBackupCallMethod(), admin::answer));
        node.metrics().collect(new BackupMetrics(this::status));
        broker = served;
        served.diagnostics().protection().add(() -> List.of(admin.assess()));
        var protection = new ProtectionMetrics(node, served.diagnostics().protection());
        node.metrics().collect(protection);
        node.every("checking the protection", Duration.ofSeconds(15), protection::refresh);
        served.admin().topics().beforeDeletion((topics, limit) -> backups().beforeDeletion(topics, limit));
        imageChanged();
    }

    @Override
    public void imageChanged() {
        if (broker != null
                && tiering.isConfigured()
                && (node.image().remoteStoreId().isPresent()
                        || ClusterConfigs.of(node.image()).isBackupEnabled())
                && !isNeeded.getAndSet(true)) {
            node.calls().execute(this::startUnlessStopped);
        }
    }

    private synchronized void startUnlessStopped() {
        if (backups != null || isStopped) {
            return;
        }
        Loop loop = tiering.loop();
        RemoteConfig config = node.config().feature(RemoteConfig.class);
        var port = new BrokerBackupPort(
                Objects.requireNonNull(broker),
                node.controller(),
                node.writer(),
                node::isActiveController,
                tiering.uploads());
        backups = new Backups(
                loop,
                tiering.store(),
                BackupSettings.of(config.uploadInterval(), config.deleteDelay()),
                port,
                new SecureRandom());
        node.every("checking the backups", Duration.ofSeconds(1), () -> {
            node.health().warnOrClear("checkpoints", HealthReason.CHECKPOINT_STALE, status().checkpointWarning());
            node.health().warnOrClear("restore", HealthReason.RESTORE_STALLED, status().restoreWarning());
        });
    }

    private Backups.Status status() {
        Backups started = backups;
        return started == null ? Backups.Status.NONE : started.status();
    }

    private Backups backups() {
        startUnlessStopped();
        Backups started = backups;
        if (started == null) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_NOT_CONTROLLER, "node " + node.nodeId() + " is stopping", "try again");
        }
        return started;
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
