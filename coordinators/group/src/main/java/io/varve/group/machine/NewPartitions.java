// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.coordinator.core.TopicsView;
import io.varve.coordinator.core.TopicsView.Growth;
import io.varve.group.GroupSettings;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordHelpers;
import org.apache.kafka.coordinator.group.OffsetAndMetadata;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroup;
import org.apache.kafka.coordinator.group.streams.StreamsGroup;
import org.jspecify.annotations.Nullable;

/**
 * Stores offset 0 for the partitions that appear in a topic while a group reads it (P74). A member that starts at the end would otherwise skip the
 * records that are written before it learns of the partition. <i>Confined to the coordinator's loop.</i>
 */
final class NewPartitions {
    private static final String TIMER = "new-partitions";
    private static final long RETRY_MILLIS = 500;
    private static final int OFFSETS_PER_STEP = 5_000;

    /** How long after a rebalance of a classic group its leader may know partitions that this node does not. */
    private static final long METADATA_LAG_MILLIS = 10_000;

    /** The versions of the first and the last growth during which a group had members. */
    private record Presence(long first, long last) {}

    private final KafkaGroups groups;
    private final KafkaState state;
    private final ReadablePatterns patterns;
    private final Timers timers;

    /** By group, the growths whose offsets are not committed yet. */
    private final Map<String, Set<Growth>> owed = new TreeMap<>();

    /** A classic member matches its pattern itself, so its subscription names a new topic only minutes later. */
    private final Map<String, Presence> presences = new HashMap<>();

    NewPartitions(KafkaGroups groups, KafkaState state, ReadablePatterns patterns, Timers timers) {
        this.groups = groups;
        this.state = state;
        this.patterns = patterns;
        this.timers = timers;
    }

    /** Makes up for what the previous coordinator has not stored. The assignments also show growths from before this node's start. */
    void begin() {
        topicsChanged(0);
        for (Group group : state.groups().values()) {
            if (group instanceof ConsumerGroup consumer && consumer.assignmentEpoch() >= consumer.groupEpoch()) {
                for (String name : consumer.subscribedTopicNames().keySet()) {
                    TopicsView.Topic topic = groups.topics().topic(name);
                    int assigned = topic == null
                            ? 0
                            : consumer.invertedTargetAssignment()
                                    .getOrDefault(KafkaTopics.id(topic.id()), Map.of())
                                    .size();
                    if (topic != null && topic.isNewFrom(assigned)) {
                        owe(group.groupId(), new Growth(topic, assigned, 0, 0));
                    }
                }
            }
        }
    }

    /** Takes up the growths after this version. */
    void topicsChanged(long version) {
        Map<String, List<Growth>> byTopic = groups.topics().recent(timers.steadyMillis()).stream()
                .filter(growth -> growth.version() > version)
                .collect(Collectors.groupingBy(growth -> growth.topic().name()));
        if (byTopic.isEmpty()) {
            return;
        }
        presences.keySet().retainAll(state.groups().keySet());
        Presence now = new Presence(version + 1, groups.topics().version());
        state.groups().forEach((id, group) -> {
            if (!group.isEmpty()) {
                presences.merge(id, now, (earlier, later) -> new Presence(earlier.first, later.last));
            }
            topicsOf(group)
                    .forEach(topic -> byTopic.getOrDefault(topic, List.of()).forEach(growth -> owe(id, growth)));
        });
    }

    /** Receives each record that is written after the load. A stopped group whose offsets are deleted starts anew. */
    void written(CoordinatorRecord record) {
        if (record.value() == null && record.key() instanceof OffsetCommitKey key) {
            Group group = state.groups().get(key.group());
            if (group == null || group.isEmpty()) {
                presences.remove(key.group());
            }
        }
    }

    private Set<String> topicsOf(Group group) {
        Set<String> topics = new TreeSet<>();
        if (!GroupSettings.isRedriveProgress(group.groupId())) {
            state.offsets().getOrDefault(group.groupId(), Map.of()).forEach((name, offsets) -> {
                if (offsets.values().stream().anyMatch(offset -> exists(offset.topicId))) {
                    topics.add(name);
                }
            });
        }
        if (group instanceof ClassicGroup classic) {
            classic.subscribedTopics().ifPresent(topics::addAll);
        } else if (group instanceof ConsumerGroup consumer) {
            topics.addAll(consumer.subscribedTopicNames().keySet());
            consumer.subscribedRegularExpressions()
                    .keySet()
                    .forEach(regex -> topics.addAll(patterns.meant(regex, groups.topics())));
        } else if (group instanceof StreamsGroup streams && !streams.isEmpty()) {
            // Streams reads its repartition topics from their start in any case.
            streams.topology()
                    .ifPresent(topology ->
                            topology.subtopologies().values().forEach(part -> topics.addAll(part.sourceTopics())));
        }
        return topics;
    }

    private boolean exists(Uuid topic) {
        return groups.topics().topic(KafkaTopics.id(topic)) != null;
    }

