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
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataKey;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evicts the node's longest-idle consumer groups when their memory runs short. Each shard ranks the groups of all led shards, and deletes
 * its own part of the first ones. <i>Thread-safe</i>; each {@link Shard} is confined to its loop.
 */
public final class IdleGroups {
    private static final Logger LOG = LoggerFactory.getLogger(IdleGroups.class);
    private static final long CHECK_MILLIS_MAX = 60_000;
    private static final int GROUPS_PER_STEP = 1_000;

    private record Idle(Shard shard, String group, long sinceMillis, long bytes) {}

    /** What the shards of one loop use. */
    public record OnLoop(IdleGroups node, CoordinatorMemory memory, Executor events) {}

    private final AtomicLong evicted = new AtomicLong();
    private final Set<Shard> led = new CopyOnWriteArraySet<>();
    private final long minIdleMillis;
    private final long checkMillis;

    public IdleGroups(GroupSettings settings) {
        this.minIdleMillis = settings.minIdle().toMillis();
        this.checkMillis = Math.min(CHECK_MILLIS_MAX, settings.expiryCheck().toMillis());
    }

    public long evictedGroups() {
        return evicted.get();
    }

    /** The part of one partition of the internal topic. */
    final class Shard {
        private final OnLoop loop;
        private final KafkaGroups groups;
        private final KafkaState state;
        private final GroupHeap heap;
        private final Timers timers;

        /** The records of the consumer protocol have no times, and a member on a quiet topic may commit nothing. */
        private final Map<String, Long> lastMemberMillis = new HashMap<>();

        /** The idle groups of the shards on other loops, for the next ranking. */
        private @Nullable Map<Shard, List<Idle>> surveyed;

        Shard(OnLoop loop, KafkaGroups groups, KafkaState state, GroupHeap heap, Timers timers) {
            this.loop = loop;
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
            } else if (record.key() instanceof StreamsGroupMemberMetadataKey member) {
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
            long shortage = loop.memory.shortageBytes();
            Map<Shard, List<Idle>> others = surveyed != null ? surveyed : Map.of();
            boolean mayRank = shortage > 0 && (surveyed != null || !surveyOtherLoops());
            surveyed = null;
            List<String> chosen = new ArrayList<>();
            Stream<Idle> all = !mayRank
                    ? Stream.empty()
                    : led.stream()
                            .flatMap(shard -> shard.loop.equals(loop)
                                    ? shard.idle()
                                    : others.getOrDefault(shard, List.of()).stream());
            for (Idle idle :
                    all.sorted(Comparator.comparingLong(Idle::sinceMillis)).toList()) {
                if (shortage <= 0 || chosen.size() == GROUPS_PER_STEP) {
                    break;
                }
                shortage -= idle.bytes;
                if (idle.shard == this) {
                    chosen.add(idle.group);
                }
            }
            return chosen;
        }

        /** Asks the shards of other loops for their idle groups, and then checks again. Returns false if there are no such shards. */
        private boolean surveyOtherLoops() {
            Map<Shard, List<Idle>> found = new ConcurrentHashMap<>();
            CompletableFuture<?>[] answers = led.stream()
                    .filter(shard -> !shard.loop.equals(loop))
                    .map(shard -> CompletableFuture.runAsync(
                            () -> found.put(
                                    shard, led.contains(shard) ? shard.idle().toList() : List.of()),
                            shard.loop.events))
                    .toArray(CompletableFuture<?>[]::new);
            if (answers.length > 0) {
                var unused = CompletableFuture.allOf(answers)
                        .thenRunAsync(
                                () -> {
                                    if (led.contains(this)) {
                                        surveyed = found;
                                        schedule(0);
                                    }
                                },
                                loop.events);
            }
            return answers.length > 0;
        }

        private Stream<Idle> idle() {
            Set<String> inTransaction = state.groupsWithPendingOffsets();
            return state.groups().values().stream()
                    .filter(group -> group.isEmpty() && group.type() != Group.GroupType.SHARE)
                    .filter(group -> !inTransaction.contains(group.groupId())
                            && !GroupSettings.isRedriveProgress(group.groupId()))
                    .map(group -> new Idle(this, group.groupId(), activeMillis(group), heap.emptyGroupBytes(group)))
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
