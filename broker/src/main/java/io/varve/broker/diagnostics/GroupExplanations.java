// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static io.varve.broker.diagnostics.QueueExplanations.count;

import io.varve.broker.error.BrokerException;
import io.varve.broker.group.OffsetRisk;
import io.varve.group.EvictionText;
import io.varve.group.StreamMembers;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.EvictionCause;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupMember;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.MemberEviction;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;

/** Explains the state of a consumer group. */
final class GroupExplanations {

    private static final long UNKNOWN = -1;

    private GroupExplanations() {}

    /** @param group must include the lag of its offsets */
    static ExplainResponse of(GroupDescription group, MetadataImage image) {
        BrokerException.throwIfSet(group.getError());
        long lag = group.getOffsetsList().stream()
                .mapToLong(GroupOffset::getLag)
                .filter(records -> records > 0)
                .sum();
        long oldestMs = group.getOffsetsList().stream()
                .mapToLong(GroupOffset::getLagMs)
                .max()
                .orElse(UNKNOWN);
        String name = "group " + group.getGroup();
        String state =
                group.getState().name().substring("GROUP_STATE_".length()).toLowerCase(Locale.ROOT);
        return new FindingList()
                .addAll(problems(name, group, lag, oldestMs))
                .addAll(OffsetNotices.of(OffsetRisk.find(group, image), image))
                .addAll(notices(name, group))
                .explain("%s is %s: %s, %s, a lag of %s"
                        .formatted(
                                name,
                                state,
                                count(group.getMembersCount(), "member"),
                                count(group.getOffsetsCount(), "partition"),
                                count(lag, "record")));
    }

    /** @param group has the error that its coordinator could not be asked */
    static ExplainResponse withoutCoordinator(GroupDescription group) {
        return new FindingList()
                .add(problem(
                        group,
                        HealthReason.COORDINATOR_NOT_AVAILABLE,
                        "its members can neither join nor commit offsets: "
                                + group.getError().getMessage(),
                        UNKNOWN,
                        "`varve cluster health`"))
                .explain("group " + group.getGroup() + " cannot be described");
    }

    private static List<ClusterProblem> problems(String name, GroupDescription group, long lag, long oldestMs) {
        List<ClusterProblem> problems = new ArrayList<>();
        if (group.getMembersCount() == 0 && lag > 0) {
            problems.add(
                    problem(
                            group,
                            HealthReason.GROUP_WITHOUT_MEMBERS,
                            name + " has no members and a lag of " + count(lag, "record")
                                    + QueueExplanations.oldest(oldestMs),
                            UNKNOWN,
                            wasTooSlow(group.getLastEviction())
                                    ? "its consumers may still be running, but were too slow: "
                                            + EvictionText.remedy(group.getLastEviction())
                                    : "start its consumers; if they stop again, their log names the record that fails, which a retry policy with dead letters gets past"));
        }
        group.getOffsetsList().stream()
                .filter(GroupOffset::hasError)
                .max(Comparator.comparing(at -> at.getError().getMessage()))
                .ifPresent(at -> problems.add(FindingList.of(
                        ErrorReasons.name(at.getError().getReason()),
                        "group=" + group.getGroup(),
                        name + " cannot read " + at.getTopic() + ":" + at.getPartition() + ": "
                                + at.getError().getMessage(),
                        "`varve why " + at.getTopic() + ":" + at.getPartition() + "`")));
        return problems;
    }

    private static boolean wasTooSlow(MemberEviction eviction) {
        return eviction.getCount() > 0 && eviction.getCause() != EvictionCause.EVICTION_CAUSE_SESSION_TIMEOUT;
    }

    private static List<ClusterProblem> notices(String name, GroupDescription group) {
        List<ClusterProblem> notices = new ArrayList<>();
        if (group.hasLastEviction()) {
            MemberEviction eviction = group.getLastEviction();
            notices.add(problem(
                    group,
                    HealthReason.MEMBER_EVICTED,
                    EvictionText.message(group.getGroup(), eviction)
                            + (eviction.getCount() > 1 ? " (the latest of " + eviction.getCount() + " evictions)" : ""),
                    eviction.getAgeMs(),
                    EvictionText.remedy(eviction)));
        }
        if (group.getState() == GroupState.GROUP_STATE_RECONCILING) {
            group.getMembersList().stream()
                    .filter(member -> !new HashSet<>(member.getTargetList()).containsAll(member.getAssignedList()))
                    .findFirst()
                    .ifPresent(member -> notices.add(problem(
                            group,
                            HealthReason.GROUP_RECONCILING,
                            name + " is waiting for " + label(member)
                                    + " to release partitions that are assigned to other members",
                            UNKNOWN,
                            releaseAdvice(member))));
        }
        // A member without a subscription is no consumer, such as a Connect worker, or its assignment is unknown.
        long idle = group.getMembersList().stream()
                .filter(member -> member.getSubscribedTopicsCount() > 0
                        || !member.getTopicPattern().isEmpty())
                .filter(member -> member.getAssignedCount() == 0 && member.getTargetCount() == 0)
                .count();
        if (idle > 0 && group.getOffsetsCount() > 0) {
            notices.add(problem(
                    group,
                    HealthReason.MEMBERS_WITHOUT_PARTITIONS,
                    idle + " of " + group.getMembersCount() + " members of " + name
                            + " have no partition assigned: it reads only "
                            + count(group.getOffsetsCount(), "partition"),
                    UNKNOWN,
                    "add partitions: `varve topic alter TOPIC --partitions N`"));
        }
        return notices;
    }

    private static String releaseAdvice(GroupMember member) {
        return StreamMembers.isStream(member.getMemberId())
                ? "wait until it has acknowledged their records; to shorten this, set max_unacked_records in its"
                        + " Consume request, to 1 if a record takes more than 25 s"
                : "wait for the member to commit its offsets and release them; otherwise it loses them when its"
                        + " rebalance timeout expires";
    }

    private static String label(GroupMember member) {
        return EvictionText.member(member.getMemberId(), member.getClientId(), member.getHost());
    }

    private static ClusterProblem problem(
            GroupDescription group, HealthReason reason, String message, long sinceMs, String next) {
        return reason.finding("group=" + group.getGroup(), message, sinceMs, 0, next);
    }
}
