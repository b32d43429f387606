// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import com.google.protobuf.ByteString;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.Outcome;
import io.varve.client.TopicPartition;
import io.varve.client.internal.Backoff;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.Failovers;
import io.varve.client.internal.NodeAddress;
import io.varve.client.internal.consume.GroupMembership.Identity;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.GroupServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Stores positions in the group. One request is under way at a time, since an earlier one that is tried again must not undo a
 * later one; whatever is committed meanwhile goes along with the next, of each partition the last position. So a program may
 * commit as often as it likes. <i>Thread-safe.</i>
 */
final class Commits {
    private static final Backoff PAUSES = Backoff.upToMillis(250);

    /** For the first attempt, and half as much again for each later one: a node that says nothing leaves time for its successor. */
    private static final long FIRST_PATIENCE_NANOS = 2_000_000_000;

    private static final Set<String> CONTACT_LOST = Set.of("NETWORK_EXCEPTION", "REQUEST_TIMED_OUT");
    private static final Set<String> NO_MEMBER = Set.of("UNKNOWN_MEMBER_ID", "FENCED_MEMBER_EPOCH");

    private final ClientContext context;
    private final String group;
    private final GroupMembership membership;

    /** Without an outcome, in the order of their calls. Guarded by this, as what follows. */
    private final List<Commit> waiting = new ArrayList<>();

    private boolean underWay;

    // ---- of the round that is under way; rounds follow each other ----

    /** A coordinator that did not answer, which the session may not have noticed yet; 0 for none. Others pass commits on. */
    private int silentCoordinator;

    private long patienceNanos = FIRST_PATIENCE_NANOS;
    private int failures; // in a row

    Commits(ClientContext context, String group, GroupMembership membership) {
        this.context = context;
        this.group = group;
        this.membership = membership;
    }

    /** Completes on any thread of the client when the positions, or later ones, are stored, or could not be for so long. */
    CompletableFuture<Void> commit(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
        if (offsets.isEmpty()) {
            return soFar();
        }
        Commit commit = new Commit(offsets, timeout);
        boolean first;
        synchronized (this) {
            waiting.add(commit);
            first = !underWay;
            underWay = true;
        }
        if (first) {
            nextRound();
        }
        return commit.result;
    }

    /** Completes when every commit so far has its outcome, whatever that is. */
    synchronized CompletableFuture<Void> soFar() {
        return CompletableFuture.allOf(
                        waiting.stream().map(commit -> commit.result).toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> null);
    }

    private void nextRound() {
        while (true) {
            List<Commit> round;
            synchronized (this) {
                waiting.removeIf(commit -> commit.result.isDone());
                underWay = !waiting.isEmpty();
                round = List.copyOf(waiting);
            }
            if (round.isEmpty()) {
                return;
            }
            try {
                Identity now = membership.identity();
                // Looked at each time: the next reader may have committed since, and that must not be undone.
                round.forEach(commit -> commit.failIfLate(now));
                List<Commit> sent =
                        round.stream().filter(commit -> !commit.result.isDone()).toList();
                if (!sent.isEmpty()) {
                    send(now, sent);
                    return;
                }
            } catch (RuntimeException | Error e) { // else whoever commits would wait for ever
                round.forEach(commit -> commit.result.completeExceptionally(e));
            }
        }
    }

    private void send(Identity now, List<Commit> sent) {
        if (now.coordinator() != silentCoordinator) {
            silentCoordinator = 0; // the session has noticed
        }
        int coordinator = silentCoordinator == 0 ? now.coordinator() : 0;
        NodeAddress known = context.cluster().address(coordinator);
        NodeAddress address = known == null ? context.cluster().anyone() : known;
        Map<TopicPartition, Commit> last = new LinkedHashMap<>();
        sent.forEach(commit -> commit.offsets.keySet().forEach(partition -> last.put(partition, commit)));
        CompletableFuture<CommitOffsetsResponse> call = context.connections()
                .ask(address, GroupServiceGrpc.getCommitOffsetsMethod(), request(now, last), patience(sent));
        var unused = context.cluster()
                .failovers()
                .guard(call, fenced -> known == null || fenced.equals(address)) // Any node forwards the commit.
                .whenComplete((answer, failure) -> {
                    try {
                        if (answer != null) {
                            answered(answer, sent, last);
                        } else {
                            unanswered(coordinator, address, Objects.requireNonNull(failure), sent);
                        }
                    } catch (RuntimeException | Error e) {
                        sent.forEach(commit -> commit.result.completeExceptionally(e));
                        nextRound();
                    }
                });
    }

    private long patience(List<Commit> sent) {
        long left = sent.stream()
                .mapToLong(commit -> commit.deadlineNanos - System.nanoTime())
                .max()
                .orElse(0);
        long patience = Math.max(1_000_000, Math.min(patienceNanos, left));
        patienceNanos = Math.max(patienceNanos, patience + patience / 2); // The deadlines bound it in a long outage.
        return patience;
    }

