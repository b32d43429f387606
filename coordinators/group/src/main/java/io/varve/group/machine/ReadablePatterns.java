// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.varve.coordinator.core.TopicsView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataValue;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Gives a member that subscribes to a pattern only those topics that it may read. Kafka's state machine resolves a pattern once for
 * all members. So where it means a topic that this member may not read, the member is subscribed to the others by name, anew with each
 * heartbeat, and its pattern is stored in a form that matches nothing. *Not thread-safe.*
 */
final class ReadablePatterns {

    private static final String BEFORE = "(?P<byname>";
    private static final String AFTER = "){0}";

    private final Map<Member, Stored> members; // those with a pattern
    private final Map<String, List<String>> resolved = new HashMap<>();
    private TopicsView resolvedAgainst = TopicsView.EMPTY;

    private record Member(String group, String id) {}

    private record Stored(List<String> names, String regex) {
        static final Stored NOTHING = new Stored(List.of(), "");
    }

    ReadablePatterns(SnapshotRegistry snapshots) {
        this.members = new TimelineHashMap<>(snapshots, 0);
    }

    /** What the member had asked for. */
    static String asked(@Nullable String stored) {
        if (stored == null) {
            return "";
        }
        return isByName(stored) ? stored.substring(BEFORE.length(), stored.length() - AFTER.length()) : stored;
    }

    private static boolean isByName(String stored) {
        return stored.startsWith(BEFORE) && stored.endsWith(AFTER);
    }

    void replay(CoordinatorRecord record) {
        if (record.key() instanceof ConsumerGroupMemberMetadataKey key) {
            Member member = new Member(key.groupId(), key.memberId());
            if (record.value() != null
                    && record.value().message() instanceof ConsumerGroupMemberMetadataValue value
                    && !asked(value.subscribedTopicRegex()).isEmpty()) {
                members.put(member, new Stored(value.subscribedTopicNames(), value.subscribedTopicRegex()));
            } else {
                members.remove(member);
            }
        }
    }

    /** The heartbeat as the state machine is to see it. */
    ConsumerGroupHeartbeatRequestData narrowed(
            ConsumerGroupHeartbeatRequestData request, Predicate<String> mayRead, TopicsView topics) {
        Stored stored = members.getOrDefault(new Member(request.groupId(), request.memberId()), Stored.NOTHING);
        String regex = Objects.requireNonNullElse(request.subscribedTopicRegex(), asked(stored.regex()));
        boolean wasByName = isByName(stored.regex());
        if (request.memberEpoch() < 0 || (regex.isEmpty() && !wasByName)) {
            return request;
        }
        List<String> meant = meant(regex, topics);
        List<String> readable = meant.stream().filter(mayRead).toList();
        if (!wasByName && readable.size() == meant.size()) {
            return request;
        }
        Set<String> names = new TreeSet<>(Objects.requireNonNullElse(request.subscribedTopicNames(), stored.names()));
        if (request.subscribedTopicNames() == null && wasByName) {
            names.removeIf(compiled(asked(stored.regex()))::matches);
        }
        names.addAll(readable);
        return request.duplicate()
                .setSubscribedTopicNames(List.copyOf(names))
                .setSubscribedTopicRegex(regex.isEmpty() ? "" : BEFORE + regex + AFTER);
    }

    /** Returns the topics that a valid pattern matches. */
    List<String> meant(String regex, TopicsView topics) {
        if (topics != resolvedAgainst || resolved.size() > members.size()) {
            resolved.clear();
            resolvedAgainst = topics;
        }
        return resolved.computeIfAbsent(
                regex,
                text -> topics.byName().values().stream()
                        .filter(topic -> !topic.internal())
                        .map(TopicsView.Topic::name)
                        .filter(compiled(text)::matches)
                        .toList());
    }

    private static Pattern compiled(String regex) {
        try {
            return Pattern.compile(regex);
        } catch (PatternSyntaxException e) {
            throw Errors.INVALID_REGULAR_EXPRESSION.exception(
                    "`" + regex + "` is not a valid regular expression: " + e.getDescription());
        }
    }
}
