// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.TopicPartition;
import io.varve.client.internal.Backoff;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.Failovers;
import io.varve.client.internal.NodeAddress;
import io.varve.client.internal.consume.GroupMembership.Identity;
import io.varve.client.internal.position.Commit;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.OffsetToCommit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Commits a group's offsets. Only one request is in flight, because the retry of an earlier one must not undo a later one. Commits made in the
 * meantime are merged into the next request, so an application may commit as often as it likes. <i>Thread-safe.</i>
 */
final class Commits {
    private static final Backoff BACKOFF = Backoff.upToMillis(250);

    /** The timeout grows by half with each attempt. It starts short, so that an unresponsive node leaves time to try its successor. */
    private static final long FIRST_TIMEOUT_NANOS = 2_000_000_000;

    private static final Set<String> CONTACT_LOST = Set.of("NETWORK_EXCEPTION", "REQUEST_TIMED_OUT");
    private static final Set<String> NO_MEMBER = Set.of("UNKNOWN_MEMBER_ID", "FENCED_MEMBER_EPOCH");

    private final ClientContext context;
    private final String group;
    private final GroupMembership membership;

    /** The commits that have no outcome yet, in call order. This field and the next are guarded by this. */
    private final List<Pending> waiting = new ArrayList<>();

    private boolean inFlight;

    // ---- the current round; rounds never overlap ----

    /** A coordinator that did not respond, or 0. Until the session notices that, commits go through any node, which forwards them. */
    private int silentCoordinator;

    private long timeoutNanos = FIRST_TIMEOUT_NANOS;
    private int failures; // in a row

    Commits(ClientContext context, String group, GroupMembership membership) {
        this.context = context;
        this.group = group;
        this.membership = membership;
    }

    /**
     * Commits positions, unless the consumer has stopped being the given member by then. The future completes on any client thread once they or
     * later ones are stored, or the commit has failed.
     *
     * @param metadata returns the application's text for a partition
     */
    CompletableFuture<Void> commit(
            String memberId, Commit positions, Function<TopicPartition, String> metadata, Duration timeout) {
        if (positions.isEmpty()) {
            return pendingCommits();
        }
        Pending commit = new Pending(memberId, positions, metadata, timeout);
        boolean first;
        synchronized (this) {
            waiting.add(commit);
            first = !inFlight;
            inFlight = true;
        }
        if (first) {
            nextRound();
        }
        return commit.result;
    }

    /** Returns a future that completes when all earlier commits have succeeded or failed. */
    synchronized CompletableFuture<Void> pendingCommits() {
        return CompletableFuture.allOf(
                        waiting.stream().map(commit -> commit.result).toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> null);
    }

    private void nextRound() {
        while (true) {
            List<Pending> round;
            synchronized (this) {
                waiting.removeIf(commit -> commit.result.isDone());
                inFlight = !waiting.isEmpty();
                round = List.copyOf(waiting);
            }
            if (round.isEmpty()) {
                return;
            }
            try {
                Identity now = membership.identity();
                // This is checked in every round, because a retry must not undo a commit of the partition's next owner.
                round.forEach(commit -> commit.failIfLate(now));
                List<Pending> sent =
                        round.stream().filter(commit -> !commit.result.isDone()).toList();
                if (!sent.isEmpty()) {
                    send(now, sent);
                    return;
                }
            } catch (RuntimeException | Error e) { // The callers would otherwise wait forever.
                round.forEach(commit -> commit.result.completeExceptionally(e));
            }
        }
    }

