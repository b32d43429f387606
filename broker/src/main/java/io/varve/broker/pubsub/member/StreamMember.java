// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

import com.google.protobuf.ByteString;
import io.varve.broker.error.Refusals;
import io.varve.group.StreamMembers;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ConsumeAck;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.EvictionCause;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.TopicPartitions;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The member of a group that stands for one {@code Consume} stream. It sends heartbeats, commits what the caller has acknowledged, and releases a
 * revoked partition when all its delivered records are committed (P71). A member that loses its partitions in any other way ends its stream, so an
 * acknowledgement always refers to the current ownership. <i>Pure</i>: its owner passes in one event at a time.
 */
public final class StreamMember {
    private static final int LEAVE = -1;
    private static final long RETRY_MILLIS = 200;
    private static final long COMMIT_INTERVAL_MILLIS = 500;
    private static final long SILENCE_MAX_MILLIS = 15_000;

    /** After this time without a coordinator, the caller may be better served by another node. */
    private static final long COORDINATOR_TIMEOUT_MILLIS = 30_000;

    /** The time for the last commit and for leaving: long enough for an election if the caller waits for it, and short otherwise. */
    private static final long FINISH_MILLIS = 15_000;

    private static final long FINISH_AFTER_ERROR_MILLIS = 3_000;

    private final MemberSettings settings;
    private final String memberId;
    private final MemberPorts ports;
    private final Alarm alarm = new Alarm();
    private final PartitionReads reads;

    private int epoch;
    private boolean hasHeartbeatInFlight;
    private long heartbeatAtMillis;
    private long heardMillis;

    /** The number of partitions that the caller was told of last; -1 if it must be told again. */
    private long announced = -1;

    private boolean hasCommitInFlight;
    private long commitAtMillis;
    private long commitRetryAtMillis;

    private long finishByMillis = Alarm.NEVER;
    private @Nullable Error cause;
    private boolean isEvicted;
    private boolean hasEnded;

    /**
     * Creates a member at the time 0.
     *
     * @param partitionsAtStart the number of partitions for each topic id
     * @param memberId globally unique
     */
    public StreamMember(
            MemberSettings settings, Map<ByteString, Integer> partitionsAtStart, String memberId, MemberPorts ports) {
        this.settings = settings;
        this.memberId = memberId;
        this.ports = ports;
        this.reads = new PartitionReads(settings, partitionsAtStart, ports, alarm, this::finish);
    }

    /**
     * Runs an event, which is a callback of a port, another public method of this class, or nothing. Then it starts whatever is due.
     *
     * @return when the next event must come at the latest, or {@code Long.MAX_VALUE} after the end
     */
    public long handle(long nowMillis, Runnable event) {
        alarm.nowMillis = nowMillis;
        alarm.nextMillis = Alarm.NEVER;
        if (!hasEnded) {
            event.run();
        }
        if (!hasEnded) {
            checkTimeouts();
        }
        if (!hasEnded) {
            pump();
        }
        return hasEnded ? Alarm.NEVER : alarm.nextMillis;
    }

    /** Handles a request after the first. */
    public void request(ConsumeRequest request) {
        String problem = null;
        if (!request.toBuilder().clearAck().build().equals(ConsumeRequest.getDefaultInstance())) {
            problem = "only the first request of a stream may have other fields than ack";
        } else if (!request.getAck().equals(ConsumeAck.getDefaultInstance())) {
            problem = reads.acknowledge(request.getAck());
        }
        if (problem != null) {
            finish(Refusals.of(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "group " + settings.group() + ": " + problem,
                    "send the ack of a response, or the offset of the last record that was processed"));
        }
    }

    /** Stops delivering, commits, leaves the group, and then ends the stream with this error, or normally if it is null. */
    public void finish(@Nullable Error error) {
        if (!isFinishing()) {
            cause = error;
            finishByMillis = alarm.nowMillis + (error == null ? FINISH_MILLIS : FINISH_AFTER_ERROR_MILLIS);
            heartbeatAtMillis = alarm.nowMillis;
            reads.stop();
        }
    }

    /** Ends the stream at once. The group removes the member when its session times out. */
    public void abort(Error error) {
        end(cause == null ? error : cause);
    }

    private void end(@Nullable Error error) {
        if (!hasEnded) {
            hasEnded = true;
            ports.reservePartitions(-reads.cursors.size());
            ports.end(error);
        }
    }

    private boolean isFinishing() {
        return finishByMillis != Alarm.NEVER;
    }

