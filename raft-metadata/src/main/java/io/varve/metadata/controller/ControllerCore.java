// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.HeartbeatReply;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.ActivateController;
import io.varve.metadata.command.CommandBody.BeginShutdown;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.RaiseFeatureLevel;
import io.varve.metadata.command.CommandBody.RaiseToBaseline;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.command.CommandBody.ReportDamage;
import io.varve.metadata.command.CommandBody.SetBrokerDuty;
import io.varve.metadata.command.CommandBody.TakeDirectoryOffline;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.CommandPort.Completion;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.RequestId;
import io.varve.metadata.machine.Baseline;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.metadata.machine.Generations;
import io.varve.metadata.progress.Findings;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The controller of one node. <i>Confined to the controller's loop.</i>
 *
 * <pre>
 * inactive   -> activating   this voter leads and has applied everything of earlier terms
 * activating -> active       its ActivateController, of this term, was applied: a majority answers in this term
 * activating, active -> inactive   this voter no longer leads; commands in flight fail with NOT_CONTROLLER
 * </pre>
 *
 * <p>Everything it decides by itself carries the term in which it was activated, and is refused by the machine in any
 * other, so that a decision queued before a loss of leadership can do no harm after it.
 */
public final class ControllerCore {

    private static final long NONE = 0;
    private static final String GONE =
            "its peer port refused two connections, or did not respond after its connection closed";

    private final int nodeId;
    private final UUID incarnation;
    private final CommandPort port;
    private final Supplier<MetadataImage> image;
    private final LastHeartbeats contacts = new LastHeartbeats();
    private final FencingPolicy liveness;
    private final FailureProbe dialling;
    private final ShutdownWatch shutdown = new ShutdownWatch();
    private final PartitionCapacity capacity = new PartitionCapacity();
    private final BalancedRecovery recovery;
    private final LeaderBalance balance;
    private final SlowNodePolicy slowNodes;
    private final ImageComparison comparison;
    private final TermConfirmation confirmation;

    // Invariant: at most one of the two is not NONE.
    private long activatingTerm = NONE;
    private long activeTerm = NONE;
    private boolean activationInFlight;
    private final Set<Pending> pending = new LinkedHashSet<>();
    // Decisions in flight, so that none is submitted twice concurrently.
    private final Set<CommandBody> deciding = new LinkedHashSet<>();
    private final Set<BrokerRef> fencing = new LinkedHashSet<>();
    // The last index at which each registration was seen fenced. begunIndex covers the others: no entry of an earlier
    // term follows it, and this controller unfences a node only after it has seen it fenced.
    private final Map<BrokerRef, Long> fencedIndex = new LinkedHashMap<>();
    private long begunIndex;
    private boolean electing;
    private boolean balancing;
    private boolean begun;
    // Whether the cluster is new and its feature level is still to be raised. Its first topic may precede its last
    // voter.
    private boolean forming;
    private boolean marking;

