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
 * A consumer's place in its group: {@link MemberCore} with a lock, a timer and a session. Heartbeats leave from the client's
 * timer, whatever the program does. What the core wants is done under the lock, so that it is done in order; none of it
 * waits. <i>Thread-safe.</i>
 */
final class GroupMembership implements SessionCall.Events, Failovers.Listener {
    private static final Logger log = LoggerFactory.getLogger(GroupMembership.class);
    /** Not for each of them: some follow every restart of a node. */
    private static final int ENDS_PER_WARNING = 20;

    private final ClientContext context;
    private final MembershipSettings settings;
    private final Runnable wake;
    private final MemberCore core; // guarded by this, as all below
    private @Nullable SessionCall stream;
    private long tickAtNanos = Long.MAX_VALUE;
    private int endsInARow;
    private CompletableFuture<?> leaving = CompletableFuture.completedFuture(null);

    /**
     * The member as a commit names it.
     *
     * @param coordinator 0 if it is not known
     */
    record Identity(String memberId, int epoch, int coordinator) {
        /** Of a program that assigns partitions to itself. */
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

    /** Returns the member that had them. */
    synchronized String givenUp(Set<TopicPartition> partitions) {
        core.givenUp(partitions);
        return core.memberId();
    }

    /** Completes when the group knows, or cannot be told. */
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

    /** Of the topic that the program reads there; empty if the partition is not the member's. */
    synchronized ByteString topicId(TopicPartition partition) {
        return core.topicId(partition);
    }

    /** Why the program may not commit positions of these partitions; null if it may, as one always may by itself. */
    @Nullable
    ErrorDetails refusal(Collection<TopicPartition> partitions) {
        return refusal(partitions, core::has);
    }

    /** Why positions that the program has committed must not be stored any more; null if they may. */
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
                        core.lostWhy().isEmpty()
                                ? "partition " + partition + " is not assigned to it"
                                : core.lostWhy());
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
            context.cluster().silent(address);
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
        if (plannedNanos == tickAtNanos) { // else an earlier one has taken its place
            tickAtNanos = Long.MAX_VALUE;
            perform(core.tick(System.nanoTime()));
        }
    }

    // ---- what the core wants ----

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
                        context.cluster().silent(open.address);
                    }
                }
            } else if (action instanceof MemberAction.Leave leave) {
                leaving = tell(leave.heartbeat());
            }
        }
        long at = core.nextDeadlineNanos();
        if (at < tickAtNanos) {
            tickAtNanos = at;
            context.timer().after(Math.max(0, at - System.nanoTime()), () -> tick(at));
        }
        if (core.hasNews()) {
            wake.run();
        }
    }

    private void open(MemberAction.Open open) {
        NodeAddress address = open.node() == 0
                ? context.cluster().anyone()
                : context.cluster().address(open.node());
        stream = null;
        if (address != null) {
            SessionCall opened = new SessionCall(open.session(), address, this);
            stream = opened;
            attempt(open.session(), () -> opened.open(context.connections(), open.first()));
            return;
        }
        // It joined the cluster later than this client last looked.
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

    /** Whatever is thrown ends the session, so that another one is opened, or the program hears of it. */
    private void attempt(int session, Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | Error e) {
            ErrorDetails error = Errors.of(e, "the session of group " + settings.id());
            context.timer().after(0, () -> ended(session, error));
        }
    }

    private CompletableFuture<?> tell(HeartbeatRequest leave) {
        return context.cluster()
                .askAny(GroupServiceGrpc.getHeartbeatMethod(), leave, true)
                .exceptionally(failure -> {
                    log.debug(
                            "group {}: the request to leave the group failed: {}", settings.id(), failure.getMessage());
                    return HeartbeatResponse.getDefaultInstance();
                });
    }
}