    private CommitOffsetsRequest request(Identity now, Map<TopicPartition, Commit> last) {
        CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .setMemberId(now.memberId())
                .setMemberEpoch(now.epoch());
        last.forEach((partition, commit) -> {
            OffsetAndMetadata offset = Objects.requireNonNull(commit.offsets.get(partition));
            request.addOffsetsBuilder()
                    .setTopic(partition.topic())
                    .setTopicId(commit.topicIds.getOrDefault(partition, ByteString.EMPTY))
                    .setPartition(partition.partition())
                    .setOffset(offset.offset())
                    .setLeaderEpoch(offset.leaderEpoch())
                    .setMetadata(offset.metadata());
        });
        return request.build();
    }

    private void answered(CommitOffsetsResponse answer, List<Commit> sent, Map<TopicPartition, Commit> last) {
        Map<TopicPartition, ErrorDetails> errors = new HashMap<>();
        for (CommittedOffset offset : answer.getResultsList()) {
            if (offset.hasError()) {
                errors.put(TopicPartition.of(offset.getTopic(), offset.getPartition()), Errors.of(offset.getError()));
            }
        }
        boolean again = false;
        for (Commit commit : sent) {
            // Never sent again, or it would undo what was stored. Where a later position was refused, this one is next.
            commit.offsets.keySet().removeIf(partition -> !errors.containsKey(partition));
            for (TopicPartition partition : commit.offsets.keySet()) {
                if (last.get(partition) == commit) {
                    again |= commit.failed(Objects.requireNonNull(errors.get(partition)));
                }
            }
            if (commit.offsets.isEmpty()) {
                commit.result.complete(null);
            }
        }
        finishRound(again);
    }

    private void unanswered(int coordinator, NodeAddress address, Throwable failure, List<Commit> sent) {
        ErrorDetails error = ClientContext.asVarveException(failure).details();
        if (CONTACT_LOST.contains(error.reason()) && coordinator != 0) {
            silentCoordinator = coordinator;
        } else if (error.reason().equals("NETWORK_EXCEPTION") && !Failovers.caused(error)) {
            context.cluster().silent(address);
        } // else it may itself have waited for a coordinator that has gone
        boolean again = false;
        for (Commit commit : sent) {
            again |= commit.failed(context.cluster().explain(coordinator, error));
        }
        finishRound(again);
    }

    private void finishRound(boolean again) {
        if (again) {
            failures++;
            context.timer().after(PAUSES.nanos(failures), this::nextRound);
        } else {
            failures = 0;
            patienceNanos = FIRST_PATIENCE_NANOS;
            nextRound();
        }
    }

    private final class Commit {
        /** What is not stored yet; only rounds change it. */
        private final Map<TopicPartition, OffsetAndMetadata> offsets;

        /** As of the beginning: a later attempt must not store the position for a topic made anew under the name. */
        private final Map<TopicPartition, ByteString> topicIds = new HashMap<>();

        private final String memberId = membership.identity().memberId();
        private final CompletableFuture<Void> result = context.cluster().untilClosed(new CompletableFuture<>());
        private final long deadlineNanos;

        Commit(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
            this.offsets = new HashMap<>(offsets);
            this.deadlineNanos = System.nanoTime() + timeout.toNanos();
            offsets.keySet().forEach(partition -> topicIds.put(partition, membership.topicId(partition)));
        }

        /** The program may have lost what it had when it committed. */
        void failIfLate(Identity now) {
            ErrorDetails refused = now.memberId().equals(memberId)
                    ? membership.lateRefusal(offsets.keySet())
                    : noMember(group, "it left the group or was removed from it");
            if (refused != null) {
                fail(refused);
            }
        }

        /** Returns whether it is tried again. */
        boolean failed(ErrorDetails error) {
            boolean again = error.reason().equals("STALE_MEMBER_EPOCH") // the present one comes with the next heartbeat
                    || (error.retriable() && error.code() != ErrorCode.NOT_FOUND);
            if (again && System.nanoTime() + PAUSES.nanos(failures + 1) < deadlineNanos) {
                return true;
            }
            fail(NO_MEMBER.contains(error.reason()) ? noMember(group, error.message()) : error);
            return false;
        }

        private void fail(ErrorDetails error) {
            result.completeExceptionally(Exceptions.of(error));
        }
    }

    static ErrorDetails noMember(String group, String why) {
        return new ErrorDetails(
                ErrorCode.FAILED_PRECONDITION,
                "UNKNOWN_MEMBER_ID",
                "group " + group + ": no offsets were committed, because this consumer does not own the partitions: "
                        + why,
                "poll again to rejoin the group; uncommitted records are delivered again, possibly to another member",
                false,
                Outcome.NOT_APPLIED,
                Map.of("group", group),
                null);
    }
}
