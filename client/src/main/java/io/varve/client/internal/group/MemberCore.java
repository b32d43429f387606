// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.group;

import com.google.protobuf.ByteString;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.TopicPartition;
import io.varve.client.internal.Backoff;
import io.varve.proto.v1.EvictionCause;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One member of a consumer group. It joins, sends heartbeats, follows the coordinator, and tracks which partitions the application owns.
 * Heartbeats report a revoked partition as owned until it is {@link #released}. <i>Confined</i>: its owner passes in one event at a time.
 */
public final class MemberCore {
    private static final long NEVER = Long.MAX_VALUE;
    private static final Backoff BACKOFF = Backoff.upToMillis(1000);

    /** The heartbeat interval until the coordinator has sent its own. */
    private static final long FIRST_INTERVAL_NANOS = 3_000_000_000L;

    /** The session is closed if a response takes this long. The timeout grows, in case the node is only slow. */
    private static final long FIRST_TIMEOUT_NANOS = 3_000_000_000L;

    /** The reasons that mean that the group has removed the member. */
    private static final Set<String> LOST = Set.of("UNKNOWN_MEMBER_ID", "FENCED_MEMBER_EPOCH", "FENCED_INSTANCE_ID");

    /** The reasons that mean that no node was reached. */
    private static final Set<String> UNREACHABLE = Set.of("NETWORK_EXCEPTION", "REQUEST_TIMED_OUT");

    private static final int LEAVE = -1;
    private static final int LEAVE_STATIC = -2;

    private final MemberSettings settings;
    private final Supplier<String> memberIds;
    private List<MemberAction> actions = new ArrayList<>();

    // ---- the membership ----

    /** Null while the application is not subscribed. */
    private @Nullable GroupSubscription subscription;

    /** Empty while the application is not subscribed, or after the member has left because poll was overdue. */
    private String memberId = "";

    /** 0 until the group has answered. */
    private int epoch;

    /** When the join timeout started. A retriable error from a node restarts it. */
    private long joiningSinceNanos;

    private long polledAtNanos;

    private final MemberPartitions partitions = new MemberPartitions();

    // ---- for the next poll ----

    private Set<TopicPartition> lost = new LinkedHashSet<>();
    private String lossReason = "";
    private @Nullable ErrorDetails failure;

    /** Suspends retries after a failure, until the poll that follows the one that reported it. */
    private boolean waitsForPoll;

    // ---- the session ----

    private int session;
    private boolean open;

    /** Where the next session is tried; 0 for any node. */
    private int coordinator;

    private int failures;
    private int timeouts;
    private long retryAtNanos;
    private long intervalNanos = FIRST_INTERVAL_NANOS;
    private long heartbeatAtNanos;
    private long answerDueNanos = NEVER;
    private long throttledUntilNanos = Long.MIN_VALUE;

    /** The subscription that was last sent in this session; null if none was. */
    private @Nullable GroupSubscription sentSubscription;

    private @Nullable Map<TopicPartition, ByteString> sentOwned;

    /** The number of the last answer in this session; 0 for none. */
    private long lastResponseNumber;

    /** Whether an assignment awaits confirmation. Until then the coordinator regards nothing as released, even if the owned set is unchanged. */
    private boolean unconfirmedAssignment;

    /** @param memberIds supplies a globally unique id on each call */
    public MemberCore(MemberSettings settings, Supplier<String> memberIds) {
        this.settings = settings;
        this.memberIds = memberIds;
    }

    /** Returns whether the application is subscribed, even if it is not a member at the moment. */
    public boolean isSubscribed() {
        return subscription != null;
    }

    /** Returns the member id, which is empty without a membership. */
    public String memberId() {
        return memberId;
    }

    /** Returns the member epoch for commits, or 0 until the member has joined. */
    public int epoch() {
        return epoch;
    }

    /** Returns the coordinator's node id, or 0 if it is not known. */
    public int coordinator() {
        return coordinator;
    }

    /** Returns whether the application may read the partition and commit its offset. */
    public boolean has(TopicPartition partition) {
        return partitions.has(partition);
    }

    /** Returns whether the partition has not been released yet, so that a pending commit may still be stored. */
    public boolean holds(TopicPartition partition) {
        return partitions.holds(partition);
    }

    /** Returns the topic id with which the partition was assigned, or an empty id if the member does not hold it. */
    public ByteString topicId(TopicPartition partition) {
        return partitions.topicId(partition);
    }

    /** Returns the cause of a loss of partitions that {@link #changes} has not reported yet, or an empty string. */
    public String lossReason() {
        return lossReason;
    }

    /** Returns whether the polling thread has something to do. */
    public boolean hasChanges() {
        return failure != null || !lossReason.isEmpty() || partitions.hasChanges();
    }

    /** Returns when {@link #tick} must be called next, or {@code Long.MAX_VALUE} for never. */
    public long nextDeadlineNanos() {
        if (memberId.isEmpty()) {
            return NEVER;
        }
        long next = polledAtNanos + settings.maxPollIntervalNanos();
        if (open) {
            return Math.min(next, Math.min(answerDueNanos, heartbeatDueNanos()));
        }
        return waitsForPoll ? next : Math.min(next, retryAtNanos);
    }

    // ---- events ----

    /** Sets the subscription, and joins the group if necessary. */
    public List<MemberAction> subscribe(GroupSubscription wanted, long now) {
        subscription = wanted;
        polledAtNanos = now;
        failure = null;
        waitsForPoll = false;
        if (memberId.isEmpty()) {
            join(now);
        }
        return pump(now);
    }

    /** Notes that the application is polling. The caller then applies the {@link #changes}. */
    public List<MemberAction> polled(long now) {
        if (memberId.isEmpty() && subscription != null) {
            lossReason = overdue(now);
            join(now);
        }
        polledAtNanos = now;
        if (failure == null) {
            waitsForPoll = false;
        }
        return pump(now);
    }

    /** Returns the pending changes. The application owns the newly assigned partitions from now on. */
    public PartitionChanges changes() {
        if (!hasChanges()) {
            return PartitionChanges.NONE;
        }
        PartitionChanges changes =
                new PartitionChanges(lost, lossReason, partitions.revoked(), partitions.take(), failure);
        lost = new LinkedHashSet<>();
        lossReason = "";
        failure = null;
        return changes;
    }

    /** Notes that the application has stopped reading these partitions, and has requested its last commits. */
    public void givenUp(Set<TopicPartition> revoked) {
        partitions.giveUp(revoked);
        lost.removeAll(revoked);
    }

    /**
     * Releases revoked partitions to other members, after their last commits.
     *
     * @param by the member id that gave them up; a later membership may own the same partitions
     */
    public List<MemberAction> released(String by, Set<TopicPartition> given, long now) {
        if (by.equals(memberId)) {
            partitions.release(given);
        }
        return pump(now);
    }

    public List<MemberAction> tick(long now) {
        return pump(now);
    }

    /** Handles a heartbeat response. */
    public List<MemberAction> answered(int sessionId, HeartbeatResponse answer, long now) {
        if (sessionId != session || !open) {
            return List.of();
        }
        failures = 0;
        timeouts = 0;
        answerDueNanos = NEVER;
        epoch = answer.getMemberEpoch();
        lastResponseNumber = answer.getNumber();
        if (answer.getHeartbeatIntervalMs() > 0) {
            intervalNanos = answer.getHeartbeatIntervalMs() * 1_000_000L;
        }
        heartbeatAtNanos = Math.min(heartbeatAtNanos, now + beforeDue());
        if (answer.getThrottleMs() > 0) {
            throttledUntilNanos = now + answer.getThrottleMs() * 1_000_000L;
            heartbeatAtNanos = Math.max(heartbeatAtNanos, throttledUntilNanos);
        }
        if (answer.hasAssignment()) {
            partitions.assign(answer.getAssignment());
            unconfirmedAssignment = true;
        }
        return pump(now);
    }

    /** Handles a session that has ended or could not be opened. */
    public List<MemberAction> ended(int sessionId, ErrorDetails error, long now) {
        if (sessionId != session || !open) {
            return List.of();
        }
        end(error, now);
        return pump(now);
    }

    /** Handles a fenced node. Unless the session is open at another node, the member looks for its coordinator at once. */
    public List<MemberAction> nodeFenced(boolean hasSession, long now) {
        if (open && hasSession) {
            actions.add(new MemberAction.Close(session, true));
            closed();
        }
        failures = 0;
        if (!open) {
            coordinator = 0;
            retryAtNanos = now;
        }
        return pump(now);
    }

    private void end(ErrorDetails error, long now) {
        closed();
        failures++;
        coordinator = 0;
        boolean atOnce = false;
        if (epoch > 0 && LOST.contains(error.reason())) {
            lose(error.message());
            join(now);
            atOnce = true;
        } else if (error.reason().equals("NOT_COORDINATOR")) {
            coordinator = number(error.metadata().getOrDefault("coordinator", "0"));
            atOnce = coordinator != 0;
        }
        if (!error.retriable() && !atOnce || error.reason().equals("FENCED_INSTANCE_ID")) {
            failure = error;
        } else if (!UNREACHABLE.contains(error.reason())) {
            joiningSinceNanos = now; // The cluster is reachable, so the member keeps waiting.
        } else if (epoch == 0 && now - joiningSinceNanos >= settings.joinTimeoutNanos()) {
            failure = error.withMessage(error.message() + "; group " + settings.group() + " could not be joined for "
                    + (now - joiningSinceNanos) / 1_000_000 + " ms");
            joiningSinceNanos = now;
        }
        waitsForPoll = failure != null;
        // Only the first retry is immediate, because two nodes may redirect to each other for a while.
        retryAtNanos =
                atOnce && failures == 1 ? now : now + BACKOFF.nanos(failures, memberId.hashCode() + 31L * failures);
    }

    /** Unsubscribes and leaves the group. The application has already given up its partitions. */
    public List<MemberAction> leave(long now) {
        endMembership(HeartbeatRequest.newBuilder());
        subscription = null;
        partitions.clear();
        lost.clear();
        lossReason = "";
        failure = null;
        waitsForPoll = false;
        return pump(now);
    }

    // ---- actions ----

    /** Returns the actions that are due. */
    private List<MemberAction> pump(long now) {
        if (!memberId.isEmpty() && now - polledAtNanos >= settings.maxPollIntervalNanos()) {
            endMembership(HeartbeatRequest.newBuilder()
                    .setEvictionCause(EvictionCause.EVICTION_CAUSE_POLL_TIMEOUT)
                    .setEvictionTimeoutMs(settings.maxPollIntervalNanos() / 1_000_000));
            lose(overdue(now));
        }
        if (!memberId.isEmpty()) {
            if (open && now >= answerDueNanos) {
                actions.add(new MemberAction.Close(session, true));
                ErrorDetails error = heartbeatTimeout();
                timeouts++;
                end(error, now);
            }
            if (open) {
                if (epoch > 0 && !hasSentAll()) {
                    heartbeatAtNanos = Math.min(heartbeatAtNanos, Math.max(now, throttledUntilNanos));
                }
                if (now >= heartbeatDueNanos()) {
                    actions.add(new MemberAction.Send(session, heartbeat(now)));
                }
            } else if (!waitsForPoll && now >= retryAtNanos) {
                session++;
                open = true;
                actions.add(new MemberAction.Open(session, coordinator, heartbeat(now)));
            }
        }
        List<MemberAction> due = actions;
        actions = new ArrayList<>();
        return due;
    }

    private void join(long now) {
        memberId = memberIds.get();
        epoch = 0;
        joiningSinceNanos = now;
        retryAtNanos = now;
    }

    private void endMembership(HeartbeatRequest.Builder leave) {
        if (memberId.isEmpty()) {
            return;
        }
        if (open) {
            actions.add(new MemberAction.Close(session, false));
            closed();
        }
        actions.add(new MemberAction.Leave(leave.setGroup(settings.group())
                .setMemberId(memberId)
                .setInstanceId(settings.instanceId())
                .setMemberEpoch(settings.instanceId().isEmpty() ? LEAVE : LEAVE_STATIC)
                .build()));
        memberId = "";
        epoch = 0;
    }

    /** Marks all partitions as lost. Other members may already be reading them. */
    private void lose(String why) {
        lost.addAll(partitions.clear());
        lossReason = why;
    }

    private ErrorDetails heartbeatTimeout() {
        return new ErrorDetails(
                ErrorCode.DEADLINE_EXCEEDED,
                "REQUEST_TIMED_OUT",
                "group " + settings.group() + ": a heartbeat timed out after " + timeoutNanos() / 1_000_000 + " ms",
                "",
                true,
                Outcome.INDETERMINATE,
                Map.of("group", settings.group()),
                null);
    }

    private long timeoutNanos() {
        // Each timeout is used twice, because the next node may still redirect to the failed coordinator.
        return FIRST_TIMEOUT_NANOS << Math.min(timeouts / 2, 3);
    }

    private String overdue(long now) {
        return "group " + settings.group() + ": poll was not called for " + (now - polledAtNanos) / 1_000_000
                + " ms, but maxPollInterval is " + settings.maxPollIntervalNanos() / 1_000_000
                + " ms, so this consumer left the group; poll more often, fetch fewer records per poll"
                + " (maxPollRecords), or set a longer maxPollInterval";
    }

    private void closed() {
        open = false;
        sentSubscription = null;
        sentOwned = null;
        lastResponseNumber = 0;
        unconfirmedAssignment = false;
        answerDueNanos = NEVER;
    }

    private boolean hasSentAll() {
        return !unconfirmedAssignment
                && partitions.owned().equals(sentOwned)
                && (subscription == null || subscription.equals(sentSubscription));
    }

    /** While a response is outstanding, only changes are sent, because a node ends a session that has too many pending heartbeats. */
    private long heartbeatDueNanos() {
        return answerDueNanos == NEVER || (epoch > 0 && !hasSentAll()) ? heartbeatAtNanos : NEVER;
    }

    /** Builds a heartbeat. The first of a session has the full state, and later ones have only changes. */
    private HeartbeatRequest heartbeat(long now) {
        HeartbeatRequest.Builder request = HeartbeatRequest.newBuilder()
                .setGroup(settings.group())
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .setHeard(lastResponseNumber)
                .setInstanceId(settings.instanceId());
        if (sentOwned == null) {
            request.setRack(settings.rack()).setRebalanceTimeoutMs((int)
                    Math.min(settings.maxPollIntervalNanos() / 1_000_000, Integer.MAX_VALUE));
        }
        Map<TopicPartition, ByteString> owned = partitions.owned();
        if (unconfirmedAssignment || !owned.equals(sentOwned)) {
            request.setOwned(MemberPartitions.message(owned));
            sentOwned = owned;
            unconfirmedAssignment = false;
        }
        GroupSubscription wanted = subscription;
        if (wanted != null && !wanted.equals(sentSubscription)) {
            request.setSubscription(wanted);
            sentSubscription = wanted;
        }
        // Repeating a heartbeat with epoch 0 would join the group a second time.
        heartbeatAtNanos = epoch == 0 ? NEVER : now + beforeDue();
        if (answerDueNanos == NEVER) {
            answerDueNanos = now + timeoutNanos();
        }
        return request.build();
    }

    /** Returns a shortened interval, so that a heartbeat is on time even on a busy machine. */
    private long beforeDue() {
        return intervalNanos - intervalNanos / 4;
    }

    private static int number(String text) {
        return text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
    }
}
