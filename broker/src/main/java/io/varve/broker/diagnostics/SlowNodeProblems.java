// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.SlowReplicas;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Reports the nodes that are marked as slow (P51), and what that means for their partitions. */
final class SlowNodeProblems {
    private SlowNodeProblems() {}

    /** Returns one problem for each live, slow node, with its effect on these partitions. */
    static Stream<ClusterProblem> of(ClusterSnapshot cluster, Supplier<Stream<PartitionImage>> partitions) {
        return cluster.image().brokers().values().stream()
                .filter(broker -> !broker.isStalled() && SlowReplicas.isSlow(cluster.image(), broker.id()))
                .map(broker -> RejoinNotices.ofMark(
                        cluster, broker.id(), problem(broker, partitions.get(), cluster.nowMillis())));
    }

    private static ClusterProblem problem(BrokerImage broker, Stream<PartitionImage> partitions, long nowMillis) {
        int id = broker.id();
        List<PartitionImage> hosted =
                partitions.filter(p -> p.replicas().contains(id)).toList();
        Slowness slowness = broker.liveness().slowness().orElseThrow();
        long inSync = hosted.stream().filter(p -> p.isr().contains(id)).count();
        long placed = hosted.stream()
                .filter(p -> p.leader() == id && p.leadership().chosen())
                .count();
        String message = slowness.describe(id) + "; it is out of the ISR of " + (hosted.size() - inSync) + " of its "
                + hosted.size() + " partitions"
                + (inSync == 0 ? "" : ", and writes to the other " + inSync + " still wait for it")
                + (placed == 0 ? "" : "; an operator made it the leader of " + placed);
        String next = "check the " + (slowness.cause() == Cause.DISK ? "disk" : "network") + " of node " + id
                + ", which rejoins once it is fast again; `varve broker "
                + (placed == 0 ? "remove " + id + "` decommissions it" : "drain " + id + "` moves its leaderships");
        long sinceMs = Math.max(0, nowMillis - slowness.sinceMillis());
        return HealthReason.BROKER_SLOW.finding("broker=" + id, message, sinceMs, hosted.size(), next);
    }
}
