// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.mirror;

import io.varve.simulation.engine.SimRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The state of the model source: its brokers, topics and consumer groups. */
public final class SourceCluster {
    public static final List<Integer> BROKERS = List.of(0, 1);

    /** A partition of a topic name, whatever its id is. */
    public record Place(String topic, int partition) implements Comparable<Place> {
        @Override
        public int compareTo(Place other) {
            int byTopic = topic.compareTo(other.topic);
            return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
        }

        @Override
        public String toString() {
            return topic + "-" + partition;
        }
    }

    /** A committed offset. Its metadata is unique, which lets the checks find the original of a copy. */
    public record Offset(long offset, String metadata) {}

    /**
     * A topic. Partitions can be added, and configs changed.
     *
     * @param isTakenOver whether it began as a complete copy of the simulated cluster's topic
     */
    public record Topic(
            String name, UUID id, SortedMap<String, String> configs, List<SourceLog> partitions, boolean isTakenOver) {
        boolean isCompacted() {
            return "compact".equals(configs.get("cleanup.policy"));
        }
    }

    /** A consumer group. */
    public static final class Group {
        final SortedMap<Place, Offset> offsets = new TreeMap<>();
        final Map<String, Offset> history = new HashMap<>(); // by metadata
        boolean hasMembers = true;
        boolean hasPendingOffsets;
        boolean wasRewound;

        public SortedMap<Place, Offset> offsets() {
            return offsets;
        }

        public boolean hasMembers() {
            return hasMembers;
        }

        /** Whether an undecided transaction holds offsets of the group, so that a fetch with {@code require_stable} is refused. */
        public boolean hasPendingOffsets() {
            return hasPendingOffsets;
        }

        long offset(Place place) {
            Offset committed = offsets.get(place);
            return committed == null ? 0 : committed.offset();
        }

        void commit(Place place, long offset) {
            wasRewound |= offset < offset(place);
            Offset committed = new Offset(offset, "source/" + history.size());
            offsets.put(place, committed);
            history.put(committed.metadata(), committed);
        }
    }

    private final SimRandom random;
    private final SortedMap<String, Topic> topics = new TreeMap<>();
    private final Map<UUID, Topic> everyTopic = new HashMap<>();
    private final SortedMap<String, Group> groups = new TreeMap<>();
    private final Set<Integer> down = new TreeSet<>();
    private final SortedMap<String, Long> counts = new TreeMap<>();
    private double lossRate;

    public SourceCluster(SimRandom random) {
        this.random = random;
    }

    public SortedMap<String, Topic> topics() {
        return topics;
    }

    public SortedMap<String, Group> groups() {
        return groups;
    }

    /** Returns a topic that exists or was deleted. */
    @Nullable
    Topic topic(UUID id) {
        return everyTopic.get(id);
    }

    public @Nullable SourceLog log(Place place) {
        Topic topic = topics.get(place.topic());
        return topic == null || place.partition() >= topic.partitions().size()
                ? null
                : topic.partitions().get(place.partition());
    }

    Group group(String name) {
        return groups.computeIfAbsent(name, absent -> new Group());
    }

    void create(String name, int partitions, Map<String, String> configs, long startOffset) {
        Topic topic = add(name, configs, false);
        while (topic.partitions().size() < partitions) {
            addPartition(topic, startOffset);
        }
    }

    /** Replaces a topic with a copy of these logs, as if this cluster had mirrored them and had then been promoted (X23). */
    public void takeOver(String name, Map<String, String> configs, List<List<Batch>> logs) {
        delete(name);
        Topic topic = add(name, configs, true);
        for (List<Batch> batches : logs) {
            SourceLog log = new SourceLog(0, random.pick(BROKERS));
            batches.forEach(batch -> log.append(batch.bytes()));
            topic.partitions().add(log);
        }
    }

    private Topic add(String name, Map<String, String> configs, boolean isTakenOver) {
        Topic topic = new Topic(
                name,
                new UUID(random.nextLong(), random.nextLong()),
                new TreeMap<>(configs),
                new ArrayList<>(),
                isTakenOver);
        topics.put(name, topic);
        everyTopic.put(topic.id(), topic);
        return topic;
    }

    void addPartition(Topic topic, long startOffset) {
        topic.partitions().add(new SourceLog(startOffset, random.pick(BROKERS)));
    }

    /** As in Kafka, the groups lose their offsets of the topic. */
    void delete(String name) {
        topics.remove(name);
        groups.values()
                .forEach(group ->
                        group.offsets.keySet().removeIf(place -> place.topic().equals(name)));
    }

    // ---- reachability

    public boolean isReachable(int broker) {
        return !down.contains(broker);
    }

    void setReachable(int broker, boolean isReachable) {
        if (isReachable) {
            down.remove(broker);
        } else {
            down.add(broker);
        }
    }

    /** Returns the share of the responses that are lost now. */
    public double lossRate() {
        return lossRate;
    }

    void setLossRate(double rate) {
        lossRate = rate;
    }

    // ---- statistics

    /** Counts an event of this run for the report. */
    public void count(String what) {
        counts.merge(what, 1L, Long::sum);
    }

    public SortedMap<String, Long> counts() {
        return counts;
    }
}
