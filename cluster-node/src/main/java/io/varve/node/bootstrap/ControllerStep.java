// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.loop.LoopClock;
import io.varve.metadata.Controller;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.MetadataSource;
import io.varve.metadata.balance.Plan;
import io.varve.metadata.balance.PlanTask;
import io.varve.metadata.controller.ControllerSettings;
import io.varve.metadata.controller.SlowNodeSettings;
import io.varve.metadata.runtime.ControllerLoop;
import io.varve.metadata.runtime.HealingSupport;
import io.varve.node.config.NodeConfig;
import io.varve.node.control.ControllerClient;
import io.varve.node.control.ControllerGrpcService;
import io.varve.node.control.NetworkLag;
import io.varve.node.control.NodeDialler;
import io.varve.node.control.Voters;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import io.varve.proto.Uuids;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs a controller while this node is a voter, and the client that reaches the active controller on the quorum's leader. */
final class ControllerStep implements NodeStep, QuorumStep.Listener {

    /** The timeout of one command on one voter. */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(3);

    /** How long a command is retried while there is no active controller. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(10);

    private static final int DIAL_THREADS = 8;

    /** Healing acts only when no node has started or stopped for this many session timeouts. */
    private static final int STEADY_SESSIONS = 10;

    private static final String HEALING_COMPONENT = "healing";

    private final NodeConfig config;
    private final ThreadsStep threads;
    private final PeerListenerStep peers;
    private final MetadataStep metadata;
    private final ExecutorService dials = ThreadPools.fixed("dial", DIAL_THREADS);
    private @Nullable ControllerGrpcService service; // guarded by this
    private boolean stopped; // guarded by this
    private @Nullable HealingSupport healing; // guarded by this
    private volatile @Nullable ControllerLoop localLoop; // volatile: written under the lock, read by every thread
    private @Nullable Voters voters;
    private @Nullable ControllerClient client;
    private @Nullable Controller controller;

    ControllerStep(NodeConfig config, ThreadsStep threads, PeerListenerStep peers, MetadataStep metadata) {
        this.config = config;
        this.threads = threads;
        this.peers = peers;
        this.metadata = metadata;
    }

    /** Returns the clock that stamps commands. */
    LoopClock clock() {
        return threads.clock();
    }

    @Override
    public String name() {
        return "controller";
    }

    @Override
    public void start() {
        Voters newVoters = new Voters(
                config.identity().id(),
                this::order,
                peers.channels(),
                () -> localLoop,
                ATTEMPT_TIMEOUT,
                config.cluster().membership().heartbeatInterval().multipliedBy(2));
        voters = newVoters;
        metadata.quorum().listen(this);
        metadata.known().listen(newVoters::changed);
        MetadataSource source = metadata.source();
        ControllerClient newClient =
                ControllerClient.start(threads.watchedLoops(), newVoters, source, COMMAND_TIMEOUT, threads.tasks());
        client = newClient;
        controller = new Controller(newClient::execute, source::image, Uuids::random);
    }

    @Override
    public synchronized void gained(MetadataQuorum quorum) {
        if (stopped) {
            return;
        }
        var membership = config.cluster().membership();
        var settings = ControllerSettings.ofSession(membership.sessionTimeout())
                .with(SlowNodeSettings.ofThreshold(membership.slowThreshold()));
        ControllerLoop loop = ControllerLoop.start(
                threads.watchedLoops(),
                quorum,
                config.identity().id(),
                UUID.randomUUID(),
                settings,
                new NodeDialler(config.identity().id(), peers.channels(), dials, settings.dialTimeout()),
                threads.tasks());
        loop.allowForLag(new NetworkLag(threads.network().afterSockets(), System::nanoTime));
        if (healing != null) {
            loop.supportHealing(healing);
        }
        ControllerGrpcService serving = new ControllerGrpcService(loop);
        localLoop = loop;
        service = serving;
        peers.listener().add(serving);
        voters().changed();
    }

    @Override
    public synchronized void lost() {
        if (service != null) {
            peers.listener().remove(service);
            service = null;
        }
        ControllerLoop former = localLoop;
        localLoop = null;
        if (former != null) {
            former.close();
        }
        if (!stopped) {
            voters().changed();
        }
    }

    /** Lets this node's controller heal the cluster. The planner needs the broker, which starts later than the controller. */
    synchronized void supportHealing(Function<PlanTask, CompletableFuture<Plan>> planner, NodeHealth health) {
        Duration steady = config.cluster().membership().sessionTimeout().multipliedBy(STEADY_SESSIONS);
        HealingSupport support = new HealingSupport(
                planner, steady, status -> health.warnOrClear(HEALING_COMPONENT, HealthReason.HEALING, status));
        healing = support;
        ControllerLoop own = localLoop;
        if (own != null) {
            own.supportHealing(support);
        }
    }

    /** Returns the voters in the order in which to try them, beginning with this node if it is one. */
    private List<Integer> order() {
        int self = config.identity().id();
        Stream<Integer> own = localLoop != null ? Stream.of(self) : Stream.empty();
        List<Integer> order = Stream.concat(
                        own, metadata.known().toAsk().stream().filter(voter -> voter != self))
                .toList();
        return order.isEmpty() ? List.of(self) : order;
    }

    Controller controller() {
        return Objects.requireNonNull(controller);
    }

    /** Returns whether this node runs the active controller. */
    boolean isActive() {
        ControllerLoop own = localLoop;
        return own != null && own.isActive();
    }

    /** Returns this node's controller, whether it is active or not, or empty on an observer. */
    Optional<ControllerLoop> own() {
        return Optional.ofNullable(localLoop);
    }

    ControllerClient client() {
        return Objects.requireNonNull(client);
    }

    Voters voters() {
        return Objects.requireNonNull(voters);
    }

    @Override
    public void stop() throws InterruptedException {
        if (client != null) {
            client.close();
        }
        if (voters != null) {
            voters.close();
        }
        ControllerLoop last;
        synchronized (this) {
            stopped = true;
            last = localLoop;
        }
        if (last != null) {
            last.close();
        }
        ThreadPools.stop("dial", dials);
    }
}
