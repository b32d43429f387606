// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.error.Futures;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ReplicaState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Says why, and for how much longer, the replicas of a working node are kept out of their ISRs (P23, P51). */
final class RejoinNotices {

    static final String NEXT_STEP = "wait; if the time starts over, check the node's disk and network";

    /** The most partitions that are queried for one node. Its replicas usually leave together. */
    private static final int SAMPLES = 8;

    private RejoinNotices() {}

    /** Returns one notice for each node, with the longest wait in a sample of its replicas. The future never fails. */
    static CompletableFuture<List<ClusterProblem>> of(MetadataImage image, LeaderQueries leaders) {
        Map<Integer, Integer> outOfSync = new TreeMap<>();
        List<CompletableFuture<InspectPartitionResponse>> queries = new ArrayList<>();
        for (TopicImage topic : image.topics().all()) {
            for (PartitionImage partition : topic.partitions()) {
                for (int node : partition.outOfSync()) {
                    if (partition.hasLeader()
                            && image.broker(node)
                                    .filter(b -> b.eligible() && !b.isSlow())
                                    .isPresent()
                            && outOfSync.merge(node, 1, Integer::sum) <= SAMPLES) {
                        queries.add(leaders.partition(topic.id(), partition));
                    }
                }
            }
        }
        return Futures.all(queries)
                .thenApply(seen -> outOfSync.entrySet().stream()
                        .flatMap(node -> notice(node.getKey(), node.getValue(), seen).stream())
                        .toList());
    }

    private static Optional<ClusterProblem> notice(int node, int replicas, List<InspectPartitionResponse> seen) {
        return seen.stream()
                .flatMap(partition -> partition.getReplicasList().stream())
                .filter(replica -> replica.getNodeId() == node && replica.getRejoinWaitMs() > 0)
                .max(Comparator.comparingLong(ReplicaState::getRejoinWaitMs))
                .map(replica -> HealthReason.REJOIN_DELAYED.finding(
                        "broker=" + node, "node " + node + " " + describe(replica), -1, replicas, NEXT_STEP));
    }

    static String describe(ReplicaState replica) {
        return "must keep up for another %d s before it rejoins the ISR, because %s"
                .formatted(seconds(replica.getRejoinWaitMs()), replica.getRejoinWaitReason());
    }

    /** Adds the time left to the problem of a marked node that has recovered, which needs no repair any more. */
    static ClusterProblem ofMark(ClusterSnapshot cluster, int node, ClusterProblem problem) {
        long leftMs = cluster.survey().report(cluster.quorum().getLeader()).getMarkLeftMsOrDefault(node, 0);
        return leftMs == 0
                ? problem
                : problem.toBuilder()
                        .setMessage(problem.getMessage() + "; it has recovered, and must keep up for another "
                                + seconds(leftMs) + " s before it rejoins")
                        .setNextStep("wait; if the fault returns, " + problem.getNextStep())
                        .build();
    }

    private static long seconds(long millis) {
        return (millis + 999) / 1000;
    }
}
