// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.group.GroupClient;
import io.varve.group.GroupSettings;
import io.varve.proto.AclWords;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evicts the node's longest-idle consumer groups when their memory runs short. Each shard ranks the groups of all led shards, and deletes
 * its own part of the first ones. <i>Confined to the coordinator's loop</i>, except for {@link #evicted}.
 */
final class IdleGroups {
    private static final Logger LOG = LoggerFactory.getLogger(IdleGroups.class);
    private static final long CHECK_MILLIS_MAX = 60_000;
    private static final int GROUPS_PER_STEP = 1_000;

    private record Idle(Shard shard, Group group, long sinceMillis) {}

    final AtomicLong evicted = new AtomicLong();
    private final Set<Shard> led = new LinkedHashSet<>();
    private final CoordinatorMemory memory;
    private final long minIdleMillis;
    private final long checkMillis;

    IdleGroups(GroupSettings settings, CoordinatorMemory memory) {
        this.memory = memory;
        this.minIdleMillis = settings.minIdle().toMillis();
        this.checkMillis = Math.min(CHECK_MILLIS_MAX, settings.expiryCheck().toMillis());
    }

    /** The part of one partition of the internal topic. */
    final class Shard {
        private final KafkaGroups groups;
        private final KafkaState state;
        private final GroupHeap heap;
        private final Timers timers;

        /** The records of the consumer protocol have no times, and a member on a quiet topic may commit nothing. */
        private final Map<String, Long> lastMemberMillis = new HashMap<>();

        Shard(KafkaGroups groups, KafkaState state, GroupHeap heap, Timers timers) {
            this.groups = groups;
            this.state = state;
            this.heap = heap;
            this.timers = timers;
        }

        void begin() {
            led.add(this);
            schedule(checkMillis);
        }

        void end() {
            led.remove(this);
        }

        /** Receives each record that is written after the load. */
        void written(CoordinatorRecord record) {
            if (record.key() instanceof ConsumerGroupMemberMetadataKey member) {
                lastMemberMillis.put(member.groupId(), timers.wallMillis());
            }
        }

        private void schedule(long delayMillis) {
            timers.set("idle-groups", delayMillis, checkMillis, this::evict);
        }

        private Step<Done> evict() {
            lastMemberMillis.keySet().removeIf(group -> !state.groups().containsKey(group));
            List<String> chosen = choose();
            schedule(chosen.size() == GROUPS_PER_STEP ? 0 : checkMillis);
            List<String> lost = chosen.stream().map(this::describe).toList();
            Step<Done> step = groups.step(
                    groups.shard().deleteGroups(new KafkaCaller(GroupClient.NODE, ApiKeys.DELETE_GROUPS), chosen),
                    Done.DONE);
            return new Step<>(step.entries(), Done.DONE, true, false, committed -> {
                if (committed) {
                    evicted.addAndGet(lost.size());
                    lost.forEach(group -> LOG.warn("memory for groups is short, so the idle group {}", group));
                }
            });
        }

        private List<String> choose() {
            long shortage = memory.shortageBytes();
            List<String> chosen = new ArrayList<>();
            Stream<Idle> all = shortage == 0 ? Stream.empty() : led.stream().flatMap(Shard::idle);
            for (Idle idle :
                    all.sorted(Comparator.comparingLong(Idle::sinceMillis)).toList()) {
                if (shortage <= 0 || chosen.size() == GROUPS_PER_STEP) {
                    break;
                }
                shortage -= idle.shard.heap.emptyGroupBytes(idle.group);
                if (idle.shard == this) {
                    chosen.add(idle.group.groupId());
                }
            }
            return chosen;
        }

        private Stream<Idle> idle() {
            Set<String> inTransaction = state.groupsWithPendingOffsets();
            return state.groups().values().stream()
                    .filter(group -> group.isEmpty() && group.type() != Group.GroupType.SHARE)
                    .filter(group -> !inTransaction.contains(group.groupId())
                            && !GroupSettings.isRedriveProgress(group.groupId()))
                    .map(group -> new Idle(this, group, activeMillis(group)))
                    .filter(idle -> timers.ages().of(idle.sinceMillis) >= minIdleMillis); // K7
        }

        private long activeMillis(Group group) {
            long left = group instanceof ClassicGroup classic ? classic.currentStateTimestampOrDefault() : 0;
            return state.offsets().getOrDefault(group.groupId(), Map.of()).values().stream()
                    .flatMap(partitions -> partitions.values().stream())
                    .mapToLong(offset -> offset.commitTimestampMs)
                    .reduce(Math.max(left, lastMemberMillis.getOrDefault(group.groupId(), 0L)), Math::max);
        }

        /** The offsets have the form of the lines of an offsets file, from which an operator can restore them. */
        private String describe(String group) {
            StringBuilder text = new StringBuilder(AclWords.shell(group)).append(" was evicted with these offsets:");
            state.offsets()
                    .getOrDefault(group, Map.of())
                    .forEach((topic, partitions) -> partitions.forEach((partition, offset) ->
                            text.append(" %s,%d,%d".formatted(topic, partition, offset.committedOffset))));
            return text.toString();
        }
    }
}
