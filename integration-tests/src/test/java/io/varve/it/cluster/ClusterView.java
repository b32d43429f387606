// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.client.ClusterHealth;
import io.varve.client.NodeDescription;
import io.varve.client.PartitionListing;
import io.varve.client.PartitionQuery;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.it.process.Pauses;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A cluster as an operator sees it, and waits for it. Confined to one thread. */
public final class ClusterView {
    private static final Duration TICK = Duration.ofMillis(50);
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    private final VarveClient client;
    private final String topic;

    /** @param topic the one that counts */
    public ClusterView(VarveClient client, String topic) {
        this.client = client;
        this.topic = topic;
    }

    /** Node ids by partition; 0 for none. */
    public Map<TopicPartition, Integer> leaders() {
        Map<TopicPartition, Integer> leaders =
                new TreeMap<>(Comparator.comparing(TopicPartition::topic).thenComparing(TopicPartition::partition));
        partitions().forEach(p -> leaders.put(p.partition(), p.leader()));
        return leaders;
    }

    /** Node ids of all replicas, the preferred leader first; of a partition on its way those of both sides. */
    public Map<TopicPartition, List<Integer>> replicas() {
        Map<TopicPartition, List<Integer>> replicas = new LinkedHashMap<>();
        partitions().forEach(p -> replicas.put(p.partition(), p.replicaSets().replicas()));
        return replicas;
    }

    /** The active controller's node id; 0 while there is none. */
    public int controllerId() {
        return client.admin().describeCluster().join().controllerId();
    }

    /** What is there to see, for messages. */
    public String describe() {
        StringBuilder text = new StringBuilder();
        try {
            text.append("controller ").append(controllerId());
            for (NodeDescription node : nodes()) {
                text.append("; node ").append(node.node().id()).append(' ').append(node.status());
            }
            for (PartitionListing p : partitions()) {
                text.append("; %d: leader %d epoch %d replicas %s isr %s elr %s %s"
                        .formatted(
                                p.partition().partition(),
                                p.leader(),
                                p.leaderEpoch(),
                                p.replicaSets().replicas(),
                                p.replicaSets().isr(),
                                p.replicaSets().elr(),
                                p.status()));
            }
        } catch (CompletionException | VarveException e) {
            text.append("; asking fails: ").append(e.getMessage());
        }
        return text.toString();
    }

    /** Returns when so many nodes are alive, and a controller is there. */
    public void awaitAlive(int nodes) {
        await(nodes + " nodes alive", () -> {
            List<NodeDescription> registered = nodes();
            long alive = registered.stream()
                    .filter(node -> node.status() == NodeDescription.Status.ALIVE)
                    .count();
            return alive == nodes && registered.stream().anyMatch(NodeDescription::controller);
        });
    }

    /** Returns when every partition has a leader, and all its replicas in sync. */
    public void awaitInSync() {
        await(
                "every partition led, and every replica in sync",
                () -> partitions().stream()
                        .allMatch(p -> p.leader() != 0
                                && p.replicaSets().isr().size()
                                        == p.replicaSets().replicas().size()));
    }

    /** Node ids of the replicas of a partition that are in sync. */
    public List<Integer> inSync(TopicPartition partition) {
        return partitions().stream()
                .filter(p -> p.partition().equals(partition))
                .findFirst()
                .map(p -> p.replicaSets().isr())
                .orElseThrow();
    }

    /** Returns when this node is in sync with none of these partitions. */
    public void awaitOutOfSync(int node, List<TopicPartition> partitions) {
        await(
                "node " + node + " out of sync with " + partitions,
                () -> partitions.stream().noneMatch(p -> inSync(p).contains(node)));
    }

    /** Returns when this node leads nothing. */
    public void awaitNothingLedBy(int node) {
        await("nothing led by node " + node, () -> !leaders().containsValue(node));
    }

    /** Returns with the problem of this reason and subject when the cluster's health has it. */
    public ClusterHealth.Problem awaitProblem(String reason, String subject) {
        AtomicReference<ClusterHealth.@Nullable Problem> seen = new AtomicReference<>();
        await("a problem " + reason + " " + subject, () -> {
            client.admin().cluster().describeHealth().join().problems().stream()
                    .filter(p -> p.reason().equals(reason) && p.subject().equals(subject))
                    .forEach(seen::set);
            return seen.get() != null;
        });
        return Objects.requireNonNull(seen.get());
    }

    /** Returns when nothing is wrong. */
    public void awaitHealthy() {
        await(
                "a healthy cluster",
                () -> client.admin().cluster().describeHealth().join().isHealthy());
    }

    /** What a node does, and how its disk is. */
    public NodeDescription node(int id) {
        return nodes().stream()
                .filter(node -> node.node().id() == id)
                .findFirst()
                .orElseThrow();
    }

    /** Gives every partition to its first replica, as the cluster began. */
    public void balance() {
        await("every partition led by its first replica", () -> {
            boolean balanced = partitions().stream()
                    .allMatch(p -> p.leader() == p.replicaSets().replicas().get(0));
            if (!balanced) {
                client.admin().cluster().electPreferredLeaders().join();
            }
            return balanced;
        });
    }

    /** Makes another replica the leader. */
    public void transfer(TopicPartition partition, int target) {
        await("partition " + partition + " led by node " + target, () -> {
            boolean there = leaders().getOrDefault(partition, 0) == target;
            if (!there) {
                client.admin()
                        .cluster()
                        .transferLeaders(Map.of(partition, target))
                        .join();
            }
            return there;
        });
    }

    private List<NodeDescription> nodes() {
        return client.admin().cluster().describeNodes().join();
    }

    private List<PartitionListing> partitions() {
        return client.admin()
                .cluster()
                .findPartitions(PartitionQuery.ALL.ofTopics(topic))
                .join()
                .found();
    }

    /** Waits until the condition holds. A call that fails counts as not yet. */
    private void await(String what, BooleanSupplier condition) {
        await(what, DEADLINE, TICK, condition);
    }

    void await(String what, Duration timeout, Duration interval, BooleanSupplier condition) {
        boolean held = Pauses.until(timeout, interval, () -> {
            try {
                return condition.getAsBoolean();
            } catch (CompletionException | VarveException e) {
                return false;
            }
        });
        if (!held) {
            throw new AssertionError("not within " + timeout + ": " + what + "; " + describe());
        }
    }
}
