// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import com.google.protobuf.ByteString;
import io.varve.client.TopicPartition;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.TopicPartitions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A coordinator's state for one group. A partition moves to another member only after its owner has reported its release. The class has
 * neither a clock nor a thread. <i>Not thread-safe.</i>
 */
public final class FakeGroup {
    private static final Long NOT_SENT = Long.MAX_VALUE;
    private final String id;
    private final Supplier<List<Topic>> topics;
    private final int heartbeatIntervalMs;
    final Map<String, Member> members = new LinkedHashMap<>();
    final Map<TopicPartition, CommittedOffset> offsets =
            new TreeMap<>((a, b) -> a.toString().compareTo(b.toString()));

    /** A topic to which members can subscribe. */
    public record Topic(String name, ByteString id, int partitions) {}

    private record Share(Topic topic, int partition) {
        TopicPartition name() {
            return new TopicPartition(topic.name, partition);
        }
    }

    static final class Member {
        final String id;
        final String instanceId;
        GroupSubscription subscription = GroupSubscription.getDefaultInstance();
        int epoch;
        boolean away;
        boolean isSent = true;
        Set<Share> given = new HashSet<>();

        /** The number of the last response in the current session. */
        long number;

        /** The partitions that the member may be reading, each with the number of the last response that assigned it. */
        final Map<Share, Long> held = new LinkedHashMap<>();

        Member(HeartbeatRequest request) {
            id = request.getMemberId();
            instanceId = request.getInstanceId();
        }

        boolean wants(String topic) {
            return subscription.getTopicsList().contains(topic)
                    || (!subscription.getTopicPattern().isEmpty() && topic.matches(subscription.getTopicPattern()));
        }
    }

    public FakeGroup(String id, int heartbeatIntervalMs, Supplier<List<Topic>> topics) {
        this.id = id;
        this.heartbeatIntervalMs = heartbeatIntervalMs;
        this.topics = topics;
    }

    /** Starts a new session for a member. Responses of earlier sessions can no longer reach it. */
    public void opened(String memberId) {
        Member member = members.get(memberId);
        if (member != null) {
            member.number = 0;
            member.held.replaceAll((share, number) -> 0L);
        }
    }

    /** Returns a {@link HeartbeatResponse}, or the {@link Error} that ends the session. */
    public Object heartbeat(HeartbeatRequest request) {
        Member member = members.get(request.getMemberId());
        if (request.getMemberEpoch() < 0) {
            leave(request, member);
            return HeartbeatResponse.newBuilder()
                    .setMemberId(request.getMemberId())
                    .setMemberEpoch(request.getMemberEpoch())
                    .build();
        }
        if (member == null || request.getMemberEpoch() == 0) {
            Error refusal = join(request);
            if (refusal != null) {
                return refusal;
            }
            member = members.get(request.getMemberId());
        }
        if (member == null) {
            throw new IllegalStateException("joined, and is not there");
        }
        if (request.getMemberEpoch() > member.epoch) {
            return error(ErrorReason.ERROR_REASON_FENCED_MEMBER_EPOCH, "epoch " + request.getMemberEpoch());
        }
        if (request.hasSubscription()) {
            if (request.getSubscription().getTopicPattern().contains("(?=")) {
                return error(
                        ErrorReason.ERROR_REASON_INVALID_REGULAR_EXPRESSION,
                        "pattern " + request.getSubscription().getTopicPattern() + " is not RE2");
            }
            member.subscription = request.getSubscription();
            member.isSent = false;
        }
        if (request.hasOwned()) {
            release(member, request);
        }
        share();
        return answer(member);
    }

    private void leave(HeartbeatRequest request, @Nullable Member member) {
        if (member != null && request.getMemberEpoch() == -2) {
            member.away = true;
        } else {
            members.remove(request.getMemberId());
        }
        share();
    }

    private @Nullable Error join(HeartbeatRequest request) {
        if (id.isEmpty()) {
            return error(ErrorReason.ERROR_REASON_INVALID_GROUP_ID, "the group id is empty");
        }
        if (request.getMemberEpoch() > 0) {
            return error(ErrorReason.ERROR_REASON_UNKNOWN_MEMBER_ID, "no member " + request.getMemberId());
        }
        for (Member other : List.copyOf(members.values())) {
            boolean same = !other.instanceId.isEmpty() && other.instanceId.equals(request.getInstanceId());
            if (same && !other.away && !other.id.equals(request.getMemberId())) {
                return error(
                        ErrorReason.ERROR_REASON_UNRELEASED_INSTANCE_ID,
                        "static member " + other.instanceId + " is there already");
            }
            if (same) {
                members.remove(other.id);
            }
        }
        members.put(request.getMemberId(), new Member(request));
        return null;
    }