    private void checkTimeouts() {
        if (reads.unacked() > 0 && alarm.isDue(reads.progressMillis() + settings.ackTimeoutMillis())) {
            evict("none of " + reads.unacked() + " records");
        }
        Cursor unreleased = reads.unreleased();
        if (unreleased != null && alarm.isDue(reads.releaseProgressMillis() + settings.ackTimeoutMillis())) {
            evict("later records, but none of the " + unreleased.unacked + " of the revoked partition " + unreleased);
        }
        if (alarm.isDue(finishByMillis)) {
            if (isCommitted()) {
                end(cause);
            } else {
                abort(lost("the last acknowledgements could not be committed", "expect their records again"));
            }
        }
    }

    private void evict(String acknowledged) {
        isEvicted |= !isFinishing();
        finish(lost(
                "member " + memberId + " acknowledged " + acknowledged + " within ack_timeout_ms, which is "
                        + settings.ackTimeoutMillis(),
                "open a new stream; " + StreamMembers.EVICTION_REMEDY));
    }

    private Error lost(String why, String hint) {
        return Refusals.of(ErrorReason.ERROR_REASON_MEMBERSHIP_LOST, "group " + settings.group() + ": " + why, hint);
    }

    private void pump() {
        commit();
        release();
        if (!hasHeartbeatInFlight && alarm.isDue(heartbeatAtMillis)) {
            heartbeat();
        }
        if (isFinishing() || epoch == 0) {
            return;
        }
        long started = reads.cursors.values().stream().filter(Cursor::isStarted).count();
        boolean isNews = started != announced && (started > 0 || reads.cursors.isEmpty());
        if (isNews || alarm.isDue(reads.sentMillis() + SILENCE_MAX_MILLIS)) {
            announced = started;
            reads.send(ConsumeResponse.newBuilder().setAssignment(partitions(Cursor::isStarted))); // P71
        }
        reads.pump();
    }

    // ---- membership

    /** Every heartbeat has the whole state, so that its response has the assignment even if an earlier response was lost. */
    private void heartbeat() {
        var request = HeartbeatRequest.newBuilder().setGroup(settings.group()).setMemberId(memberId);
        boolean leaves = isFinishing() && isCommitted();
        if (leaves) {
            request.setMemberEpoch(LEAVE);
            if (isEvicted) {
                request.setEvictionCause(EvictionCause.EVICTION_CAUSE_ACK_TIMEOUT)
                        .setEvictionTimeoutMs(settings.ackTimeoutMillis());
            }
        } else {
            request.setMemberEpoch(epoch)
                    .setRebalanceTimeoutMs(Integer.MAX_VALUE) // P72: only this member sees the caller's progress.
                    .setSubscription(GroupSubscription.newBuilder().addAllTopics(settings.topics()))
                    .setOwned(partitions(any -> true));
        }
        hasHeartbeatInFlight = true;
        heartbeatAtMillis = Alarm.NEVER;
        ports.heartbeat(request.build(), leaves ? left -> end(cause) : this::answered, error -> {
            if (leaves && !isTemporary(error)) {
                end(cause);
            } else {
                heartbeatFailed(error);
            }
        });
    }

    private void answered(HeartbeatResponse response) {
        hasHeartbeatInFlight = false;
        heardMillis = alarm.nowMillis;
        epoch = response.getMemberEpoch();
        heartbeatAtMillis = Math.min(
                heartbeatAtMillis, alarm.nowMillis + Math.max(RETRY_MILLIS, response.getHeartbeatIntervalMs()));
        if (response.hasAssignment() && !isFinishing()) {
            assign(response.getAssignment());
        }
    }

    private void heartbeatFailed(Error error) {
        hasHeartbeatInFlight = false;
        heartbeatAtMillis = alarm.nowMillis + RETRY_MILLIS;
        long silentMillis = alarm.nowMillis - heardMillis;
        if (!isTemporary(error)) {
            refused(error);
        } else if (silentMillis >= COORDINATOR_TIMEOUT_MILLIS) {
            abort(lost(
                    "the coordinator has not answered for " + silentMillis / 1000 + " s: " + error.getMessage(),
                    "open a new stream; if the error persists, run varve cluster health"));
        }
    }

    /** The coordinator takes no further request of this member. */
    private void refused(Error error) {
        boolean isRemoved = error.getReason() == ErrorReason.ERROR_REASON_UNKNOWN_MEMBER_ID
                || error.getReason() == ErrorReason.ERROR_REASON_FENCED_MEMBER_EPOCH
                || error.getReason() == ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND;
        abort(
                isRemoved && epoch > 0
                        ? lost(
                                "the member was removed, by an operator or because its session timed out",
                                "open a new stream")
                        : error);
    }

