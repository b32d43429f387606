// SPDX-License-Identifier: Apache-2.0
package io.varve.node.registration;

import io.varve.loop.Loop;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.DiskSpace;
import io.varve.metadata.HeartbeatReply;
import io.varve.metadata.LatencyReport;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.broker.BrokerAction;
import io.varve.metadata.broker.BrokerAction.Connected;
import io.varve.metadata.broker.BrokerAction.Exit;
import io.varve.metadata.broker.BrokerAction.Fenced;
import io.varve.metadata.broker.BrokerAction.FlushAndMark;
import io.varve.metadata.broker.BrokerAction.Isolated;
import io.varve.metadata.broker.BrokerAction.Register;
import io.varve.metadata.broker.BrokerAction.SendHeartbeat;
import io.varve.metadata.broker.BrokerAction.Stop;
import io.varve.metadata.broker.BrokerAction.StoreEpoch;
import io.varve.metadata.broker.BrokerAction.Unfenced;
import io.varve.metadata.broker.BrokerAction.WantMetadata;
import io.varve.metadata.broker.BrokerLifecycle;
import io.varve.metadata.broker.LifecycleSettings;
import io.varve.metadata.broker.RestartClaim;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.runtime.RepeatedTask;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.config.MembershipConfig;
import io.varve.node.control.VoterAnswer;
import io.varve.node.control.VoterPort;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs {@link BrokerLifecycle} on a loop: it registers this node with the controller, and sends its heartbeats. <i>Thread-safe.</i> */
public final class BrokerSession implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerSession.class);
    /** How soon a node notices that there is a controller to register with: it delays the node's start. */
    private static final long CONTROLLER_POLL_NANOS = 5_000_000;

    private static final String HEARTBEAT_TASK = "sending heartbeats";
    private static final int MAX_POLLS = 40;

    private final TaskWatch watch;
    private final VoterPort voters;
    private final RegisterBroker registration;
    private final BrokerEpochs epochs;
    private final Owner owner;
    private final MembershipConfig membership;
    private final BrokerLifecycle lifecycle; // confined to the loop
    private volatile @Nullable BrokerRef current; // volatile: written by the loop, read by any thread
    private long newestRegistration; // confined to the loop
    private final CompletableFuture<BrokerRef> registered = new CompletableFuture<>();
    private final CompletableFuture<Void> unfenced = new CompletableFuture<>();
    private final CompletableFuture<Void> mayStop = new CompletableFuture<>();
    private Supplier<Optional<LatencyReport>> latencies = Optional::empty; // confined to the loop
    private Supplier<OptionalLong> partitionLimit = OptionalLong::empty; // confined to the loop
    private LongConsumer onPartitionsRefused = bytes -> {}; // confined to the loop
    private volatile long answeredNanos; // volatile: written by the loop, read by the progress monitor
    private final Loop loop;
    private volatile boolean closed; // volatile: any thread closes

    /** The node that the session registers. Its methods are called on the session's loop and must not block. */
    public interface Owner {

        /** Asks the node to fetch the metadata up to this index soon. */
        void metadataWanted(long index);

        /** Called with true when no controller has accepted a heartbeat for most of the session timeout, and with false when one does again. */
        void isolated(boolean isolated);

        /** Returns whether the controller should avoid this node, or move its leaderships. */
        DiskSpace diskSpace();

        /** Called at most once, when the process must shut down. */
        void mustStop(MetadataError why);
    }

    public BrokerSession(
            Loop.Factory loops,
            VoterPort voters,
            RegisterBroker registration,
            BrokerEpochs epochs,
            MembershipConfig membership,
            TaskWatch watch,
            Owner owner) {
        this.loop = loops.open("broker-session", () -> {}, failure -> watch.broke("broker-session", failure));
        this.watch = watch;
        this.voters = voters;
        this.registration = registration;
        this.epochs = epochs;
        this.membership = membership;
        this.owner = owner;
        this.lifecycle = new BrokerLifecycle(
                registration.nodeId(),
                registration.identity().incarnation(),
                voters.voters(),
                LifecycleSettings.of(membership.heartbeatInterval(), membership.sessionTimeout()),
                new RestartClaim(registration.previousBrokerEpoch(), registration.clean()));
    }

    /** Registers as soon as there is an active controller, and sends heartbeats from then on. */
    public void start() {
        voters.onChanged(order -> loop.post(() -> lifecycle.voters(order)));
        voters.onBroken(voter -> post(core -> core.onUnreachable(voter, loop.nowNanos())));
        post(core -> core.onTick(loop.nowNanos()));
        RepeatedTask.start(loop, HEARTBEAT_TASK, membership.heartbeatInterval().dividedBy(5), watch, () -> {
            if (!closed) {
                step(core -> core.onTick(loop.nowNanos()));
            }
        });
    }

    /** Adds these measurements to every later heartbeat (P51). The supplier must not block. */
    public void reportLatencies(Supplier<Optional<LatencyReport>> source) {
        loop.post(() -> latencies = source);
    }

    /**
     * Adds the node's memory for partitions to its heartbeats. Both callbacks run on the session's loop and must not block.
     *
     * @param onRefused receives the bytes of growth that the controller has refused because of this limit
     */
    public void reportPartitionLimit(LongSupplier limitBytes, LongConsumer onRefused) {
        loop.post(() -> {
            partitionLimit = () -> OptionalLong.of(limitBytes.getAsLong());
            onPartitionsRefused = onRefused;
        });
    }

    /** Completes when the node is registered and its epoch durable; fails with a {@link MetadataRejection}. */
    public CompletableFuture<BrokerRef> registered() {
        return registered;
    }

    /** Returns the latest registration. Throws if the node has not registered yet. */
    public BrokerRef current() {
        return Objects.requireNonNull(current, "not registered yet");
    }

    /** Returns the epoch of the latest registration, or 0 if there is none. */
    public long brokerEpoch() {
        BrokerRef now = current;
        return now == null ? 0 : now.brokerEpoch();
    }

    /** Returns whether the node's lease is valid now. After a pause, this knows sooner than {@link Owner#isolated} reports it. */
    public CompletableFuture<Boolean> hasLease() {
        return CompletableFuture.supplyAsync(() -> lifecycle.hasLease(loop.nowNanos()), loop::post);
    }

    /** Returns for how long a controller's response to a heartbeat has been overdue. The node must be registered. */
    public long heartbeatWaitNanos(long nowNanos) {
        return Math.max(
                0, nowNanos - answeredNanos - membership.heartbeatInterval().toNanos());
    }

    /** Suspends the lease, or allows it again (P69). */
    public void superseded(boolean now) {
        post(core -> core.onSuperseded(now, loop.nowNanos()));
    }

    /** Completes when this node has applied an image in which it is unfenced. */
    public CompletableFuture<Void> unfenced() {
        return unfenced;
    }

    /** Must be called with every image, when all partition loops and their I/O have applied it. */
    public void imageApplied(MetadataImage image) {
        post(core -> core.onApplied(image.index(), image, loop.nowNanos()));
    }

    /**
     * Asks the controller to move this node's leaderships. Completes when they have moved and all live nodes know it, or after a timeout. Heartbeats
     * continue, and the caller must then flush the logs and stop (P42).
     */
    public CompletableFuture<Void> leave() {
        post(core -> core.onShutdownWanted(loop.nowNanos()));
        return mayStop;
    }

    /** Reports a failed write or flush of the data directory, so that the controller takes its replicas out of service (P36). */
    public void directoryFailed() {
        post(core -> core.onDirectoryFailed(loop.nowNanos()));
    }

    /** Stops the heartbeats. */
    @Override
    public void close() {
        closed = true;
        loop.close();
    }

    private void post(Function<BrokerLifecycle, List<BrokerAction>> event) {
        loop.post(() -> {
            if (!closed) {
                step(event);
            }
        });
    }

    private void step(Function<BrokerLifecycle, List<BrokerAction>> event) {
        event.apply(lifecycle).forEach(this::perform);
    }

    private void perform(BrokerAction action) {
        switch (action) {
            case Register register -> {
                newestRegistration = register.request();
                register(register, 0);
            }
            case StoreEpoch store -> store(store.brokerEpoch());
            case SendHeartbeat send -> {
                var unused = voters.heartbeat(
                                send.to(),
                                send.heartbeat()
                                        .withMeasurements(owner.diskSpace(), latencies.get())
                                        .withPartitionLimit(partitionLimit.get()))
                        .thenAccept(answer -> onHeartbeatResponse(send, answer));
            }
            case WantMetadata want -> owner.metadataWanted(want.index());
            case Unfenced _ -> {
                unfenced.complete(null);
                LOG.info("node {} is unfenced and can lead partitions", registration.nodeId());
            }
            case Fenced _ -> LOG.warn("node {} is fenced: the controller missed its heartbeats", registration.nodeId());
            case Isolated _ -> {
                LOG.warn("node {} has lost contact with the controller", registration.nodeId());
                owner.isolated(true);
            }
            case Connected _ -> {
                LOG.info("node {} has regained contact with the controller", registration.nodeId());
                owner.isolated(false);
            }
            case FlushAndMark _, Exit _ -> {
                mayStop.complete(null); // The caller of leave() flushes the logs and writes the marker.
            }
            case Stop stop -> {
                mayStop.complete(null);
                registered.completeExceptionally(new MetadataRejection(stop.why(), Outcome.OUTCOME_NOT_APPLIED));
                owner.mustStop(stop.why());
            }
        }
    }

    /** Sends the registration. If it is for this node's own voter, it first waits briefly, because that may be about to become the controller. */
    private void register(Register register, int polls) {
        if (register.request() != newestRegistration) {
            return; // A newer request has replaced this one.
        }
        if (register.to() == registration.nodeId() && !voters.isActiveHere() && polls < MAX_POLLS) {
            loop.schedule(CONTROLLER_POLL_NANOS, () -> register(register, polls + 1));
            return;
        }
        var command = MetadataCommand.unfenced(registration).at(loop.nowMillis());
        var unused = voters.execute(register.to(), command).thenAccept(answer -> registered(register, answer));
    }

    private void registered(Register register, VoterAnswer<ApplyReply> answer) {
        long request = register.request();
        if (answer instanceof VoterAnswer.Given<ApplyReply> given) {
            CommandResult result = given.value().result();
            if (result instanceof CommandResult.BrokerRegistered done) {
                post(core -> core.onRegistered(request, done.brokerEpoch(), loop.nowNanos()));
                return;
            }
            MetadataError error = result.rejection()
                    .orElse(MetadataError.of(ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR, "no registration"));
            LOG.warn("node {}: the controller refused its registration: {}", registration.nodeId(), error);
            post(core -> core.onRefused(request, error, loop.nowNanos()));
        } else if (answer instanceof VoterAnswer.Refused<ApplyReply> refused) {
            post(core -> core.onRefused(request, refused.rejection().error(), refused.hint(), loop.nowNanos()));
        } else {
            post(core -> core.onUnreachable(register.to(), loop.nowNanos()));
        }
    }

    private void onHeartbeatResponse(SendHeartbeat send, VoterAnswer<HeartbeatReply> answer) {
        if (answer instanceof VoterAnswer.Given<HeartbeatReply> given) {
            post(core -> {
                answeredNanos = loop.nowNanos();
                return core.onHeartbeatAnswered(send.request(), given.value(), loop.nowNanos());
            });
            long refusedBytes = given.value().refusedPartitionBytes();
            if (refusedBytes > 0) {
                loop.post(() -> onPartitionsRefused.accept(refusedBytes));
            }
        } else if (answer instanceof VoterAnswer.Refused<HeartbeatReply> refused) {
            post(core -> core.onRefused(send.request(), refused.rejection().error(), refused.hint(), loop.nowNanos()));
        } else {
            post(core -> core.onUnreachable(send.to(), loop.nowNanos()));
        }
    }

    private void store(long brokerEpoch) {
        try {
            epochs.store(brokerEpoch);
        } catch (IOException e) {
            Stop stop = new Stop(MetadataError.of(
                    ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR,
                    "could not store node epoch %d: %s".formatted(brokerEpoch, e.getMessage())));
            perform(stop);
            return;
        }
        LOG.info(
                "node {} is registered with node epoch {}; its previous epoch was {}",
                registration.nodeId(),
                brokerEpoch,
                registration.previousBrokerEpoch());
        BrokerRef now = new BrokerRef(registration.nodeId(), brokerEpoch);
        answeredNanos = loop.nowNanos();
        current = now;
        registered.complete(now);
        step(core -> core.onEpochStored(brokerEpoch, loop.nowNanos()));
    }
}
