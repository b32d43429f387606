// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import io.varve.proto.v1.PlanReassignmentsRequest;
import java.util.List;
import picocli.CommandLine.Option;

/** The options that set the goal of a reassignment plan. Confined to the thread of the command. */
final class GoalOptions {
    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "Reassign only partitions of this topic. May be repeated (default: all topics).")
    private List<String> topics = List.of();

    @Option(
            names = "--leaving",
            paramLabel = "ID",
            split = ",",
            description =
                    "Move all replicas off these nodes, and move no other replicas. Separate node ids with commas.")
    private List<Integer> leaving = List.of();

    @Option(
            names = "--replicas",
            paramLabel = "N",
            description = "The new replication factor of each partition (default: unchanged).")
    private int replicas;

    PlanReassignmentsRequest request() {
        return PlanReassignmentsRequest.newBuilder()
                .addAllTopics(topics)
                .addAllLeavingNodes(leaving)
                .setOnlyLeaving(!leaving.isEmpty())
                .setReplicationFactor(replicas)
                .build();
    }
}
