// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.broker;

import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.HeartbeatReply;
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
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * The state machine of one node's registration. <i>Confined to one loop of its shell.</i>
 *
 * <pre>
 * REGISTERING -> STORING       a controller registered it
 * STORING     -> FENCED        its epoch is durable; heartbeats begin
 * FENCED      -> UNFENCED      the image says so, after a heartbeat has reported that the node has caught up
 * UNFENCED    -> FENCED        the image says so; the next heartbeat gets it unfenced
 * UNFENCED    -> LEAVING       it is asked to stop: its heartbeats ask the controller to move its leaderships (P42)
 * LEAVING     -> FLUSHING      it leads nothing any more, or has waited long enough; also from every earlier state but UNFENCED
 * FLUSHING    -> STOPPED       the clean-shutdown marker is written, or the flush has timed out
 * any         -> STORING       its own registration was applied twice: it adopts the epoch in the image
 * any         -> STOPPED       another process's registration of this node id is in the image, or the controller rejects it
 * </pre>
 *
 * <p>Invariant: no heartbeat is sent before its epoch is durable. Otherwise an older copy of the disk could be restored and present an
 * epoch that looks current.
 */
public final class BrokerLifecycle {

    public enum State {
        REGISTERING,
        STORING,
        FENCED,
        UNFENCED,
        LEAVING,
        FLUSHING,
        STOPPED
    }

    private final int nodeId;
    private final UUID incarnation;
    private final LifecycleSettings settings;
    private final RestartClaim former;
    private final ControllerContact contact;
    private State state = State.REGISTERING;
    private boolean shutdownWanted;
    private boolean directoryFailed;
    private boolean registrationInFlight;
    private long brokerEpoch;
    private long appliedIndex;
    private long nextSendNanos;
    private boolean due = true; // whether to send without waiting for nextSendNanos
    private long contactNanos; // send time of the newest heartbeat whose answer counts for the lease
    private boolean isolated;
    private boolean superseded;
    private long leavingNanos;
    private long flushingNanos;
    private OptionalLong duplicateSince = OptionalLong.empty();
    private OptionalLong staleSince = OptionalLong.empty();
    private MetadataError staleError = MetadataError.of(ErrorReason.ERROR_REASON_STALE_BROKER_EPOCH, "");