    private void send(Identity now, List<Pending> sent) {
        if (now.coordinator() != silentCoordinator) {
            silentCoordinator = 0; // The session has moved on.
        }
        int coordinator = silentCoordinator == 0 ? now.coordinator() : 0;
        NodeAddress known = context.cluster().address(coordinator);
        NodeAddress address = known == null ? context.cluster().preferredAddress() : known;
        Map<TopicPartition, Pending> last = new LinkedHashMap<>();
        sent.forEach(commit -> commit.offsets.keySet().forEach(partition -> last.put(partition, commit)));
        CompletableFuture<CommitOffsetsResponse> call = context.connections()
                .ask(address, GroupServiceGrpc.getCommitOffsetsMethod(), request(now, last), nextTimeoutNanos(sent));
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

    private long nextTimeoutNanos(List<Pending> sent) {
        long left = sent.stream()
                .mapToLong(commit -> commit.deadlineNanos - System.nanoTime())
                .max()
                .orElse(0);
        long attemptNanos = Math.max(1_000_000, Math.min(timeoutNanos, left));
        // The deadlines bound the growth in a long outage.
        timeoutNanos = Math.max(timeoutNanos, attemptNanos + attemptNanos / 2);
        return attemptNanos;
    }

    private CommitOffsetsRequest request(Identity now, Map<TopicPartition, Pending> last) {
        CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .setMemberId(now.memberId())
                .setMemberEpoch(now.epoch());
        last.forEach((partition, commit) -> request.addOffsets(commit.offsets.get(partition)));
        return request.build();
    }

    private void answered(CommitOffsetsResponse answer, List<Pending> sent, Map<TopicPartition, Pending> last) {
        Map<TopicPartition, ErrorDetails> errors = new HashMap<>();
        for (CommittedOffset offset : answer.getResultsList()) {
            if (offset.hasError()) {
                errors.put(TopicPartition.of(offset.getTopic(), offset.getPartition()), Errors.of(offset.getError()));
            }
        }
        boolean again = false;
        for (Pending commit : sent) {
            // Resending a stored offset could undo a later one. If a later offset was refused, this one is sent next.
            commit.offsets.keySet().removeIf(partition -> !errors.containsKey(partition));
            for (TopicPartition partition : commit.offsets.keySet()) {
                if (last.get(partition) == commit) {
                    again |= commit.failed(Objects.requireNonNull(errors.get(partition)));
                }
            }
            if (commit.offsets.isEmpty()) {
                commit.positions.stored();
                commit.result.complete(null);
            }
        }
        finishRound(again);
    }

    private void unanswered(int coordinator, NodeAddress address, Throwable failure, List<Pending> sent) {
        ErrorDetails error = ClientContext.asVarveException(failure).details();
        if (CONTACT_LOST.contains(error.reason()) && coordinator != 0) {
            silentCoordinator = coordinator;
        } else if (error.reason().equals("NETWORK_EXCEPTION") && !Failovers.caused(error)) {
            context.cluster().markUnreachable(address);
        } // Otherwise the node may only have been waiting for a failed coordinator.
        boolean again = false;
        for (Pending commit : sent) {
            again |= commit.failed(context.cluster().explain(coordinator, error));
        }
        finishRound(again);
    }

    private void finishRound(boolean again) {
        if (again) {
            failures++;
            context.timer().after(BACKOFF.nanos(failures), this::nextRound);
        } else {
            failures = 0;
            timeoutNanos = FIRST_TIMEOUT_NANOS;
            nextRound();
        }
    }

    private final class Pending {
        /** The offsets that are not stored yet. Only rounds change this map. */
        private final Map<TopicPartition, OffsetToCommit> offsets = new HashMap<>();

        private final Commit positions;
        private final String memberId;
        private final CompletableFuture<Void> result = context.cluster().untilClosed(new CompletableFuture<>());
        private final long deadlineNanos;

        Pending(String memberId, Commit positions, Function<TopicPartition, String> metadata, Duration timeout) {
            this.memberId = memberId;
            this.positions = positions;
            this.deadlineNanos = System.nanoTime() + timeout.toNanos();
            positions
                    .positions()
                    .forEach((partition, position) -> offsets.put(
                            partition,
                            OffsetToCommit.newBuilder()
                                    .setTopic(partition.topic())
                                    .setTopicId(position.topicId())
                                    .setPartition(partition.partition())
                                    .setOffset(position.offset())
                                    .setLeaderEpoch(position.leaderEpoch())
                                    .setMetadata(metadata.apply(partition))
                                    .build()));
        }

        /** Fails the commit if the consumer has lost its membership or the partitions since the call. */
        void failIfLate(Identity now) {
            ErrorDetails refused = now.memberId().equals(memberId)
                    ? membership.lateRefusal(offsets.keySet())
                    : noMember(group, "it left the group or was removed from it");
            if (refused != null) {
                fail(refused);
            }
        }

        /** Returns true if the commit will be retried, and fails it otherwise. */
        boolean failed(ErrorDetails error) {
            boolean again = error.reason().equals("STALE_MEMBER_EPOCH") // A heartbeat brings the current epoch.
                    || (error.retriable() && error.code() != ErrorCode.NOT_FOUND);
            if (again && System.nanoTime() + BACKOFF.nanos(failures + 1) < deadlineNanos) {
                return true;
            }
            fail(NO_MEMBER.contains(error.reason()) ? noMember(group, error.message()) : error);
            return false;
        }

        private void fail(ErrorDetails error) {
            result.completeExceptionally(Exceptions.of(error));
        }
    }

    /** Returns whether a member's commit has failed for a topic that no longer exists, which the group is about to revoke. */
    static boolean isOfDeletedTopic(ErrorDetails error) {
        return error.reason().startsWith("UNKNOWN_TOPIC_");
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
