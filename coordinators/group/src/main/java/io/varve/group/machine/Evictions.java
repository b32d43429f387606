// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.group.EvictionText;
import io.varve.proto.v1.EvictionCause;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.MemberEviction;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.regex.Pattern;
import org.apache.kafka.coordinator.group.GroupMetadataManager;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroupMember;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the members that miss a deadline, and remembers the latest one of each group for its description. The steps that it receives must not have been
 * replayed yet. <i>Confined to the coordinator's loop.</i>
 */
final class Evictions {
    private static final Logger LOG = LoggerFactory.getLogger(Evictions.class);
    private static final int GROUPS_MAX = 100;
    private static final long RETENTION_MILLIS = 3_600_000;
    private static final int NAME_CHARS_MAX = 100;
    private static final Pattern UNPRINTABLE = Pattern.compile("\\p{C}");

    private record Latest(MemberEviction eviction, long steadyMillis) {}

    private final KafkaState state;
    private final Timers timers;

    /** The oldest comes first. */
    private final SequencedMap<String, Latest> byGroup = new LinkedHashMap<>();

    Evictions(KafkaState state, Timers timers) {
        this.state = state;
        this.timers = timers;
    }

    <A> Step<A> afterHeartbeat(HeartbeatRequest request, Step<A> step) {
        if (request.getMemberEpoch() >= 0 || request.getEvictionCauseValue() == 0) {
            return step;
        }
        var eviction = MemberEviction.newBuilder()
                .setCauseValue(request.getEvictionCauseValue())
                .setTimeoutMs(request.getEvictionTimeoutMs());
        return noting(step, request.getGroup(), request.getMemberId(), eviction);
    }

    <A> Step<A> afterTimer(String key, long timeoutMillis, Step<A> step) {
        for (var entry : step.entries()) {
            if (((KafkaEntry) entry).record.key() instanceof ConsumerGroupMemberMetadataKey removed) {
                EvictionCause cause = cause(key, removed.groupId(), removed.memberId());
                if (cause != null) {
                    var eviction = MemberEviction.newBuilder().setCause(cause).setTimeoutMs(timeoutMillis);
                    return noting(step, removed.groupId(), removed.memberId(), eviction);
                }
            }
        }
        return step;
    }

    private static @Nullable EvictionCause cause(String key, String group, String memberId) {
        if (key.equals(GroupMetadataManager.groupSessionTimeoutKey(group, memberId))) {
            return EvictionCause.EVICTION_CAUSE_SESSION_TIMEOUT;
        }
        return key.equals(GroupMetadataManager.groupRebalanceTimeoutKey(group, memberId))
                ? EvictionCause.EVICTION_CAUSE_REBALANCE_TIMEOUT
                : null;
    }

    private <A> Step<A> noting(Step<A> step, String group, String memberId, MemberEviction.Builder eviction) {
        ConsumerGroupMember member = state.member(group, memberId);
        eviction.setMemberId(printable(memberId));
        if (member != null) { // The group may just have returned to the classic protocol.
            eviction.setClientId(printable(member.clientId())).setHost(GroupDescriptions.host(member.clientHost()));
        }
        return new Step<>(step.entries(), step.answer(), step.replayed(), step.atomic(), committed -> {
            step.ending().ended(committed);
            if (committed) {
                add(group, eviction);
            }
        });
    }

    private void add(String group, MemberEviction.Builder eviction) {
        Latest before = latest(group);
        eviction.setCount(before == null ? 1 : before.eviction.getCount() + 1);
        MemberEviction added = eviction.build();
        byGroup.putLast(group, new Latest(added, timers.steadyMillis()));
        if (byGroup.size() > GROUPS_MAX) {
            byGroup.pollFirstEntry();
        }
        if (added.getCause() != EvictionCause.EVICTION_CAUSE_SESSION_TIMEOUT) { // Kafka's state machine logs those.
            LOG.warn("{}; {}", EvictionText.message(printable(group), added), EvictionText.remedy(added));
        }
    }

    GroupDescription.Builder addTo(GroupDescription.Builder group) {
        Latest latest = latest(group.getGroup());
        return latest == null
                ? group
                : group.setLastEviction(
                        latest.eviction.toBuilder().setAgeMs(timers.steadyMillis() - latest.steadyMillis));
    }

    private @Nullable Latest latest(String group) {
        Latest latest = byGroup.get(group);
        return latest == null || timers.steadyMillis() - latest.steadyMillis >= RETENTION_MILLIS ? null : latest;
    }

    private static String printable(String name) {
        return UNPRINTABLE
                .matcher(name.substring(0, Math.min(name.length(), NAME_CHARS_MAX)))
                .replaceAll("?");
    }
}