    /** @param image supplies the newest image applied on this node */
    public ControllerCore(
            int nodeId,
            UUID incarnation,
            CommandPort port,
            BrokerPort brokers,
            Supplier<MetadataImage> image,
            ControllerSettings settings) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.port = port;
        this.image = image;
        this.liveness = new FencingPolicy(contacts, settings.session());
        this.dialling = new FailureProbe(brokers, settings);
        this.recovery = new BalancedRecovery(brokers);
        this.balance = new LeaderBalance(settings.session().toNanos());
        this.slowNodes = new SlowNodePolicy(settings.slowNodes());
        this.comparison = new ImageComparison(port, settings.compareInterval().toNanos());
        this.confirmation = new TermConfirmation(port, settings.session());
    }

    /** A caller's command in flight. It fails when the leadership is lost. */
    private final class Pending implements Completion {
        private final CommandBody body;
        private final Completion completion;

        Pending(CommandBody body, Completion completion) {
            this.body = body;
            this.completion = completion;
        }

        @Override
        public void applied(ApplyReply reply) {
            if (pending.remove(this)) {
                capacity.ended(body);
                completion.applied(reply);
            }
        }

        @Override
        public void failed(MetadataRejection rejection) {
            if (pending.remove(this)) {
                capacity.ended(body);
                completion.failed(rejection);
            }
        }
    }

    /** Returns the term in which this controller is active, or 0. */
    public long activeTerm() {
        return activeTerm;
    }

    public void onLeaderReady(long term, long nowNanos) {
        renounce();
        activatingTerm = term;
        confirmation.begin(nowNanos);
        activate();
    }

    public void onNotLeader() {
        renounce();
    }

    private void activate() {
        long term = activatingTerm;
        activationInFlight = true;
        var command = MetadataCommand.decidedBy(term, new ActivateController(nodeId, incarnation));
        port.submit(command, new Completion() {
            @Override
            public void applied(ApplyReply reply) {
                if (activatingTerm != term) {
                    return;
                }
                activationInFlight = false;
                if (reply.result().rejection().isPresent()) {
                    // Another term has begun, whose leader gets its own onLeaderReady.
                    activatingTerm = NONE;
                    return;
                }
                activatingTerm = NONE;
                activeTerm = term;
            }

            @Override
            public void failed(MetadataRejection rejection) {
                if (activatingTerm == term) {
                    activationInFlight = false; // the next tick tries again
                }
            }
        });
    }

    /** Starts a session for every unfenced node, on the first event after activation that carries a time. */
    private void begin(long nowNanos) {
        if (begun) {
            return;
        }
        begun = true;
        var now = image.get();
        liveness.reset(now, nowNanos);
        begunIndex = now.index();
        comparison.begin(nowNanos);
        // A heartbeat stream may have broken before this controller became active.
        FencingPolicy.unfenced(now).forEach(broker -> dialling.suspect(broker, nowNanos));
    }

    private void renounce() {
        activatingTerm = NONE;
        activeTerm = NONE;
        activationInFlight = false;
        begun = false;
        forming = false;
        deciding.clear();
        fencing.clear();
        electing = false;
        marking = false;
        balancing = false;
        fencedIndex.clear();
        dialling.clear();
        capacity.renounce();
        shutdown.clear();
        recovery.clear();
        balance.clear();
        slowNodes.clear();
        var failed = new ArrayList<>(pending);
        pending.clear();
        // Their entries may still be committed by the next leader.
        failed.forEach(p -> p.completion.failed(MetadataRejection.indeterminate(
                ErrorReason.ERROR_REASON_NOT_CONTROLLER, "node " + nodeId + " stopped being the active controller")));
    }

    /** Submits a caller's command, which is fenced by the epochs that it carries. */
    public void execute(MetadataCommand command, Completion completion) {
        if (activeTerm == NONE) {
            completion.failed(notActive());
            return;
        }
        var now = image.get();
        var refusal = tooNew(command.body()).or(() -> capacity.admit(now, command));
        if (refusal.isPresent()) {
            completion.failed(new MetadataRejection(refusal.get(), Outcome.OUTCOME_NOT_APPLIED));
        } else if (command.validateOnly()) {
            completion.applied(new ApplyReply(now.index(), now.term(), TopicRequests.dryRun(now, command)));
        } else {
            var one = new Pending(command.body(), completion);
            pending.add(one);
            port.submit(onceOnly(command), one);
        }
    }

    private Optional<MetadataError> tooNew(CommandBody body) {
        var now = image.get();
        if (body instanceof RaiseToBaseline raise) {
            return Baseline.refusal(now, port.voters(), raise);
        }
        var refusal = FeatureLevels.refusal(now, body).or(() -> Generations.refusal(now, body));
        if (refusal.isPresent() || !(body instanceof RaiseFeatureLevel)) {
            return refusal;
        }
        return port.voters().stream()
                .filter(voter -> now.broker(voter).isEmpty())
                .findFirst()
                .map(voter -> MetadataError.of(
                        ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                        "node " + voter
                                + " is a voter but has never registered, so the feature levels that it supports are unknown",
                        "start that node first"));
    }

    /** Adds a request id to a registration, so that a late duplicate cannot supersede the registration of a newer process. */
    private static MetadataCommand onceOnly(MetadataCommand command) {
        return command.requestId().isEmpty() && command.body() instanceof RegisterBroker r
                ? command.once(new RequestId(r.identity().incarnation(), 1))
                : command;
    }

    public Map<Integer, Long> markLeftMillis(long nowNanos) {
        return slowNodes.markLeftMillis(nowNanos);
    }

    private MetadataRejection notActive() {
        return MetadataRejection.notApplied(
                ErrorReason.ERROR_REASON_NOT_CONTROLLER, "node " + nodeId + " is not the active controller");
    }

    /** Handles a heartbeat and responds immediately. The node learns of any resulting change through the metadata. */
    public HeartbeatAnswer onHeartbeat(BrokerHeartbeat heartbeat, long nowNanos) {
        if (activeTerm == NONE) {
            return new HeartbeatAnswer.Refused(notActive());
        }
        begin(nowNanos);
        confirmation.observe(activeTerm, nowNanos);
        var now = image.get();
        var ref = heartbeat.broker();
        var refusal = notCurrent(now, ref);
        if (refusal.isPresent()) {
            return new HeartbeatAnswer.Refused(refusal.get());
        }
        contacts.touch(ref, nowNanos);
        dialling.onHeartbeat(ref);
        shutdown.reported(ref, heartbeat.appliedIndex());
        balance.onHeartbeat(ref, heartbeat.disk());
        slowNodes.onHeartbeat(heartbeat);
        var broker = now.broker(ref.nodeId()).orElseThrow();
        var liveness = broker.liveness();
        if (heartbeat.directoryFailed() && !liveness.directoryOffline()) {
            decide(new TakeDirectoryOffline(ref, "the node reported that its storage directory failed"));
        } else if (heartbeat.wantShutdown() && !liveness.shuttingDown()) {
            if (!shutdown.awaitsSlowReplicas(now, broker, nowNanos)) {
                decide(new BeginShutdown(ref));
            } else if (broker.duty() == Duty.ALL) {
                decide(new SetBrokerDuty(ref.nodeId(), Duty.FOLLOW)); // P54
            }
        } else if (!heartbeat.wantFence() && heartbeat.appliedIndex() >= ref.brokerEpoch()) {
            unfence(broker, ref);
        }
        if (broker.fenced()) {
            fencedIndex.put(ref, now.index());
        }
        boolean mayStop = heartbeat.wantShutdown() && liveness.shuttingDown() && shutdown.mayStop(now, ref);
        long wantedIndex = Math.max(begunIndex, fencedIndex.getOrDefault(ref, 0L));
        if (!confirmation.isConfirmed() && now.brokers().size() > 1) {
            wantedIndex = Long.MAX_VALUE; // A successor may have fenced the node at any later index.
        }
        return new HeartbeatAnswer.Accepted(
                new HeartbeatReply(activeTerm, broker.fenced(), mayStop, wantedIndex, capacity.onHeartbeat(heartbeat)));
    }

    private void unfence(BrokerImage broker, BrokerRef ref) {
        var liveness = broker.liveness();
        if (liveness.fenced() && !liveness.directoryOffline() && !liveness.shuttingDown()) {
            // The level precedes the node in the log, so that the first client of a new cluster finds every feature.
            raiseFeatureLevel(image.get());
            decide(new UnfenceBroker(ref));
        }
    }

    private static Optional<MetadataRejection> notCurrent(MetadataImage now, BrokerRef ref) {
        var broker = now.broker(ref.nodeId());
        if (broker.isEmpty() || broker.get().epoch() < ref.brokerEpoch()) {
            return Optional.of(MetadataRejection.notApplied(
                    ErrorReason.ERROR_REASON_BROKER_ID_NOT_REGISTERED,
                    "node " + ref.nodeId() + " is not registered with node epoch " + ref.brokerEpoch()));
        }
        return broker.get().epoch() == ref.brokerEpoch()
                ? Optional.empty()
                : Optional.of(MetadataRejection.notApplied(
                        ErrorReason.ERROR_REASON_STALE_BROKER_EPOCH,
                        "node " + ref.nodeId() + ": node epoch " + ref.brokerEpoch() + " is stale; the current one is "
                                + broker.get().epoch()));
    }

    /**
     * A heartbeat stream from or to this node was closed, so the node may be gone. An inactive controller remembers it, because
     * this is how it sees the end of its predecessor.
     */
    public void onHeartbeatStreamBroken(BrokerRef broker, long nowNanos) {
        dialling.closed(broker, nowNanos);
        if (activeTerm != NONE && FailureProbe.isLive(image.get(), broker)) {
            begin(nowNanos);
            dialling.suspect(broker, nowNanos);
        }
    }

    /** Handles the result of {@link BrokerPort#dial}. */
    public void onDialed(BrokerRef broker, DialResult result, long nowNanos) {
        if (activeTerm != NONE && dialling.dialed(broker, result, nowNanos)) {
            fence(dialling.gone(image.get()), GONE);
        }
    }

    /** Handles the response to {@link BrokerPort#askReplica}. */
    public void onReplicaReport(BrokerRef broker, ReplicaId replica, ReplicaAnswer answer, long nowNanos) {
        if (activeTerm == NONE) {
            return;
        }
        begin(nowNanos);
        recovery.answered(broker, replica, answer, nowNanos);
        if (answer instanceof ReplicaAnswer.Report && !electing) {
            // While an election is in flight, other partitions accumulate for the next batch.
            recovery.decide(image.get(), replica, nowNanos).ifPresent(one -> elect(List.of(one)));
        } else if (answer instanceof ReplicaAnswer.Unusable unusable) {
            decide(new ReportDamage(broker, List.of(replica), unusable.why()));
        }
    }

    /** Acts on what this voter has concluded from the nodes' progress reports. */
    public void onFindings(Findings findings, long nowNanos) {
        if (activeTerm == NONE) {
            return;
        }
        begin(nowNanos);
        // P68: a node's silence began before this term, so it gets no new session.
        fence(
                findings.unreachable().stream().filter(contacts::isUnheard).toList(),
                "most nodes have not reached it for a session timeout");
        slowNodes.found(findings).filter(mark -> !marking).ifPresent(mark -> {
            marking = true;
            decide(mark, () -> {
                marking = false;
                fencedIndex.put(mark.broker(), image.get().index()); // P66: no lease until the node has applied this.
            });
        });
    }

    /** Must be called every {@link ControllerSettings#tick}. */
    public void tick(long nowNanos) {
        tick(nowNanos, 0);
    }

    /** @param lagNanos how long heartbeats may have waited on this node before they were read */
    public void tick(long nowNanos, long lagNanos) {
        if (activatingTerm != NONE && !activationInFlight) {
            activate();
        }
        if (activeTerm == NONE) {
            return;
        }
        begin(nowNanos);
        confirmation.observe(activeTerm, nowNanos);
        var now = image.get();
        fence(dialling.gone(now), GONE);
        fence(liveness.toFence(now, nowNanos, lagNanos), "no heartbeat arrived within the session timeout");
        shutdown.retain(now);
        fencedIndex.keySet().removeIf(ref -> notCurrent(now, ref).isPresent());
        if (!electing) {
            elect(recovery.decide(now, nowNanos));
        }
        slowNodes.decide(now, nowNanos).forEach(this::decide);
        if (!balancing) {
            balance.decide(now, nowNanos).ifPresent(elections -> {
                balancing = true;
                decide(elections, () -> balancing = false);
            });
        }
        raiseFeatureLevel(now);
        comparison.tick(image.get(), activeTerm, nowNanos);
    }

    /** Raises a new cluster to the highest common feature level, because it has no older release to roll back to. */
    private void raiseFeatureLevel(MetadataImage now) {
        if (now.featureLevel() >= FeatureRange.SUPPORTED.max()) {
            return;
        }
        forming |= now.topics().byId().isEmpty();
        int common = forming ? FeatureLevels.common(now, port.voters()) : 0;
        if (common > 0) {
            int level = Math.min(FeatureRange.SUPPORTED.max(), common);
            forming = level > now.featureLevel();
            if (forming) {
                decide(new RaiseFeatureLevel(level));
            }
        }
    }

    private void fence(List<BrokerRef> brokers, String why) {
        var these = new ArrayList<>(brokers);
        these.removeAll(fencing);
        if (!these.isEmpty()) {
            fencing.addAll(these);
            decide(new FenceBrokers(these, why), () -> {
                fencing.removeAll(these);
                these.forEach(ref -> fencedIndex.put(ref, image.get().index()));
            });
        }
    }

    private void elect(List<PartitionToElect> elections) {
        if (!elections.isEmpty()) {
            electing = true;
            decide(new ElectLeaders(ElectionType.UNCLEAN, elections), () -> electing = false);
        }
    }

    private void decide(CommandBody body) {
        if (deciding.add(body)) {
            decide(body, () -> deciding.remove(body));
        }
    }

    private void decide(CommandBody body, Runnable onDone) {
        port.submit(MetadataCommand.decidedBy(activeTerm, body), new Completion() {
            @Override
            public void applied(ApplyReply reply) {
                onDone.run();
            }

            @Override
            public void failed(MetadataRejection rejection) {
                onDone.run();
            }
        });
    }
}
