// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import com.google.protobuf.ByteString;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Failovers;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.NodeAddress;
import io.varve.client.internal.group.MemberAction;
import io.varve.client.internal.group.MemberCore;
import io.varve.client.internal.group.MemberSettings;
import io.varve.client.internal.group.PartitionChanges;
import io.varve.proto.Uuids;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link MemberCore} with a lock, a timer and a session. The client's timer sends the heartbeats, independently of the application. The
 * core's actions run under the lock to keep their order, and none of them blocks. <i>Thread-safe.</i>
 */
final class GroupMembership implements SessionCall.Events, Failovers.Listener {
    private static final Logger log = LoggerFactory.getLogger(GroupMembership.class);
    /** Not every ended session deserves a warning, because each restart of a node ends a few. */
    private static final int ENDS_PER_WARNING = 20;

    private final ClientContext context;
    private final MembershipSettings settings;
    private final Runnable wake;
    private final MemberCore core; // guarded by this, like the fields below
    private @Nullable SessionCall stream;
    private long tickAtNanos = Long.MAX_VALUE;
    private int endsInARow;
    private CompletableFuture<?> leaving = CompletableFuture.completedFuture(null);

    /**
     * The member's identity in a commit request.
     *
     * @param coordinator 0 if it is not known
     */
    record Identity(String memberId, int epoch, int coordinator) {
        /** The identity of a consumer with manually assigned partitions. */
        static final Identity NONE = new Identity("", 0, 0);
    }

    /** @param wake called on any thread when the polling thread has something to do; must only post */
    GroupMembership(ClientContext context, MembershipSettings settings, Runnable wake) {
        this.context = context;
        this.settings = settings;
        this.wake = wake;
        this.core = new MemberCore(
                new MemberSettings(
                        settings.id(),
                        settings.instanceId(),
                        context.settings().rack(),
                        settings.maxPollInterval().toNanos(),
                        context.settings().requestTimeout().toNanos()),
                () -> Uuids.toText(Uuids.random()));
    }

    // ---- the polling thread ----

    synchronized void subscribe(GroupSubscription wanted) {
        context.cluster().failovers().add(this);
        context.cluster().followNodes();
        perform(core.subscribe(wanted, System.nanoTime()));
    }

    synchronized PartitionChanges polled() {
        List<MemberAction> actions = core.polled(System.nanoTime());
        PartitionChanges changes = core.changes();
        perform(actions);
        return changes;
    }

    /** Counts as a poll, but leaves the changes for the next one. Returns whether there are any. */
    synchronized boolean progressed() {
        perform(core.polled(System.nanoTime()));
        return core.hasChanges();
    }

    /** Notes that the application has stopped reading the partitions, and returns the current member id. */
    synchronized String givenUp(Set<TopicPartition> partitions) {
        core.givenUp(partitions);
        return core.memberId();
    }

    /** Leaves the group. The future completes when the request has succeeded or failed. */
    synchronized CompletableFuture<?> leave() {
        context.cluster().failovers().remove(this);
        perform(core.leave(System.nanoTime()));
        return leaving;
    }

    // ---- any thread ----

    synchronized void released(String by, Set<TopicPartition> partitions) {
        perform(core.released(by, partitions, System.nanoTime()));
    }

    synchronized Identity identity() {
        return new Identity(core.memberId(), core.epoch(), core.coordinator());
    }

    /** Returns the topic id with which the partition was assigned, or an empty id if the member does not hold it. */
    synchronized ByteString topicId(TopicPartition partition) {
        return core.topicId(partition);
    }

    /** Returns why the application may not commit offsets of these partitions, or null if it may. Manual assignment always permits it. */
    @Nullable
    ErrorDetails refusal(Collection<TopicPartition> partitions) {
        return refusal(partitions, core::has);
    }

    /** Returns why a pending commit for these partitions must no longer be sent, or null if it may be. */
    @Nullable
    ErrorDetails lateRefusal(Collection<TopicPartition> partitions) {
        return refusal(partitions, core::holds);
    }

