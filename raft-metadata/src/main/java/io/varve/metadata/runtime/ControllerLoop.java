// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.runtime;

import io.varve.loop.Loop;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.HeartbeatReply;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.QuorumListener;
import io.varve.metadata.QuorumState;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.BrokerPort;
import io.varve.metadata.controller.CommandPort;
import io.varve.metadata.controller.CommandPort.Completion;
import io.varve.metadata.controller.ControllerCore;
import io.varve.metadata.controller.ControllerSettings;
import io.varve.metadata.controller.DialResult;
import io.varve.metadata.controller.HeartbeatAnswer;
import io.varve.metadata.controller.RemovalScrubs;
import io.varve.metadata.controller.ReplicaAnswer;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.progress.Backlog;
import io.varve.metadata.progress.Findings;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import io.varve.proto.v1.ErrorReason;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The controller of this voter: the loop around {@link ControllerCore}. <i>Thread-safe.</i>
 *
 * <p>Every future fails with a {@link MetadataRejection} when the call failed as a whole: {@code NOT_CONTROLLER} while this node is not the active
 * controller, outcome INDETERMINATE if it stopped being it while the call was in flight. Callbacks run on the controller's loop: do not block.
 */
public final class ControllerLoop implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ControllerLoop.class);

    private final MetadataQuorum quorum;
    private final int nodeId;
    private final NodeProbe nodes;
    private final ControllerCore core; // confined to the loop
    private final Loop loop;
    // A loss of leadership counts at once, whatever the loop still believes: this node is the active controller while
    // both terms are the same.
    private volatile long leadingTerm; // volatile: written by the quorum's threads, read by every thread
    private volatile long activeTerm; // volatile: written by the loop, read by every thread
    private volatile boolean closed; // volatile: any thread closes
    private volatile long supersedingTerm; // volatile: written by the progress monitor, read by every thread
    private volatile Commits commits = new Commits(); // volatile: replaced in each term, read by the progress monitor
    private volatile Map<Integer, Long> markLeftMillis = Map.of(); // volatile: written by the loop, read by diagnostics
    private LongSupplier lagNanos = () -> 0; // confined to the loop
    private @Nullable Healing healing; // confined to the loop
    private @Nullable RemovalScrubs scrubs; // confined to the loop

    private ControllerLoop(
            Loop.Factory loops,
            MetadataQuorum quorum,
            int nodeId,
            UUID incarnation,
            ControllerSettings settings,
            NodeProbe nodes,
            TaskWatch watch) {
        this.quorum = quorum;
        this.nodeId = nodeId;
        this.nodes = nodes;
        this.core = new ControllerCore(nodeId, incarnation, new Log(), new Nodes(), quorum::image, settings);
        this.loop = loops.open("controller", this::noteTerm, failure -> watch.broke("controller", failure));
    }

    /**
     * Starts the controller, which becomes active whenever this node's voter leads.
     *
     * @param incarnation the random id of this process
     */
    public static ControllerLoop start(
            Loop.Factory loops,
            MetadataQuorum quorum,
            int nodeId,
            UUID incarnation,
            ControllerSettings settings,
            NodeProbe nodes,
            TaskWatch watch) {
        var started = new ControllerLoop(loops, quorum, nodeId, incarnation, settings, nodes, watch);
        quorum.addListener(started.new Leadership());
        RepeatedTask.start(started.loop, "the controller", settings.tick(), watch, started::tick);
        return started;
    }

    /** Extends the session of every node by the nanoseconds for which its heartbeats may have waited on this node. */
    public void allowForLag(LongSupplier nanos) {
        loop.post(() -> lagNanos = nanos);
    }

    /** Lets this controller heal the cluster whenever it is active and the cluster's configs ask for it. Call it at most once. */
    public void supportHealing(HealingSupport support) {
        loop.post(() -> healing = new Healing(loop, core, quorum::image, support));
    }

    private void tick() {
        core.tick(loop.nowNanos(), lagNanos.getAsLong());
        markLeftMillis = core.markLeftMillis(loop.nowNanos());
        if (healing != null) {
            healing.tick();
        }
        tickScrubs(core.activeTerm());
    }

    private void tickScrubs(long term) {
        if (scrubs != null && scrubs.term() != term) {
            scrubs.stop();
            scrubs = null;
        }
        if (term != 0) {
            scrubs = scrubs == null ? new RemovalScrubs(new Nodes(), term) : scrubs;
            scrubs.tick(quorum.image(), loop.nowNanos());
        }
    }

    /** Returns, for each marked node that has recovered, the milliseconds until it loses its mark (P51). */
    public Map<Integer, Long> markLeftMillis() {
        return markLeftMillis;
    }

    /** Returns whether this node is the active controller. The result may be stale immediately. */
    public boolean isActive() {
        return activeTerm != 0 && activeTerm == leadingTerm && activeTerm >= supersedingTerm;
    }

    /** Passes on this voter's conclusions from the progress reports, if its controller is active. */
    public void found(Findings findings) {
        if (isActive()) {
            loop.offer(() -> core.onFindings(findings, loop.nowNanos()));
        }
    }

    /** A peer knows a controller of this term. A voter whose disk hangs cannot record a new term, so its Raft server may never report it (P67). */
    public void learnTerm(long term) {
        if (term > supersedingTerm) {
            supersedingTerm = term;
            loop.post(() -> {
                if (core.activeTerm() != 0 && core.activeTerm() < term) {
                    core.onNotLeader();
                }
            });
        }
    }

    /** Returns how many commands this controller has submitted and completed since it last gained or lost the leadership. */
    public Backlog commits() {
        Commits now = commits;
        return new Backlog(now.submitted.get(), now.completed.get());
    }

    private static final class Commits {
        final AtomicLong submitted = new AtomicLong();
        final AtomicLong completed = new AtomicLong();
    }

    /** Returns whether this loop was closed, on shutdown or on the voter's removal. A node that becomes a voter again gets a new loop. */
    public boolean isClosed() {
        return closed;
    }

    /** Returns the node that this voter believes to be the active controller, or 0. */
    public int hint() {
        return quorum.leader().nodeId();
    }

    /**
     * Records a heartbeat, and unfences a node that has applied its own registration. The future does not wait for the unfencing. It fails with
     * {@code STALE_BROKER_EPOCH} if the node has registered again.
     */
    public CompletableFuture<HeartbeatReply> heartbeat(BrokerHeartbeat heartbeat) {
        var reply = new CompletableFuture<HeartbeatReply>();
        offer(
                () -> {
                    var answer = core.onHeartbeat(heartbeat, loop.nowNanos());
                    if (answer instanceof HeartbeatAnswer.Accepted accepted) {
                        if (healing != null) {
                            healing.onHeartbeat(heartbeat);
                        }
                        reply.complete(accepted.reply());
                    } else if (answer instanceof HeartbeatAnswer.Refused refused) {
                        reply.completeExceptionally(refused.rejection());
                    }
                },
                reply);
        return reply;
    }

    /** Reports that a registration's heartbeat stream has closed. */
    public void heartbeatStreamClosed(BrokerRef broker) {
        loop.post(() -> core.onHeartbeatStreamBroken(broker, loop.nowNanos()));
    }

    /** The stream that carried this node's own heartbeats to a voter was closed, after that voter had answered on it. */
    public void voterDisconnected(int voter) {
        quorum.image().broker(voter).ifPresent(broker -> heartbeatStreamClosed(new BrokerRef(voter, broker.epoch())));
    }

    /** Completes normally when the command was applied, even if the state machine refused it. */
    public CompletableFuture<ApplyReply> execute(MetadataCommand command) {
        var reply = new CompletableFuture<ApplyReply>();
        offer(
                () -> core.execute(command, new Completion() {
                    @Override
                    public void applied(ApplyReply applied) {
                        reply.complete(applied);
                    }

                    @Override
                    public void failed(MetadataRejection rejection) {
                        reply.completeExceptionally(rejection);
                    }
                }),
                reply);
        return reply;
    }

    private void offer(Runnable event, CompletableFuture<?> reply) {
        if (!isActive() || !loop.offer(event)) {
            reply.completeExceptionally(notController());
        }
    }

    private MetadataRejection notController() {
        int leader = hint();
        return MetadataRejection.notApplied(
                ErrorReason.ERROR_REASON_NOT_CONTROLLER,
                "node " + nodeId + " is not the active controller"
                        + (leader == 0 || leader == nodeId ? "; there is none yet" : "; node " + leader + " is"));
    }

    /** Connects the core to the quorum. */
    private final class Log implements CommandPort {

        @Override
        public void submit(MetadataCommand command, Completion completion) {
            if (command.body() instanceof FenceBrokers fence) {
                fence.brokers().forEach(broker -> LOG.info("fencing node {}: {}", broker.nodeId(), fence.reason()));
            }
            Commits counted = commits;
            counted.submitted.incrementAndGet();
            var unused = quorum.submit(command.nowMillis() == 0 ? command.at(loop.nowMillis()) : command)
                    .whenComplete((reply, failure) -> {
                        if (failure == null) {
                            counted.completed.incrementAndGet();
                        } else {
                            counted.submitted.decrementAndGet(); // A failure is no progress.
                        }
                        loop.post(() -> answer(completion, reply, failure));
                    });
        }

        @Override
        public Set<Integer> voters() {
            return quorum.state().voters().stream()
                    .map(QuorumState.Voter::nodeId)
                    .collect(Collectors.toUnmodifiableSet());
        }
    }

    private static void answer(Completion completion, @Nullable ApplyReply reply, @Nullable Throwable failure) {
        if (reply != null) {
            completion.applied(reply);
            return;
        }
        var cause = failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        completion.failed(
                cause instanceof MetadataRejection rejection
                        ? rejection
                        : MetadataRejection.indeterminate(
                                ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR, "the metadata quorum failed: " + cause));
    }

    private void noteTerm() {
        long before = activeTerm;
        activeTerm = core.activeTerm();
        if (before != activeTerm) {
            LOG.info(
                    "node {} is {}",
                    nodeId,
                    activeTerm == 0
                            ? "no longer the active controller"
                            : "the active controller in term " + activeTerm);
        }
    }

    /** Stops the controller and fails the commands in flight. Idempotent. */
    @Override
    public void close() {
        closed = true;
        loop.post(() -> {
            core.onNotLeader();
            if (healing != null) {
                healing.stop();
            }
        });
        loop.close();
    }

    /** Receives leadership changes on the quorum's threads. */
    private final class Leadership implements QuorumListener {

        @Override
        public void onLeaderReady(long term) {
            leadingTerm = term;
            commits = new Commits();
            loop.post(() -> {
                if (!closed) {
                    core.onLeaderReady(term, loop.nowNanos());
                }
            });
        }

        @Override
        public void onNotLeader() {
            leadingTerm = 0;
            commits = new Commits();
            loop.post(core::onNotLeader);
        }

        @Override
        public void onFatal(Throwable cause) {
            onNotLeader();
        }
    }

    /** Connects the core to the other nodes. */
    private final class Nodes implements BrokerPort, RemovalScrubs.Port {

        @Override
        public void scrub(int node, ScrubReplicaRequest request, Consumer<Optional<ScrubReplicaResponse>> result) {
            var unused = nodes.scrub(node, request)
                    .exceptionally(e -> Optional.empty())
                    .thenAccept(progress -> loop.post(() -> result.accept(progress)));
        }

        @Override
        public void submit(MetadataCommand command, Completion completion) {
            loop.post(() -> core.execute(command, completion));
        }

        @Override
        public void dial(BrokerRef broker) {
            var unused = nodes.dial(broker)
                    .exceptionally(e -> DialResult.SILENT)
                    .thenAccept(result -> loop.post(() -> {
                        LOG.trace("connection probe of node {}: {}", broker.nodeId(), result);
                        core.onDialed(broker, result, loop.nowNanos());
                    }));
        }

        @Override
        public void askReplica(BrokerRef broker, ReplicaId replica) {
            var unused = nodes.report(broker, replica)
                    .exceptionally(e -> new ReplicaAnswer.Unreachable())
                    .thenAccept(report -> loop.post(() -> {
                        LOG.debug("node {} reported {} for {}", broker.nodeId(), report, replica);
                        core.onReplicaReport(broker, replica, report, loop.nowNanos());
                    }));
        }
    }
}
