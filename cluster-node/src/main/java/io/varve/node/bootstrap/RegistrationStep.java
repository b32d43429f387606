// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.loop.LoopThread;
import io.varve.metadata.DiskSpace;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.NodeConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.registration.BrokerEpochs;
import io.varve.node.registration.BrokerSession;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogException;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers the node with the controller. The node then has a broker epoch, and is fenced until it has caught up with the metadata. */
final class RegistrationStep implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(RegistrationStep.class);
    private static final long LEAVE_SECONDS = 5;

    private final NodeConfig config;
    private final AddressesStep addresses;
    private final DataDirectoryStep data;
    private final MetadataStep metadata;
    private final ControllerStep controller;
    private final TaskWatch tasks;
    private final BooleanSupplier stopWanted;
    private final Consumer<StartFailure> onFatal;
    private volatile Consumer<Boolean> onIsolated = isolated -> {}; // volatile: set at the start, read by the session
    private volatile Consumer<LogException> onOffline = cause -> {}; // volatile: set at the start, read by I/O threads
    private volatile Supplier<DiskSpace> diskSpace =
            () -> DiskSpace.ENOUGH; // volatile: set at the start, read by the session
    private @Nullable BrokerSession session;
    private volatile boolean running; // volatile: written at the start, read by the session

    /**
     * @param stopWanted polled while there is no active controller
     * @param onFatal called if the node must shut down after it has registered
     */
    RegistrationStep(
            NodeConfig config,
            AddressesStep addresses,
            DataDirectoryStep data,
            MetadataStep metadata,
            ControllerStep controller,
            TaskWatch tasks,
            BooleanSupplier stopWanted,
            Consumer<StartFailure> onFatal) {
        this.config = config;
        this.addresses = addresses;
        this.data = data;
        this.metadata = metadata;
        this.controller = controller;
        this.tasks = tasks;
        this.stopWanted = stopWanted;
        this.onFatal = onFatal;
    }

    @Override
    public String name() {
        return "register";
    }

    @Override
    public void start() throws IOException, InterruptedException, StartFailure {
        BrokerSession started = new BrokerSession(
                LoopThread.factory(controller.clock()),
                controller.voters(),
                registration(),
                data.epochs(),
                config.cluster().membership(),
                tasks,
                new BrokerSession.Owner() {
                    @Override
                    public void metadataWanted(long index) {
                        metadata.source().wanted(index);
                    }

                    @Override
                    public void isolated(boolean isolated) {
                        onIsolated.accept(isolated);
                    }

                    @Override
                    public DiskSpace diskSpace() {
                        return diskSpace.get();
                    }

                    @Override
                    public void mustStop(MetadataError why) {
                        ended(why);
                    }
                });
        session = started;
        started.start();
        awaitRegistered(started);
        running = true;
        data.directory()
                .onOffline(
                        cause -> { // P36
                            started.directoryFailed();
                            onOffline.accept(cause);
                        });
    }

    private void awaitRegistered(BrokerSession started) throws InterruptedException, StartFailure {
        try {
            StepSequence.await(
                    started.registered(),
                    stopWanted,
                    "the node was stopped before it could register with a controller",
                    () -> LOG.warn("there is no active controller yet; waiting for one to register with"));
        } catch (ExecutionException e) {
            throw e.getCause() instanceof MetadataRejection rejection
                    ? failure(rejection.error())
                    : new StartFailure(Reason.UNKNOWN_SERVER_ERROR, "the registration failed: " + e.getCause(), "", e);
        }
    }

    /** Adds a listener that is called on the session's thread when this node loses or regains contact with the controller. */
    void onIsolated(Consumer<Boolean> listener) {
        onIsolated = onIsolated.andThen(listener);
    }

    /** Sets the listener that is called once, on an I/O thread, if the data directory goes offline. */
    void onOffline(Consumer<LogException> listener) {
        onOffline = listener;
    }

    /** Sets the source of the disk state that heartbeats report. */
    void reportDiskState(Supplier<DiskSpace> space) {
        diskSpace = space;
    }

    BrokerSession session() {
        return Objects.requireNonNull(session);
    }

    BrokerRef broker() {
        return session().current();
    }

    /** Moves this node's leaderships to other nodes, with a timeout. It does nothing if no other node is eligible or this one was never unfenced. */
    void leave() throws InterruptedException {
        BrokerSession leaving = session;
        if (leaving == null || !running || !leaving.unfenced().isDone() || !hasEligiblePeer()) {
            return;
        }
        long begin = System.nanoTime();
        try {
            leaving.leave().get(LEAVE_SECONDS, TimeUnit.SECONDS);
            LOG.info(
                    "moved this node's partition leaderships to other nodes in {} ms",
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));
        } catch (TimeoutException e) {
            LOG.warn(
                    "could not move this node's partition leaderships within {} s; shutting down anyway",
                    LEAVE_SECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException("the graceful shutdown failed unexpectedly", e);
        }
    }

    private boolean hasEligiblePeer() {
        return metadata.source().image().brokers().values().stream()
                .anyMatch(b -> b.id() != config.identity().id() && b.eligible());
    }

    @Override
    public void stop() {
        if (session != null) {
            session.close();
        }
    }

    private void ended(MetadataError why) {
        if (running) {
            onFatal.accept(failure(why));
        }
    }

    private StartFailure failure(MetadataError error) {
        Reason reason = switch (error.reason()) {
            case ERROR_REASON_DUPLICATE_BROKER_REGISTRATION, ERROR_REASON_STALE_BROKER_EPOCH ->
                Reason.DUPLICATE_BROKER_REGISTRATION;
            case ERROR_REASON_UNSUPPORTED_VERSION -> Reason.UNSUPPORTED_VERSION;
            default -> Reason.UNKNOWN_SERVER_ERROR;
        };
        String hint = error.hint().isEmpty()
                ? "set node.id to an id other than %d, or stop the other process that uses it"
                        .formatted(config.identity().id())
                : error.hint();
        return new StartFailure(reason, error.message(), hint);
    }

    private RegisterBroker registration() throws IOException {
        DataDirectory directory = data.directory();
        List<ReplicaId> damaged = directory.logs().values().stream()
                .filter(log -> log.damage().isPresent())
                .map(log -> new ReplicaId(log.id().topicId(), log.id().partition()))
                .toList();
        BrokerEpochs epochs = data.epochs();
        return new RegisterBroker(
                config.identity().id(),
                new BrokerImage.Identity(directory.identity().directoryId(), UUID.randomUUID()),
                addresses.endpoints(),
                config.identity().rack(),
                FeatureRange.SUPPORTED,
                epochs.stored(),
                data.stoppedCleanly(),
                damaged);
    }
}