    private synchronized @Nullable ErrorDetails refusal(
            Collection<TopicPartition> partitions, Predicate<TopicPartition> allowed) {
        for (TopicPartition partition : partitions) {
            if (core.isSubscribed() && !allowed.test(partition)) {
                return Commits.noMember(
                        settings.id(),
                        core.lossReason().isEmpty()
                                ? "partition " + partition + " is not assigned to it"
                                : core.lossReason());
            }
        }
        return null;
    }

    @Override
    public synchronized void answered(int session, HeartbeatResponse answer) {
        endsInARow = 0;
        perform(core.answered(session, answer, System.nanoTime()));
    }

    @Override
    public void ended(int session, NodeAddress address, ErrorDetails error) {
        if (error.reason().equals("NETWORK_EXCEPTION")) {
            context.cluster().markUnreachable(address);
        }
        ended(session, error);
    }

    @Override
    public synchronized void fenced(NodeAddress address, ErrorDetails error) {
        perform(core.nodeFenced(stream != null && stream.address.equals(address), System.nanoTime()));
    }

    private synchronized void ended(int session, ErrorDetails error) {
        if (++endsInARow % ENDS_PER_WARNING == 0) {
            log.warn(
                    "group {}: the consumer cannot reach its coordinator and keeps retrying: {}",
                    settings.id(),
                    Errors.withHint(context.cluster().explain(core.coordinator(), error)));
        } else {
            log.debug("group {}: the session with the coordinator ended: {}", settings.id(), error.message());
        }
        perform(core.ended(session, error, System.nanoTime()));
    }

    private synchronized void tick(long plannedNanos) {
        if (plannedNanos == tickAtNanos) { // Otherwise an earlier timer has replaced this one.
            tickAtNanos = Long.MAX_VALUE;
            perform(core.tick(System.nanoTime()));
        }
    }

    // ---- the core's actions ----

    private void perform(List<MemberAction> actions) {
        for (MemberAction action : actions) {
            if (action instanceof MemberAction.Open open) {
                open(open);
            } else if (action instanceof MemberAction.Send send) {
                SessionCall open = stream;
                if (open != null) {
                    attempt(send.session(), () -> open.send(send.heartbeat()));
                }
            } else if (action instanceof MemberAction.Close close) {
                SessionCall open = stream;
                stream = null;
                if (open != null) {
                    open.cancel();
                    if (close.silent()) {
                        context.cluster().markUnreachable(open.address);
                    }
                }
            } else if (action instanceof MemberAction.Leave leave) {
                leaving = sendLeave(leave.heartbeat());
            }
        }
        long at = core.nextDeadlineNanos();
        if (at < tickAtNanos) {
            tickAtNanos = at;
            context.timer().after(Math.max(0, at - System.nanoTime()), () -> tick(at));
        }
        if (core.hasChanges()) {
            wake.run();
        }
    }

    private void open(MemberAction.Open open) {
        NodeAddress address = open.node() == 0
                ? context.cluster().preferredAddress()
                : context.cluster().address(open.node());
        stream = null;
        if (address != null) {
            SessionCall opened = new SessionCall(open.session(), address, this);
            stream = opened;
            attempt(open.session(), () -> opened.open(context.connections(), open.first()));
            return;
        }
        // The node has joined the cluster since this client last fetched metadata.
        var unused = context.cluster()
                .metadata(List.of())
                .whenComplete((nodes, failure) -> ended(
                        open.session(),
                        failure != null
                                ? ClientContext.asVarveException(failure).details()
                                : Errors.network(
                                        "node " + open.node() + ", the coordinator of group " + settings.id()
                                                + ", was not in the client's metadata yet",
                                        Outcome.NOT_APPLIED)));
    }

    /** Runs the call, and ends the session if it throws, so that the core opens another one or reports the failure. */
    private void attempt(int session, Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | Error e) {
            ErrorDetails error = Errors.of(e, "the session of group " + settings.id());
            context.timer().after(0, () -> ended(session, error));
        }
    }

    private CompletableFuture<?> sendLeave(HeartbeatRequest leave) {
        return context.cluster()
                .askAny(GroupServiceGrpc.getHeartbeatMethod(), leave, true)
                .exceptionally(failure -> {
                    log.debug(
                            "group {}: the request to leave the group failed: {}", settings.id(), failure.getMessage());
                    return HeartbeatResponse.getDefaultInstance();
                });
    }
}
