// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import io.varve.cli.NodeIds;
import io.varve.proto.v1.PartitionListing;
import io.varve.proto.v1.PartitionReassignment;
import io.varve.proto.v1.ReassignmentResult;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Summarizes the results of requested reassignments. <i>Immutable.</i>
 *
 * @param results one for each of {@code requested}
 */
record MoveOutcome(List<PartitionReassignment> requested, List<ReassignmentResult> results) {
    List<PartitionReassignment> started() {
        return IntStream.range(0, results.size())
                .filter(i -> !results.get(i).hasError() && !results.get(i).getUnchanged())
                .mapToObj(requested::get)
                .toList();
    }

    String afterStart() {
        int started = started().size();
        return started == 0
                ? "no reassignment was started" + others()
                : count(started, "reassignment") + " started" + others() + "; varve reassign status shows the progress";
    }

    /** @param now the partitions after the reassignments have ended; those of deleted or hidden topics are missing */
    String afterEnd(List<PartitionListing> now) {
        Map<String, List<Integer>> replicas = replicas(now);
        List<PartitionReassignment> started = started();
        long unknown = started.stream()
                .filter(move -> !replicas.containsKey(name(move)))
                .count();
        long elsewhere = elsewhere(now).size();
        long completed = started.size() - unknown - elsewhere;
        boolean isAll = completed == started.size() && results.stream().noneMatch(ReassignmentResult::hasError);
        return (isAll ? "done: " : "")
                + count(completed, "reassignment") + " completed"
                + (elsewhere == 0 ? "" : ", " + elsewhere + " ended with other replicas")
                + (unknown == 0
                        ? ""
                        : ", " + unknown + " ended unchecked (the topic was deleted, or you may not describe it)")
                + others();
    }

    /** Describes each started partition that does not have the requested replicas. */
    List<String> elsewhere(List<PartitionListing> now) {
        Map<String, List<Integer>> replicas = replicas(now);
        return started().stream()
                .filter(move ->
                        !move.getReplicasList().equals(replicas.getOrDefault(name(move), move.getReplicasList())))
                .map(move -> name(move) + " has the replicas "
                        + NodeIds.text(replicas.getOrDefault(name(move), List.of())) + " instead of "
                        + NodeIds.text(move.getReplicasList()))
                .toList();
    }

    String afterCancel() {
        long cancelled = started().size();
        return results.isEmpty()
                ? "no replica is on its way"
                : count(cancelled, "reassignment") + " cancelled" + others();
    }

    private String others() {
        long unchanged =
                results.stream().filter(ReassignmentResult::getUnchanged).count();
        long refused = results.stream().filter(ReassignmentResult::hasError).count();
        return (unchanged == 0 ? "" : ", " + count(unchanged, "partition") + " already had the requested replicas")
                + (refused == 0 ? "" : ", " + refused + " refused");
    }

    private static Map<String, List<Integer>> replicas(List<PartitionListing> partitions) {
        return partitions.stream()
                .collect(Collectors.toMap(
                        p -> p.getTopic() + ":" + p.getPartition(), PartitionListing::getReplicasList));
    }

    private static String name(PartitionReassignment move) {
        return move.getTopic() + ":" + move.getPartition();
    }

    private static String count(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }
}