    /** One offset among the new partitions shows that a coordinator has already decided about them. */
    private void owe(String group, Growth growth) {
        if (missing(group, growth).length == growth.topic().partitions() - growth.from()) {
            owed.computeIfAbsent(group, absent -> new LinkedHashSet<>()).add(growth);
            if (!timers.isSet(TIMER)) {
                timers.set(TIMER, 0, RETRY_MILLIS, this::store);
            }
        }
    }

    /** A later record would override the offset of an open transaction, so that one counts too. */
    private int[] missing(String group, Growth growth) {
        var offsets = state.allOffsets(group, growth.topic().name());
        Uuid id = KafkaTopics.id(growth.topic().id());
        return IntStream.range(growth.from(), growth.topic().partitions())
                .filter(partition -> offsets.stream()
                        .flatMap(byPartition -> Stream.ofNullable(byPartition.get(partition)))
                        .noneMatch(offset -> offset.topicId.equals(id)))
                .toArray();
    }

    /** A group for which there is no memory waits, because it would otherwise skip records. */
    private Step<Done> store() {
        List<KafkaEntry> entries = new ArrayList<>();
        Map<String, Set<Growth>> stored = new HashMap<>();
        for (var debt : owed.entrySet()) {
            List<KafkaEntry> starts = starts(debt.getKey(), debt.getValue());
            long bytes = (entries.size() + starts.size()) * GroupHeap.offsetBytes("");
            if (starts.isEmpty() || groups.admission().admitOffsets(debt.getKey(), bytes)) {
                entries.addAll(starts);
                stored.put(debt.getKey(), Set.copyOf(debt.getValue()));
            }
            if (entries.size() >= OFFSETS_PER_STEP) {
                break;
            }
        }
        return new Step<>(entries, Done.DONE, true, false, committed -> {
            if (committed) {
                stored.forEach((group, growths) -> owed.computeIfPresent(group, (id, rest) -> {
                    rest.removeAll(growths);
                    return rest.isEmpty() ? null : rest;
                }));
                if (!owed.isEmpty()) {
                    timers.set(TIMER, stored.isEmpty() ? RETRY_MILLIS : 0, RETRY_MILLIS, this::store);
                }
            }
        });
    }

    private List<KafkaEntry> starts(String group, Set<Growth> growths) {
        List<KafkaEntry> starts = new ArrayList<>();
        for (Growth growth : growths) {
            TopicsView.Topic topic = growth.topic();
            Uuid id = KafkaTopics.id(topic.id());
            if (state.groups().containsKey(group) && exists(id)) {
                var start = new OffsetAndMetadata(
                        0, OptionalInt.empty(), "", timers.wallMillis(), OptionalLong.empty(), id);
                for (int partition : missing(group, growth)) {
                    starts.add(new KafkaEntry(GroupCoordinatorRecordHelpers.newOffsetCommitRecord(
                            group, topic.name(), partition, start)));
                }
            }
        }
        return starts;
    }

    void requireSettled(OffsetFetchResponseGroup answer) {
        String partition = unsettled(answer);
        if (partition != null) {
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS,
                    "group " + answer.groupId() + ": its start in the new partition " + partition
                            + " is not stored yet");
        }
    }

    /** Returns a partition for which the answer to a fetch has no offset although it is about to get one, or null. */
    @Nullable
    String unsettled(OffsetFetchResponseGroup answer) {
        Group group = state.groups().get(answer.groupId());
        for (var topic : answer.topics()) {
            int[] without = topic.partitions().stream()
                    .filter(one -> one.committedOffset() < 0)
                    .mapToInt(one -> one.partitionIndex())
                    .toArray();
            if (group != null && without.length > 0) {
                oweSubscribed(group, topic.name());
                for (int partition : without) {
                    if (isOwed(group, topic.name(), partition) || isAhead(group, topic.name(), partition)) {
                        return topic.name() + "-" + partition;
                    }
                }
            }
        }
        return null;
    }

    private void oweSubscribed(Group group, String topic) {
        Presence presence = presences.get(group.groupId());
        if (presence != null && group.isSubscribedToTopic(topic)) {
            groups.topics().recent(timers.steadyMillis()).stream()
                    .filter(growth -> growth.topic().name().equals(topic))
                    .filter(growth -> presence.first <= growth.version() && growth.version() <= presence.last)
                    .forEach(growth -> owe(group.groupId(), growth));
        }
    }

    private boolean isOwed(Group group, String topic, int partition) {
        return owed.getOrDefault(group.groupId(), Set.of()).stream()
                .anyMatch(growth -> growth.topic().name().equals(topic) && partition >= growth.from());
    }

    private boolean isAhead(Group group, String topic, int partition) {
        TopicsView.Topic known = groups.topics().topic(topic);
        return (known == null || partition >= known.partitions())
                && group instanceof ClassicGroup classic
                && classic.subscribedTopics().orElse(Set.of()).contains(topic)
                && Math.abs(timers.wallMillis() - classic.currentStateTimestampOrDefault()) < METADATA_LAG_MILLIS;
    }
}