    /**
     * @param incarnation the random id of this process, which its registration carries
     * @param voters node ids, in the order in which to try them as the active controller
     * @param former what the registration claims about the previous process
     */
    public BrokerLifecycle(
            int nodeId, UUID incarnation, List<Integer> voters, LifecycleSettings settings, RestartClaim former) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.settings = settings;
        this.former = former;
        this.contact = new ControllerContact(voters);
    }

    public State state() {
        return state;
    }

    /** Returns the node that is believed to be the active controller. Proposals and other requests also go there. */
    public int controller() {
        return contact.target();
    }

    /**
     * Returns whether the node holds the lease that reads, acks=0 and acks=1 need. Call it just before a response; {@link Isolated} and
     * {@link Connected} report the changes.
     */
    public boolean hasLease(long nowNanos) {
        return isMember() && !isolated && nowNanos - contactNanos <= settings.leaseNanos();
    }

    /** P69: a node has no lease while it knows that others may have taken over its roles, even if a controller still answers it. */
    public List<BrokerAction> onSuperseded(boolean now, long nowNanos) {
        superseded = now;
        if (!now || isolated || !isMember()) {
            return List.of();
        }
        isolated = true;
        return List.of(new Isolated());
    }

    public void voters(List<Integer> order) {
        contact.replaceVoters(order);
    }

    /** Must be called at least five times per heartbeat interval, and when the lease is about to expire. */
    public List<BrokerAction> onTick(long nowNanos) {
        var actions = new ArrayList<BrokerAction>();
        if (state == State.REGISTERING) {
            register(nowNanos, actions);
        } else if (isMember()) {
            if (staleSince.isPresent()) {
                if (nowNanos - staleSince.getAsLong() > settings.session().toNanos()) {
                    return stop(staleError);
                }
            } else {
                heartbeat(nowNanos, actions);
            }
            if (!isolated && nowNanos - contactNanos > settings.leaseNanos()) {
                isolated = true;
                actions.add(new Isolated());
            }
        }
        if (state == State.LEAVING && nowNanos - leavingNanos > settings.leave().toNanos()) {
            flush(nowNanos, actions); // P42: the handover timed out, but the shutdown can still be clean.
        } else if (state == State.FLUSHING
                && nowNanos - flushingNanos > settings.flush().toNanos()) {
            state = State.STOPPED;
            actions.add(new Exit(false));
        }
        return actions;
    }

    private void register(long nowNanos, List<BrokerAction> actions) {
        if (registrationInFlight && contact.isAwaiting()) {
            if (!contact.isSilent(nowNanos, settings.registrationNanos())) {
                return;
            }
            contact.tryNext(0); // If the registration was committed, the image will show it.
        } else if (!registrationInFlight && !due && nowNanos - nextSendNanos < 0) {
            return;
        }
        registrationInFlight = true;
        due = false;
        contact.forget();
        actions.add(new Register(contact.send(nowNanos, false), contact.target()));
    }

    private void heartbeat(long nowNanos, List<BrokerAction> actions) {
        boolean silent = contact.isSilent(nowNanos, settings.silenceNanos());
        if (silent) {
            contact.tryNext(0);
        }
        if (!silent && !due && nowNanos - nextSendNanos < 0) {
            return;
        }
        due = false;
        nextSendNanos = nowNanos + settings.heartbeat().toNanos();
        boolean leaving = state == State.LEAVING || state == State.FLUSHING;
        var heartbeat = new BrokerHeartbeat(
                new BrokerRef(nodeId, brokerEpoch),
                appliedIndex,
                leaving || directoryFailed,
                leaving,
                directoryFailed,
                false);
        actions.add(new SendHeartbeat(contact.send(nowNanos, leaving), contact.target(), heartbeat));
    }

    /** Handles the response to the newest {@link Register}. Older responses are ignored, because a retry may supersede them. */
    public List<BrokerAction> onRegistered(long request, long epoch, long nowNanos) {
        if (state != State.REGISTERING || !contact.isNewest(request)) {
            return List.of();
        }
        return registered(epoch);
    }

    private List<BrokerAction> registered(long epoch) {
        brokerEpoch = epoch;
        state = State.STORING;
        registrationInFlight = false;
        staleSince = OptionalLong.empty();
        contact.forget(); // Responses under an older epoch must not count for this one.
        return List.of(new StoreEpoch(epoch), new WantMetadata(epoch));
    }

    public List<BrokerAction> onEpochStored(long epoch, long nowNanos) {
        if (state != State.STORING || epoch != brokerEpoch) {
            return List.of();
        }
        state = State.FENCED;
        contactNanos = nowNanos; // The session cannot begin before the first heartbeat.
        due = true;
        var actions = new ArrayList<BrokerAction>();
        if (isolated) {
            isolated = false;
            actions.add(new Connected());
        }
        if (shutdownWanted) {
            flush(nowNanos, actions);
        }
        actions.addAll(onTick(nowNanos));
        return actions;
    }

    /** Handles the refusal of a registration or heartbeat that carries no controller hint. */
    public List<BrokerAction> onRefused(long request, MetadataError error, long nowNanos) {
        return onRefused(request, error, 0, nowNanos);
    }

    /** @param hint the active controller according to the refusing node, or 0 */
    public List<BrokerAction> onRefused(long request, MetadataError error, int hint, long nowNanos) {
        boolean newest = contact.isNewest(request);
        var sent = contact.take(request);
        if (sent == null || !(isMember() || (state == State.REGISTERING && newest))) {
            return List.of();
        }
        registrationInFlight = false;
        var reason = error.reason();
        if (reason == ErrorReason.ERROR_REASON_NOT_CONTROLLER) {
            if (sent.to() == contact.target()) {
                contact.tryNext(hint);
                due = false;
                nextSendNanos = nowNanos + settings.retryNanos();
            } else if (state == State.REGISTERING) {
                due = true; // The metadata has named another controller, which is untried.
            }
            return List.of();
        }
        due = false;
        nextSendNanos = nowNanos + settings.heartbeat().toNanos();
        if (reason == ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION
                || reason == ErrorReason.ERROR_REASON_INVALID_REQUEST
                || reason == ErrorReason.ERROR_REASON_INCONSISTENT_CLUSTER_ID) {
            return stop(error);
        } else if (reason == ErrorReason.ERROR_REASON_DUPLICATE_BROKER_REGISTRATION) {
            // A node with a replaced disk is refused until the session of its previous registration expires.
            duplicateSince = OptionalLong.of(duplicateSince.orElse(nowNanos));
            return nowNanos - duplicateSince.getAsLong() > settings.duplicateNanos() ? stop(error) : List.of();
        } else if (reason == ErrorReason.ERROR_REASON_STALE_BROKER_EPOCH && isMember()) {
            // The image will show whether another process registered, or this one's registration was applied twice.
            staleSince = OptionalLong.of(staleSince.orElse(nowNanos));
            staleError = error;
            return List.of(new WantMetadata(brokerEpoch + 1));
        }
        return List.of();
    }

    /** Handles a broken stream or an unreachable node. Requests in flight may or may not have arrived. */
    public List<BrokerAction> onUnreachable(int node, long nowNanos) {
        if (node == contact.target() && (isMember() || state == State.REGISTERING)) {
            contact.tryNext(0);
            registrationInFlight = false;
            due = false;
            nextSendNanos = nowNanos + settings.retryNanos();
        }
        return List.of();
    }

    public List<BrokerAction> onHeartbeatAnswered(long request, HeartbeatReply reply, long nowNanos) {
        var sent = contact.take(request);
        if (sent == null || !isMember()) {
            return List.of();
        }
        if (!contact.accept(sent, reply.controllerEpoch())) {
            if (sent.to() == contact.target()) {
                contact.tryNext(0); // That controller is deposed and does not know it yet.
                nextSendNanos = nowNanos + settings.retryNanos();
            }
            return List.of();
        }
        var actions = new ArrayList<BrokerAction>();
        // The response renews the lease only if the node is unfenced and has applied its last fencing.
        boolean current = !reply.fenced() && appliedIndex >= reply.fencedIndex();
        if (current && contactNanos - sent.sentNanos() < 0) {
            // The lease starts at the send time, because the controller cannot have renewed the session earlier.
            contactNanos = sent.sentNanos();
        }
        if (isolated && !superseded && nowNanos - contactNanos <= settings.leaseNanos()) {
            isolated = false;
            actions.add(new Connected());
        }
        if (state == State.LEAVING && sent.wantShutdown() && reply.mayStop()) {
            flush(nowNanos, actions);
        }
        return actions;
    }

    /**
     * @param index the index that all partition loops and I/O threads of this node have applied
     * @param image the image at that index
     */
    public List<BrokerAction> onApplied(long index, MetadataImage image, long nowNanos) {
        if (state == State.STOPPED || (state == State.FLUSHING && brokerEpoch == 0)) {
            return List.of(); // If this process never registered, the image shows its predecessor.
        }
        boolean wasBehind = appliedIndex < brokerEpoch;
        appliedIndex = Math.max(appliedIndex, index);
        if (contact.learn(image.controller())) {
            due = due || isMember();
        }
        var self = image.broker(nodeId);
        if (self.isEmpty() && index >= brokerEpoch && isMember() && state != State.FLUSHING) {
            return stop(MetadataError.of(
                    ErrorReason.ERROR_REASON_BROKER_ID_NOT_REGISTERED,
                    "node " + nodeId + " was removed from the cluster while it was unreachable",
                    "start it again to join the cluster as a new node"));
        }
        if (self.isEmpty() || self.get().epoch() < brokerEpoch) {
            return List.of();
        }
        if (self.get().epoch() > brokerEpoch) {
            return onNewerRegistration(self.get());
        }
        if (!isMember()) {
            return List.of();
        }
        if (wasBehind && appliedIndex >= brokerEpoch) {
            due = true; // An immediate heartbeat gets the node unfenced sooner.
        }
        var actions = new ArrayList<BrokerAction>();
        onFencing(self.get().fenced(), nowNanos, actions);
        actions.addAll(onTick(nowNanos));
        return actions;
    }

    private List<BrokerAction> onNewerRegistration(BrokerImage self) {
        if (self.identity().incarnation().equals(incarnation)) {
            var actions = new ArrayList<BrokerAction>();
            if (state == State.UNFENCED || state == State.LEAVING) {
                actions.add(new Fenced());
            }
            if (state != State.FLUSHING) {
                actions.addAll(registered(self.epoch()));
            }
            return actions;
        }
        if (state == State.REGISTERING) {
            return List.of(); // This is the previous incarnation's registration.
        }
        return stop(MetadataError.of(
                ErrorReason.ERROR_REASON_STALE_BROKER_EPOCH,
                "node " + nodeId + " was registered again with node epoch " + self.epoch()
                        + ", while this process has node epoch " + brokerEpoch,
                "stop one of the two processes that use this node's directory or id"));
    }

    private void onFencing(boolean fenced, long nowNanos, List<BrokerAction> actions) {
        if (state == State.FENCED && !fenced) {
            state = State.UNFENCED;
            actions.add(new Unfenced());
        } else if (state == State.UNFENCED && fenced) {
            state = State.FENCED;
            actions.add(new Fenced());
        } else if (state == State.LEAVING && fenced) {
            actions.add(new Fenced());
            flush(nowNanos, actions); // fenced nodes lead nothing
        }
    }

    /** Begins a shutdown. The node keeps serving until {@link FlushAndMark}, so that its leaderships can move. */
    public List<BrokerAction> onShutdownWanted(long nowNanos) {
        if (shutdownWanted || state == State.STOPPED) {
            return List.of();
        }
        shutdownWanted = true;
        var actions = new ArrayList<BrokerAction>();
        if (state == State.UNFENCED) {
            state = State.LEAVING;
            leavingNanos = nowNanos;
            due = true;
        } else if (state != State.STORING) { // The epoch must be durable before the marker names it.
            flush(nowNanos, actions);
        }
        actions.addAll(onTick(nowNanos));
        return actions;
    }

    /**
     * Handles the failure of the storage directory (P36). Heartbeats report it, so that the controller takes its replicas offline. The directory's
     * contents can no longer be trusted, so a later shutdown is unclean.
     */
    public List<BrokerAction> onDirectoryFailed(long nowNanos) {
        if (directoryFailed) {
            return List.of();
        }
        directoryFailed = true;
        due = due || isMember();
        return onTick(nowNanos);
    }

    private void flush(long nowNanos, List<BrokerAction> actions) {
        if (directoryFailed) {
            state = State.STOPPED;
            actions.add(new Exit(false));
            return;
        }
        actions.add(new FlushAndMark(markerEpoch()));
        state = State.FLUSHING;
        flushingNanos = nowNanos;
    }

    /**
     * Returns the epoch for the clean-shutdown marker (P29). A process that never registered has written nothing, so it restores the marker that it
     * found. If it found none, it returns 0, because its predecessor may have lost records.
     */
    private long markerEpoch() {
        return brokerEpoch > 0 ? brokerEpoch : former.clean() ? former.previousBrokerEpoch() : 0;
    }

    /** @param written whether all logs are flushed and the clean-shutdown marker is durable */
    public List<BrokerAction> onMarked(boolean written) {
        if (state != State.FLUSHING) {
            return List.of();
        }
        state = State.STOPPED;
        return List.of(new Exit(written));
    }

    /** Returns whether the node sends heartbeats in its current state. */
    private boolean isMember() {
        return state == State.FENCED
                || state == State.UNFENCED
                || state == State.LEAVING
                || (state == State.FLUSHING && brokerEpoch > 0);
    }

    private List<BrokerAction> stop(MetadataError why) {
        if (state == State.STOPPED) {
            return List.of();
        }
        state = State.STOPPED;
        return List.of(new Stop(why));
    }
}
