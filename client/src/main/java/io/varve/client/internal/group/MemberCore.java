// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.group;

import com.google.protobuf.ByteString;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.TopicPartition;
import io.varve.client.internal.Backoff;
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
 * One member of a group: joins, gives signs of life, follows the coordinator, and knows which partitions are the group's
 * to give and which ones the program still has. A partition that is taken away stays among those that the group is told of
 * until it is {@link #released}. <i>Confined</i>: its owner lets in one event at a time.
 */
public final class MemberCore {
    private static final long NEVER = Long.MAX_VALUE;
    private static final Backoff PAUSES = Backoff.upToMillis(1000);

    /** Until the node has said how often it wants to hear something. */
    private static final long FIRST_INTERVAL_NANOS = 3_000_000_000L;

    /** A node that owes an answer for so long is taken for dead; longer and longer, for one that is only slow. */
    private static final long FIRST_PATIENCE_NANOS = 3_000_000_000L;

    /** The group went on without the member. */
    private static final Set<String> LOST = Set.of("UNKNOWN_MEMBER_ID", "FENCED_MEMBER_EPOCH", "FENCED_INSTANCE_ID");

    /** Nobody was reached. */
    private static final Set<String> SILENCE = Set.of("NETWORK_EXCEPTION", "REQUEST_TIMED_OUT");

    private static final int LEAVE = -1;
    private static final int LEAVE_FOR_A_WHILE = -2;

    private final MemberSettings settings;
    private final Supplier<String> memberIds;
    private List<MemberAction> actions = new ArrayList<>();

    // ---- the membership ----

    /** Null while the program wants no partitions of the group. */
    private @Nullable GroupSubscription subscription;

    /** Empty without a membership: not subscribed, or left because nobody polled. */
    private String memberId = "";

    /** 0 until the group has answered. */
    private int epoch;

    /** Or since a node has last said why not. */
    private long joiningSinceNanos;

    private long polledAtNanos;

    private final MemberPartitions partitions = new MemberPartitions();

    // ---- for the next poll ----

    private Set<TopicPartition> lost = new LinkedHashSet<>();
    private String lostWhy = "";
    private @Nullable ErrorDetails failure;

    /** Nothing is tried from a failure to the poll after the one that has told it. */
    private boolean waitsForPoll;

    // ---- the session ----

    private int session;
    private boolean open;

    /** Where the next session is tried; 0 for any node. */
    private int coordinator;

    private int failures;
    private int silences;
    private long retryAtNanos;
    private long intervalNanos = FIRST_INTERVAL_NANOS;
    private long heartbeatAtNanos;
    private long answerDueNanos = NEVER;
    private long heldUntilNanos = Long.MIN_VALUE;

    /** What was said in this session; null for nothing. */
    private @Nullable GroupSubscription toldSubscription;

    private @Nullable Map<TopicPartition, ByteString> toldOwned;

    /** The number of the last answer in this session; 0 for none. */
    private long heard;

    /** Nothing in it counts as given up until the node knows that it was heard, be what is owned the same as before. */
    private boolean unconfirmedAssignment;

    /** @param memberIds a new one each time, never used before by anybody */
    public MemberCore(MemberSettings settings, Supplier<String> memberIds) {
        this.settings = settings;
        this.memberIds = memberIds;
    }

    /** Whether the program wants partitions of the group, be it a member at the moment or not. */
    public boolean isSubscribed() {
        return subscription != null;
    }

    /** Empty without a membership. */
    public String memberId() {
        return memberId;
    }

    /** To be named in commits; 0 until the group has answered. */
    public int epoch() {
        return epoch;
    }

    /** Where the session is open, or was last; 0 if that is not known. */
    public int coordinator() {
        return coordinator;
    }

    /** Whether the partition is the program's to read and to commit. */
    public boolean has(TopicPartition partition) {
        return partitions.has(partition);
    }

    /** Whether nobody else reads there yet, so that what the program committed may be stored. */
    public boolean holds(TopicPartition partition) {
        return partitions.holds(partition);
    }

    /** Of the topic that the program reads there; empty if the partition is not the program's. */
    public ByteString topicId(TopicPartition partition) {
        return partitions.topicId(partition);
    }

    /** Why partitions are gone of which the polling thread has not heard it yet; empty if none are. */
    public String lostWhy() {
        return lostWhy;
    }

    /** Whether the polling thread has something to do. */
    public boolean hasNews() {
        return failure != null || !lostWhy.isEmpty() || partitions.haveNews();
    }

    /** When {@link #tick} has something to do at the latest; {@code Long.MAX_VALUE} for never. */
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

    /** The program wants to read this from now on. */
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

    /** The program polls, or has just come out of a callback inside poll. {@link #changes} tells what it has to do. */
    public List<MemberAction> polled(long now) {
        if (memberId.isEmpty() && subscription != null) {
            lostWhy = overdue(now);
            join(now);
        }
        polledAtNanos = now;
        if (failure == null) {
            waitsForPoll = false;
        }
        return pump(now);
    }

    /** What has changed for the program. Partitions that are told here as assigned are the program's from now on. */
    public PartitionChanges changes() {
        if (!hasNews()) {
            return PartitionChanges.NONE;
        }
        PartitionChanges changes =
                new PartitionChanges(lost, lostWhy, partitions.revoked(), partitions.take(), failure);
        lost = new LinkedHashSet<>();
        lostWhy = "";
        failure = null;
        return changes;
    }

    /** The program reads these no more, and has said what it wants to commit. */
    public void givenUp(Set<TopicPartition> revoked) {
        partitions.giveUp(revoked);
        lost.removeAll(revoked);
    }

    /**
     * What was given up is committed: others may read there.
     *
     * @param by the member that gave them up; a later one may have the same partitions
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

    /** The node said something in a session. */
    public List<MemberAction> answered(int in, HeartbeatResponse answer, long now) {
        if (in != session || !open) {
            return List.of();
        }
        failures = 0;
        silences = 0;
        answerDueNanos = NEVER;
        epoch = answer.getMemberEpoch();
        heard = answer.getNumber();
        if (answer.getHeartbeatIntervalMs() > 0) {
            intervalNanos = answer.getHeartbeatIntervalMs() * 1_000_000L;
        }
        heartbeatAtNanos = Math.min(heartbeatAtNanos, now + beforeDue());
        if (answer.getThrottleMs() > 0) {
            heldUntilNanos = now + answer.getThrottleMs() * 1_000_000L;
            heartbeatAtNanos = Math.max(heartbeatAtNanos, heldUntilNanos);
        }
        if (answer.hasAssignment()) {
            partitions.assign(answer.getAssignment());
            unconfirmedAssignment = true;
        }
        return pump(now);
    }

    /** A session is over, or could not be opened. */
    public List<MemberAction> ended(int in, ErrorDetails error, long now) {
        if (in != session || !open) {
            return List.of();
        }
        end(error, now);
        return pump(now);
    }

    /** A node has lost its roles. Unless the session is open at another node, the member looks for its coordinator now. */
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
        } else if (!SILENCE.contains(error.reason())) {
            joiningSinceNanos = now; // somebody answers: what is missing will come, if late
        } else if (epoch == 0 && now - joiningSinceNanos >= settings.joinPatienceNanos()) {
            failure = error.withMessage(error.message() + "; group " + settings.group() + " could not be joined for "
                    + (now - joiningSinceNanos) / 1_000_000 + " ms");
            joiningSinceNanos = now;
        }
        waitsForPoll = failure != null;
        // But not again and again: two nodes may name each other for a while.
        retryAtNanos =
                atOnce && failures == 1 ? now : now + PAUSES.nanos(failures, memberId.hashCode() + 31L * failures);
    }

    /** The program wants nothing of the group any more, and has given up what it had. */
    public List<MemberAction> leave(long now) {
        goAway();
        subscription = null;
        partitions.clear();
        lost.clear();
        lostWhy = "";
        failure = null;
        waitsForPoll = false;
        return pump(now);
    }

    // ---- what follows ----

    /** Does whatever is due. */
    private List<MemberAction> pump(long now) {
        if (!memberId.isEmpty() && now - polledAtNanos >= settings.maxPollIntervalNanos()) {
            goAway();
            lose(overdue(now));
        }
        if (!memberId.isEmpty()) {
            if (open && now >= answerDueNanos) {
                actions.add(new MemberAction.Close(session, true));
                ErrorDetails error = silence();
                silences++;
                end(error, now);
            }
            if (open) {
                if (epoch > 0 && !hasToldAll()) {
                    heartbeatAtNanos = Math.min(heartbeatAtNanos, Math.max(now, heldUntilNanos));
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

    /** Ends the membership by the member's own wish. */
    private void goAway() {
        if (memberId.isEmpty()) {
            return;
        }
        if (open) {
            actions.add(new MemberAction.Close(session, false));
            closed();
        }
        actions.add(new MemberAction.Leave(HeartbeatRequest.newBuilder()
                .setGroup(settings.group())
                .setMemberId(memberId)
                .setInstanceId(settings.instanceId())
                .setMemberEpoch(settings.instanceId().isEmpty() ? LEAVE : LEAVE_FOR_A_WHILE)
                .build()));
        memberId = "";
        epoch = 0;
    }

    /** Others may read the partitions from now on. */
    private void lose(String why) {
        lost.addAll(partitions.clear());
        lostWhy = why;
    }

    private ErrorDetails silence() {
        return new ErrorDetails(
                ErrorCode.DEADLINE_EXCEEDED,
                "REQUEST_TIMED_OUT",
                "group " + settings.group() + ": a heartbeat timed out after " + patienceNanos() / 1_000_000 + " ms",
                "",
                true,
                Outcome.INDETERMINATE,
                Map.of("group", settings.group()),
                null);
    }

    private long patienceNanos() {
        // Twice the same: whoever is asked next may still name the dead one.
        return FIRST_PATIENCE_NANOS << Math.min(silences / 2, 3);
    }

    private String overdue(long now) {
        return "group " + settings.group() + ": poll was not called for " + (now - polledAtNanos) / 1_000_000
                + " ms, but maxPollInterval is " + settings.maxPollIntervalNanos() / 1_000_000
                + " ms, so this consumer left the group; poll more often, fetch fewer records per poll"
                + " (maxPollRecords), or set a longer maxPollInterval";
    }

    private void closed() {
        open = false;
        toldSubscription = null;
        toldOwned = null;
        heard = 0;
        unconfirmedAssignment = false;
        answerDueNanos = NEVER;
    }

    private boolean hasToldAll() {
        return !unconfirmedAssignment
                && partitions.owned().equals(toldOwned)
                && (subscription == null || subscription.equals(toldSubscription));
    }

    /** While an answer is due only news is sent: a node ends a session in which too much waits for it. */
    private long heartbeatDueNanos() {
        return answerDueNanos == NEVER || (epoch > 0 && !hasToldAll()) ? heartbeatAtNanos : NEVER;
    }

    /** Everything in a session's first one, later only what has changed. */
    private HeartbeatRequest heartbeat(long now) {
        HeartbeatRequest.Builder request = HeartbeatRequest.newBuilder()
                .setGroup(settings.group())
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .setHeard(heard)
                .setInstanceId(settings.instanceId());
        if (toldOwned == null) {
            request.setRack(settings.rack()).setRebalanceTimeoutMs((int)
                    Math.min(settings.maxPollIntervalNanos() / 1_000_000, Integer.MAX_VALUE));
        }
        Map<TopicPartition, ByteString> owned = partitions.owned();
        if (unconfirmedAssignment || !owned.equals(toldOwned)) {
            request.setOwned(MemberPartitions.message(owned));
            toldOwned = owned;
            unconfirmedAssignment = false;
        }
        GroupSubscription wanted = subscription;
        if (wanted != null && !wanted.equals(toldSubscription)) {
            request.setSubscription(wanted);
            toldSubscription = wanted;
        }
        // Whoever says the first thing twice has joined twice.
        heartbeatAtNanos = epoch == 0 ? NEVER : now + beforeDue();
        if (answerDueNanos == NEVER) {
            answerDueNanos = now + patienceNanos();
        }
        return request.build();
    }

    /** Early enough that a busy machine is not late. */
    private long beforeDue() {
        return intervalNanos - intervalNanos / 4;
    }

    private static int number(String text) {
        return text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
    }
}
