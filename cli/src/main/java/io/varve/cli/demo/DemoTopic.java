// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import io.varve.client.GroupDescription;
import io.varve.client.PartitionListing;
import io.varve.client.PartitionQuery;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/** Queries the state of the demo's topic and consumer group. Confined to one thread. */
final class DemoTopic implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final VarveClient client;
    private final String topic;
    private List<PartitionListing> lastSeen = List.of();

    /** @param bootstrap nodes that are expected to answer */
    DemoTopic(String bootstrap, String topic) {
        this.client = VarveClient.builder()
                .bootstrap(bootstrap)
                .clientId("varve-demo-view")
                .requestTimeout(TIMEOUT)
                .build();
        this.topic = topic;
    }

    /** Returns the partitions in order, or an empty list if the request fails. */
    List<PartitionListing> partitions() {
        try {
            lastSeen = client.admin()
                    .cluster()
                    .findPartitions(PartitionQuery.ALL.ofTopics(topic))
                    .join()
                    .found();
            return lastSeen;
        } catch (CompletionException | VarveException e) {
            return List.of();
        }
    }

    /** Returns the last successful result of {@link #partitions}. */
    List<PartitionListing> lastSeen() {
        return lastSeen;
    }

    /** Returns whether every replica of every partition is in sync. */
    boolean isFullyReplicated(int partitionCount) {
        List<PartitionListing> partitions = partitions();
        return partitions.size() == partitionCount
                && partitions.stream()
                        .allMatch(partition -> partition.leader() != 0
                                && partition.replicaSets().isr().size()
                                        == partition.replicaSets().replicas().size());
    }

    /** Returns the assigned partitions by member id, or an empty map if the group cannot be described. */
    Map<String, List<Integer>> assignments(String group) {
        Map<String, List<Integer>> assignments = new HashMap<>();
        describe(group, false)
                .ifPresent(described -> described
                        .members()
                        .forEach(member -> assignments.put(
                                member.memberId(),
                                member.assignment().current().stream()
                                        .map(TopicPartition::partition)
                                        .toList())));
        return assignments;
    }

    /** Returns whether the group's lag is zero in every partition. */
    boolean isRead(String group, int partitionCount) {
        return describe(group, true)
                .map(described -> described.positions().values())
                .filter(positions -> positions.size() == partitionCount)
                .filter(positions ->
                        positions.stream().allMatch(position -> position.lag().orElse(-1) == 0))
                .isPresent();
    }

    private Optional<GroupDescription> describe(String group, boolean lag) {
        try {
            return Optional.of(
                    client.admin().groups().describe(List.of(group), lag).join().get(0));
        } catch (CompletionException | VarveException e) {
            return Optional.empty();
        }
    }

    /** Returns the node id of the active controller, or 0 if it is unknown. */
    int controller() {
        try {
            return client.admin().describeCluster().join().controllerId();
        } catch (CompletionException | VarveException e) {
            return 0;
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