    private void assign(GroupPartitions assignment) {
        if (reads.unreleased() == null) {
            reads.beginRelease();
        }
        reads.cursors.values().forEach(cursor -> cursor.isRevoked = true);
        for (TopicPartitions topic : assignment.getTopicsList()) {
            for (int partition : topic.getPartitionsList()) {
                Cursor.Key key = new Cursor.Key(topic.getTopic(), partition);
                Cursor cursor = reads.cursors.get(key);
                if (cursor != null) {
                    // The partition of a recreated topic waits until that of the old one is released.
                    cursor.isRevoked = !cursor.topicId.equals(topic.getTopicId());
                    continue;
                }
                Error refusal = ports.reservePartitions(1);
                if (refusal != null) {
                    finish(refusal);
                    return;
                }
                reads.cursors.put(key, new Cursor(key, topic.getTopicId()));
                heartbeatAtMillis = alarm.nowMillis;
            }
        }
    }

    private void release() {
        int before = reads.cursors.size();
        // A commit in flight could otherwise overwrite those of the next owner.
        if (!hasCommitInFlight
                && reads.cursors.values().removeIf(one -> one.isRevoked && one.unacked == 0 && !one.needsCommit())) {
            ports.reservePartitions(reads.cursors.size() - before);
            announced = -1;
            heartbeatAtMillis = alarm.nowMillis;
        }
    }

    private GroupPartitions partitions(Predicate<Cursor> filter) {
        Map<ByteString, TopicPartitions.Builder> byId = new LinkedHashMap<>();
        reads.cursors.values().stream()
                .filter(filter)
                .sorted(Comparator.comparing((Cursor cursor) -> cursor.key.topic())
                        .thenComparingInt(cursor -> cursor.key.partition()))
                .forEach(cursor -> byId.computeIfAbsent(
                                cursor.topicId,
                                id -> TopicPartitions.newBuilder()
                                        .setTopicId(id)
                                        .setTopic(cursor.key.topic()))
                        .addPartitions(cursor.key.partition()));
        var owned = GroupPartitions.newBuilder();
        byId.values().forEach(owned::addTopics);
        return owned.build();
    }

    // ---- commits

    private boolean isCommitted() {
        return !hasCommitInFlight && reads.cursors.values().stream().noneMatch(Cursor::needsCommit);
    }

    private void commit() {
        if (hasCommitInFlight) {
            return;
        }
        List<Cursor> changed =
                reads.cursors.values().stream().filter(Cursor::needsCommit).toList();
        boolean isAwaited = isFinishing()
                || changed.stream().anyMatch(one -> !one.isStarted() || (one.isRevoked && one.unacked == 0));
        if (changed.isEmpty() || !alarm.isDue(isAwaited ? commitRetryAtMillis : commitAtMillis)) {
            return;
        }
        CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                .setGroup(settings.group())
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .addAllOffsets(changed.stream().map(Cursor::commit).toList())
                .build();
        hasCommitInFlight = true;
        commitAtMillis = alarm.nowMillis + COMMIT_INTERVAL_MILLIS;
        ports.commit(
                request,
                response -> {
                    for (int i = 0; i < changed.size(); i++) {
                        committed(changed.get(i), request.getOffsets(i).getOffset(), response.getResults(i));
                    }
                },
                this::commitFailed);
    }

    private void committed(Cursor cursor, long offset, CommittedOffset result) {
        hasCommitInFlight = false;
        ErrorReason reason = result.getError().getReason();
        boolean isDeleted = reason == ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID
                || reason == ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION;
        if (!result.hasError() || (isDeleted && (cursor.isRevoked || isFinishing()))) {
            cursor.committed = offset;
            heartbeatAtMillis = isFinishing() ? alarm.nowMillis : heartbeatAtMillis;
        } else {
            commitFailed(result.getError());
        }
    }

    private void commitFailed(Error error) {
        hasCommitInFlight = false;
        commitRetryAtMillis = alarm.nowMillis + RETRY_MILLIS;
        if (error.getReason() == ErrorReason.ERROR_REASON_STALE_MEMBER_EPOCH) {
            heartbeatAtMillis = alarm.nowMillis;
        } else if (!isTemporary(error)) {
            refused(error);
        }
    }

    public static boolean isTemporary(Error error) {
        return error.getRetriable()
                || ErrorReasons.grpcCodeName(error.getReason()).equals("UNAVAILABLE");
    }
}