    /** Frees the revoked partitions that the member no longer owns, unless it sent the heartbeat before it received their assignment. */
    private static void release(Member member, HeartbeatRequest request) {
        Set<String> owned = new HashSet<>();
        for (TopicPartitions topic : request.getOwned().getTopicsList()) {
            topic.getPartitionsList().forEach(p -> owned.add(topic.getTopicId().toStringUtf8() + p));
        }
        member.held.entrySet().removeIf(e -> {
            Share share = e.getKey();
            return !member.given.contains(share)
                    && e.getValue() <= request.getHeard()
                    && !owned.contains(share.topic.id.toStringUtf8() + share.partition);
        });
    }

    /** Assigns free partitions, and revokes those whose target is another member. */
    public void share() {
        Map<Share, Member> readers = new LinkedHashMap<>();
        members.values().forEach(m -> m.held.keySet().forEach(s -> readers.put(s, m)));
        Map<Member, Set<Share>> next = new LinkedHashMap<>();
        members.values().forEach(m -> next.put(m, new HashSet<>()));
        for (Topic topic : topics.get()) {
            List<Member> wanting =
                    members.values().stream().filter(m -> m.wants(topic.name)).toList();
            for (int i = 0; i < topic.partitions && !wanting.isEmpty(); i++) {
                Share share = new Share(topic, i);
                Member target = wanting.get(i % wanting.size());
                if (readers.getOrDefault(share, target) == target) {
                    next.getOrDefault(target, new HashSet<>()).add(share);
                }
            }
        }
        next.forEach((member, shares) -> {
            if (!shares.equals(member.given) || member.epoch == 0) {
                member.epoch++;
                shares.stream().filter(s -> !member.given.contains(s)).forEach(s -> member.held.put(s, NOT_SENT));
                member.given = shares;
                member.isSent = false;
            }
        });
    }

    /** Returns a response for each member whose assignment has not been sent yet. */
    public Map<String, HeartbeatResponse> news() {
        Map<String, HeartbeatResponse> news = new LinkedHashMap<>();
        members.values().stream().filter(m -> !m.isSent && !m.away).forEach(m -> news.put(m.id, answer(m)));
        return news;
    }

    /** Records that a response did not reach the member, so that its assignment is sent again. */
    void markUnsent(String memberId) {
        Member member = members.get(memberId);
        if (member != null) {
            member.isSent = false;
        }
    }

    private HeartbeatResponse answer(Member member) {
        HeartbeatResponse.Builder answer = HeartbeatResponse.newBuilder()
                .setMemberId(member.id)
                .setMemberEpoch(member.epoch)
                .setHeartbeatIntervalMs(heartbeatIntervalMs)
                .setNumber(++member.number);
        if (!member.isSent) {
            Map<Topic, List<Integer>> byTopic = new LinkedHashMap<>();
            member.given.forEach(s ->
                    byTopic.computeIfAbsent(s.topic, t -> new ArrayList<>()).add(s.partition));
            GroupPartitions.Builder assignment = GroupPartitions.newBuilder();
            byTopic.forEach((topic, partitions) -> assignment
                    .addTopicsBuilder()
                    .setTopicId(topic.id)
                    .setTopic(topic.name)
                    .addAllPartitions(partitions));
            answer.setAssignment(assignment);
            member.held.replaceAll((s, sentIn) ->
                    member.given.contains(s) || sentIn.equals(NOT_SENT) ? Long.valueOf(member.number) : sentIn);
            member.isSent = true;
        }
        return answer.build();
    }

    /** Returns the error for a commit, or null if the member may commit. */
    @Nullable
    Error refusal(CommitOffsetsRequest request) {
        Member member = members.get(request.getMemberId());
        if (request.getMemberId().isEmpty() ? !members.isEmpty() : member == null) {
            return error(ErrorReason.ERROR_REASON_UNKNOWN_MEMBER_ID, "no member " + request.getMemberId());
        }
        return member != null && request.getMemberEpoch() < member.epoch
                ? error(
                        ErrorReason.ERROR_REASON_STALE_MEMBER_EPOCH,
                        "epoch " + request.getMemberEpoch() + ", the member's is " + member.epoch)
                : null;
    }

    /** Removes a member, as after a session timeout. */
    public void expel(String memberId) {
        members.remove(memberId);
        share();
    }

    public Set<String> memberIds() {
        return members.values().stream().filter(m -> !m.away).map(m -> m.id).collect(Collectors.toSet());
    }

    /** Returns the partitions that each member may be reading. */
    public Map<String, Set<TopicPartition>> held() {
        Map<String, Set<TopicPartition>> held = new TreeMap<>();
        members.values()
                .forEach(m ->
                        held.put(m.id, m.held.keySet().stream().map(Share::name).collect(Collectors.toSet())));
        return held;
    }

    /** Returns whether each member has been sent its assignment, and holds exactly those partitions. */
    public boolean isSettled() {
        return members.values().stream()
                .allMatch(m -> m.isSent && m.held.keySet().equals(m.given));
    }

    private Error error(ErrorReason reason, String message) {
        return ErrorReasons.error(reason, "group " + id + ": " + message);
    }
}
