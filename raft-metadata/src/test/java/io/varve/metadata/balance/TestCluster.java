// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import io.varve.metadata.balance.Plan.PlannedMove;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Assignment;
import io.varve.metadata.image.PartitionImage.InSync;
import io.varve.metadata.image.PartitionImage.Leadership;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.ReplicaId;
import io.varve.storage.Durability;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** A cluster to plan for: all replicas are in sync, and the preferred leaders lead. */
final class TestCluster {

    MetadataImage image = MetadataImage.EMPTY;
    private final Map<ReplicaId, Long> sizes = new HashMap<>();

    static UUID id(String topic) {
        return UUID.nameUUIDFromBytes(topic.getBytes(StandardCharsets.UTF_8));
    }

    TestCluster nodes(int... ids) {
        for (int id : ids) {
            node(id, "", true, Duty.ALL);
        }
        return this;
    }

    TestCluster rack(String rack, int... ids) {
        for (int id : ids) {
            node(id, rack, true, Duty.ALL);
        }
        return this;
    }

    TestCluster node(int id, String rack, boolean alive, Duty duty) {
        image = image.plus(new BrokerRecord(new BrokerImage(
                id,
                100 + id,
                new BrokerImage.Identity(new UUID(1, id), new UUID(2, id)),
                List.of(),
                rack,
                FeatureRange.SUPPORTED,
                new BrokerImage.Liveness(!alive, false, 100 + id, false, duty),
                List.of())));
        return this;
    }

    /** Adds a partition to the topic. */
    TestCluster partition(String topic, long bytes, Integer... replicas) {
        return put(topic, bytes, new Assignment(List.of(replicas), directories(replicas.length)), replicas[0]);
    }

    TestCluster moving(String topic, List<Integer> from, List<Integer> to) {
        var both = new ArrayList<>(from);
        to.stream().filter(node -> !from.contains(node)).forEach(both::add);
        var move = Optional.of(new Move(from, to, 0));
        return put(topic, 1, new Assignment(both, directories(both.size()), move), from.get(0));
    }

    TestCluster withoutLeader(String topic, Integer... replicas) {
        return put(topic, 1, new Assignment(List.of(replicas), directories(replicas.length)), PartitionImage.NO_LEADER);
    }

    private static List<UUID> directories(int count) {
        return Collections.nCopies(count, new UUID(1, 1));
    }

    private TestCluster put(String topic, long bytes, Assignment assignment, int leader) {
        if (image.topic(topic).isEmpty()) {
            image = image.plus(new TopicRecord(id(topic), topic, new TreeMap<>(), Durability.FLUSHED));
        }
        int number = image.topic(topic).orElseThrow().partitions().size();
        sizes.put(new ReplicaId(id(topic), number), bytes);
        set(topic, number, assignment, leader);
        return this;
    }

    private void set(String topic, int number, Assignment assignment, int leader) {
        var isr = leader == PartitionImage.NO_LEADER ? List.<Integer>of() : assignment.replicas();
        image = image.plus(new PartitionRecord(
                id(topic),
                new PartitionImage(
                        number,
                        assignment,
                        new InSync(isr, List.of(), List.of()),
                        new Leadership(leader, 1),
                        1,
                        1,
                        Durability.FLUSHED,
                        0)));
    }

    long size(ReplicaId id) {
        return sizes.getOrDefault(id, 0L);
    }

    Plan plan() {
        return plan(Goal.EVEN);
    }

    Plan plan(Goal goal) {
        return Planner.plan(image, this::size, goal);
    }

    /** Applies all moves of the plan. */
    TestCluster after(Plan plan) {
        plan.moves().forEach(this::make);
        return this;
    }

    void make(PlannedMove move) {
        set(
                move.topic(),
                move.partition(),
                new Assignment(move.to(), directories(move.to().size())),
                move.to().get(0));
    }

    List<Integer> replicas(String topic, int partition) {
        return image.partition(id(topic), partition).orElseThrow().replicas();
    }
}
