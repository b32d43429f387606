// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import com.google.common.base.Throwables;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SlowReplicas;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.node.bootstrap.PartitionsStep.ChangeNotifier;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.HostPort;
import io.varve.node.config.LoadedConfig;
import io.varve.node.config.NodeConfig;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.node.health.RecentRefusals;
import io.varve.node.logging.LiveLogLevel;
import io.varve.node.metrics.CallMetrics;
import io.varve.node.metrics.NodeGauges;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.metrics.PartitionMetrics;
import io.varve.node.metrics.PushMetrics;
import io.varve.node.metrics.ReplicationMetrics;
import io.varve.node.metrics.ScrapedPartitions;
import io.varve.node.metrics.StallMetrics;
import io.varve.node.upkeep.DiskWatch;
import io.varve.node.upkeep.TaskHealth;
import io.varve.proto.Release;
import io.varve.storage.file.DescriptorShares;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.RealFiles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node, assembled from its start-up steps. A process may run several, on different ports and directories. <i>Thread-safe.</i> */
public final class ClusterNode implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);
    private static final String COMPONENT = "node";

    private final NodeConfig config;
    private final NodeHealth health = new NodeHealth();
    private final TaskHealth tasks = new TaskHealth(health);
    private final OpenFiles openFiles = new OpenFiles(DescriptorShares.ofThisProcess());
    private final NodeMetrics metrics;
    private final ChangeNotifier changes = new ChangeNotifier();
    private final DiskWatch disk;
    private final HttpStep http;
    private final RegistrationStep registration;
    private final CoreSteps base;

    private final PartitionsStep partitions;
    private final ListenersStep listeners;
    private final StepSequence steps;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicReference<StartFailure> failure = new AtomicReference<>();
    private volatile boolean serving; // volatile: set by the starting thread, read by the stopping one
    private volatile boolean stopWanted; // volatile: set by the stopping thread, read by the starting one

    private ClusterNode(LoadedConfig loaded, FileStore files, List<Function<FeatureContext, Feature>> furtherFeatures) {
        this.config = loaded.config();
        this.metrics = new NodeMetrics(config.identity().id(), Release.VERSION);
        var certificate = new CertificateStep(config, health, tasks);
        this.http = new HttpStep(config, certificate, health, metrics, openFiles.httpPort());
        var addresses = new AddressesStep(config);
        var threads = new ThreadsStep(config, tasks);
        threads.stateMemory().limitLoading(StoredStateCheck.ceilingBytes(), this::stateTooLarge);
        this.disk = diskWatch(threads);
        var calls = new CallMetrics(metrics.registry());
        var data = new DataDirectoryStep(
                config,
                openFiles.bound(files, config.storage().directory()),
                metrics.times()::flushed,
                threads.watch(),
                threads.clock().instants());

        var peers = new PeerListenerStep(config, addresses, threads, certificate, openFiles);
        var quorum =
                new QuorumStep(config, addresses, threads, data, peers, health, () -> stopWanted, this::voterFailed);
        var metadata = new MetadataStep(config.identity().id(), peers, quorum, tasks, this::metadataDiverged);
        var controller = new ControllerStep(config, threads, peers, metadata);
        this.registration = new RegistrationStep(
                config, addresses, data, metadata, controller, tasks, () -> stopWanted, this::fail);
        registration.onOffline(disk::failed);
        registration.reportDiskState(disk::space);
        var access = new AccessStep(config, metadata, controller, certificate, changes, health, tasks);
        this.base = new CoreSteps(config, threads, data, peers, metadata, controller, registration, access);
        var node = new NodeContext(base, disk, metrics, health);
        var push = new PushStep(node);
        var features = new Features(node, furtherFeatures);
        this.partitions =
                new PartitionsStep(base, push, features, changes, () -> stopWanted, this::metadataApplyFailed);
        var upkeep = new UpkeepStep(node, partitions, disk, features.queues);
        var logLevel = new LiveLogLevel(config);
        changes.listen(() -> logLevel.follow(base.image()));
        var services = new ServicesStep(partitions, features, changes, disk, loaded.settings());
        this.listeners = new ListenersStep(base, addresses, services, calls, openFiles.clients());
        List<NodeStep> sequence = new ArrayList<>(List.of(certificate, http, addresses, threads, data, peers));
        sequence.addAll(List.of(new StatusStep(base, push, health), quorum, metadata, controller, registration));
        sequence.addAll(List.of(new BaselineStep(base, () -> stopWanted, this::starting), push));
        sequence.add(new ClockStep(base, health));
        sequence.addAll(features.all);
        var latency = new LatencyStep(base, push, tasks, health);
        var progress = new ProgressStep(base, push, latency, health, listeners::progressChanged);
        sequence.addAll(List.of(partitions, upkeep, new ScrubStep(node), latency, progress));
        sequence.addAll(List.of(access, services, listeners));
        sequence.add(new ConsoleStep(config, http, services, access, calls));
        this.steps = new StepSequence(sequence, this::starting);
    }

    private void starting(String step) {
        health.report(COMPONENT, "STARTING", "the node is starting: " + step);
    }

    private DiskWatch diskWatch(ThreadsStep threads) {
        return new DiskWatch(
                config.disk(),
                config.identity().id(),
                config.storage().directory(),
                health,
                shortage -> threads.loops().diskFull(shortage.orElse(null)));
    }

    /** Creates a node without starting it. */
    public static ClusterNode of(LoadedConfig loaded) {
        return new ClusterNode(loaded, new RealFiles(), List.of());
    }

    /** Creates a node for tests, which cannot describe its settings. */
    public static ClusterNode of(NodeConfig config) {
        return of(config, new RealFiles());
    }

    /** Creates a node whose logs use the given file store, so that tests can inject faults. */
    public static ClusterNode of(NodeConfig config, FileStore files) {
        return new ClusterNode(new LoadedConfig(config, List.of()), files, List.of());
    }

    /** Creates a node with an additional feature, which starts after the built-in ones. */
    public static ClusterNode with(NodeConfig config, Function<FeatureContext, Feature> feature) {
        return new ClusterNode(new LoadedConfig(config, List.of()), new RealFiles(), List.of(feature));
    }

    /**
     * Starts all steps, and returns once the node serves requests or was stopped.
     *
     * @throws StartFailure for a problem that the operator can fix
     */
    public void start() throws Exception {
        try {
            if (!steps.start()) {
                return;
            }
        } catch (StartFailure e) {
            StartFailure cause = failure.get(); // If a fatal failure ended the step, it is the real cause.
            throw cause == null ? e : cause;
        }
        bindMetrics();
        MemoryCheck.warn(config.memory());
        health.countReplicasBehind(this::replicasBehind);
        health.watchStallMark(() -> base.image()
                .broker(base.nodeId())
                .filter(BrokerImage::isStalled)
                .isPresent());
        health.clear(COMPONENT);
        serving = true;
        LOG.info(
                "node {} ready in {} ms: {} http {}",
                config.identity().id(),
                Uptime.millis(),
                listeners.describe(),
                http.address());
    }

    /** A partition without a leader does not count, because there is nothing to catch up with. Nor does a dispensable slow replica (P53). */
    private long replicasBehind() {
        MetadataImage image = base.image();
        return image.topics().all().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(partition -> partition.hasLeader()
                        && partition.outOfSync().contains(config.identity().id()))
                .filter(partition -> !SlowReplicas.isDispensable(
                        image, partition, config.identity().id()))
                .count();
    }

    /** Stops all steps. It is safe to call twice, during the start, and from any thread. */
    public void stop() {
        stopWanted = true;
        health.report(COMPONENT, "STOPPING", "the node is shutting down");
        leave();
        steps.stop();
        metrics.close();
        stopped.countDown();
    }

    /** Hands over this node's leaderships before the steps stop, unless the node stops because of a failure. */
    private void leave() {
        if (!serving || failure.get() != null) {
            return;
        }
        serving = false;
        try {
            registration.leave();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns when the node has been stopped. */
    public void awaitStopped() throws InterruptedException {
        stopped.await();
    }

    /** Returns the failure that made the node stop itself, if any. */
    public Optional<StartFailure> failure() {
        return Optional.ofNullable(failure.get());
    }

    /** Returns the HTTP port that was bound. */
    public int httpPort() {
        return http.address().port();
    }

    /** Returns a listener's bind address, with the port that was bound. */
    public HostPort address(String listener) {
        return listeners.bound(listener);
    }

    @Override
    public void close() {
        stop();
    }

    private void bindMetrics() {
        var scraped = new ScrapedPartitions(
                partitions.partitions().table(), base.threads().stateMemory());
        var perPartition = new PartitionMetrics(
                partitions.partitions().table(), scraped, base.threads().clock());
        perPartition.bindCounts(metrics.registry());
        metrics.collect(perPartition);
        var replication = new ReplicationMetrics(
                config.identity().id(),
                base.metadata().source()::image,
                partitions.partitions(),
                scraped,
                base.controller()::isActive);
        replication.bindCounts(metrics.registry());
        metrics.collect(replication);

        metrics.collect(new StallMetrics(base.nodeId(), base::image, health::progress));
        var gauges = new NodeGauges(metrics.registry());
        gauges.bindTasks(tasks);
        gauges.bindClock(base.threads().clock());
        CertificateStep certificate = base.access().certificate();
        gauges.bindCertificates(certificate::isExpiring, certificate::secondsLeft);
        gauges.bindDisk(disk, config.storage().directory());
        gauges.bindMetadata(partitions.partitions().follower());
        gauges.bindVoter(health);
        gauges.bindChunks();
        gauges.bindFlushes(base.data().directory());
        PushMetrics.bind(metrics.registry(), base.threads().push());
        gauges.bindAccess(listeners::refusedConnections, base.access()::unchecked);
        Runnable follower = metrics.refusals()
                .follower(
                        RecentRefusals.Kind.CONNECTIONS_PER_ADDRESS,
                        listeners::refusedConnections,
                        "from an address that its log names");
        var unused = base.threads().timer().every("counting refused connections", Duration.ofSeconds(1), follower::run);
        openFiles.bind(metrics, base.threads());
        metrics.bindProcess();
    }

    private void voterFailed(Throwable cause) {
        if (cause instanceof StartFailure known) {
            fail(known);
            return;
        }
        if (cause instanceof RaftStartException known) {
            fail(RaftFailures.toStartFailure(config.storage().raftDirectory(), known));
            return;
        }
        LOG.error("this node's metadata quorum voter failed, so the node is shutting down", cause);
        fail(new StartFailure(
                Reason.QUORUM_UNAVAILABLE,
                "the metadata quorum's voter on this node failed: " + withRoot(cause),
                "check the disk of raft.directory, then restart the node",
                cause));
    }

    /** Appends the root cause's message, because Ratis wraps the operating system's error in its own exceptions. */
    private static String withRoot(Throwable cause) {
        Throwable root = Throwables.getRootCause(cause);
        return root == cause ? String.valueOf(cause.getMessage()) : cause.getMessage() + ": " + root.getMessage();
    }

    private void stateTooLarge(long storedBytes) {
        fail(StoredStateCheck.failure(
                config.identity().id(), storedBytes, Runtime.getRuntime().maxMemory()));
    }

    private void metadataApplyFailed(Throwable cause) {
        fail(new StartFailure(
                Reason.UNKNOWN_SERVER_ERROR,
                "this node could not apply a metadata change: " + cause,
                "see the node's log for details, then restart the node",
                cause));
    }

    private void metadataDiverged(String detail) {
        fail(new StartFailure(
                Reason.DIRECTORY_FOREIGN,
                "this node's metadata has diverged from the cluster's: " + detail,
                "check that quorum.voters does not name the voters of another cluster"));
    }

    /** Stops the node on another thread. The process then exits with the first failure that was reported. */
    private void fail(StartFailure why) {
        if (failure.compareAndSet(null, why)) {
            health.reportFatal(COMPONENT, why.reason().name(), String.valueOf(why.getMessage()));
            Thread.ofPlatform().name("stop-after-failure").daemon().start(this::stop);
        }
    }
}
