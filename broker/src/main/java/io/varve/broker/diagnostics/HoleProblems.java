// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.WaitReasons;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.HealthReason;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ReplicaHole;
import io.varve.proto.v1.ClusterProblem;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Reports each replica that has open holes as a problem, because the ISR's size then overstates the number of copies (H6, H13). */
public final class HoleProblems {

    /** The most holes in the report of one node. */
    public static final int MAX_REPORTED = 1000;

    /** The further replicas of a node share one problem. */
    private static final int MAX_LISTED = 5;

    private static final Comparator<ReplicaHole> WORST_FIRST =
            Comparator.comparing((ReplicaHole hole) -> !lacksCopy(hole)).thenComparingLong(ReplicaHole::getBaseOffset);

    private record Replica(String topic, int partition) {
        @Override
        public String toString() {
            return topic + ":" + partition;
        }
    }

    private record Damage(Replica replica, ReplicaHole worst, int holes) {}

    private HoleProblems() {}

    /** Returns whether the last attempt to repair the hole found no acceptable copy on any reachable replica. */
    public static boolean lacksCopy(ReplicaHole hole) {
        return hole.getLostEndOffset() > 0;
    }

    static List<ClusterProblem> of(ClusterSnapshot cluster) {
        List<ClusterProblem> problems = new ArrayList<>();
        new TreeSet<>(cluster.survey().reports().keySet())
                .forEach(node -> problems.addAll(ofNode(cluster, node, replica -> true, MAX_LISTED)));
        return problems;
    }

    /** @param partition empty for all of them */
    static List<ClusterProblem> of(ClusterSnapshot cluster, TopicImage topic, OptionalInt partition, int maxListed) {
        Predicate<Replica> isChosen = replica ->
                replica.topic().equals(topic.name()) && replica.partition() == partition.orElse(replica.partition());
        return topic.partitions().stream()
                .filter(p -> isChosen.test(new Replica(topic.name(), p.partition())))
                .flatMap(p -> p.replicas().stream())
                .distinct()
                .sorted()
                .flatMap(node -> ofNode(cluster, node, isChosen, maxListed).stream())
                .toList();
    }

    private static List<ClusterProblem> ofNode(
            ClusterSnapshot cluster, int node, Predicate<Replica> isChosen, int maxListed) {
        MetadataImage image = cluster.image();
        List<ReplicaHole> reported = cluster.survey().report(node).getHolesList();
        Map<Replica, List<ReplicaHole>> byReplica = new LinkedHashMap<>();
        for (ReplicaHole hole : reported) {
            image.topic(Uuids.fromBytes(hole.getTopicId()))
                    .map(topic -> new Replica(topic.name(), hole.getPartition()))
                    .filter(isChosen)
                    .ifPresent(replica -> byReplica
                            .computeIfAbsent(replica, any -> new ArrayList<>())
                            .add(hole));
        }
        List<Damage> all = byReplica.entrySet().stream()
                .map(one -> new Damage(
                        one.getKey(),
                        Collections.min(one.getValue(), WORST_FIRST),
                        one.getValue().size()))
                .sorted(Comparator.comparing(Damage::worst, WORST_FIRST))
                .toList();
        List<ClusterProblem> problems = new ArrayList<>();
        all.stream().limit(maxListed).forEach(damage -> problems.add(problem(image, node, damage)));
        int more = all.size() - problems.size();
        if (more > 0 || reported.size() >= MAX_REPORTED) {
            HealthReason reason = more > 0 && lacksCopy(all.get(maxListed).worst())
                    ? HealthReason.NO_INTACT_COPY
                    : HealthReason.REPLICA_HOLE;
            problems.add(reason.finding(
                    "broker=" + node,
                    reported.size() >= MAX_REPORTED
                            ? "node " + node + " has at least " + MAX_REPORTED + " holes, so not all are listed"
                            : "node " + node + " has holes in " + more + " more of its replicas",
                    -1,
                    more,
                    "check its disk; `varve cluster scrub --node " + node + "` lists the replicas"));
        }
        return problems;
    }

    private static ClusterProblem problem(MetadataImage image, int node, Damage damage) {
        ReplicaHole hole = damage.worst();
        String message = "node %d cannot read %s of %s (%s)%s; "
                .formatted(
                        node,
                        range(hole, hole.getEndOffset()),
                        damage.replica(),
                        hole.getDetail(),
                        damage.holes() == 1 ? "" : ", one of " + damage.holes() + " holes in that replica");
        HealthReason reason = HealthReason.REPLICA_HOLE;
        String next;
        if (lacksCopy(hole)) {
            reason = HealthReason.NO_INTACT_COPY;
            List<Integer> unreachable = hole.getUnreachableNodesList();
            String accept = "`varve partition accept-loss " + damage.replica() + "` abandons the range";
            message += "no " + (unreachable.isEmpty() ? "" : "reachable ") + "replica has a usable copy of "
                    + range(hole, hole.getLostEndOffset())
                    + (unreachable.isEmpty() ? "" : ", and " + WaitReasons.named(unreachable) + " did not respond");
            next = unreachable.isEmpty()
                    ? "unless you can restore the file from a backup, " + accept
                    : "bring " + WaitReasons.named(unreachable) + " back; only if that is impossible, " + accept;
        } else {
            message += "it is fetching an intact copy";
            next = "no action is needed if this ends within a minute; otherwise see the log of node " + node;
        }
        return reason.finding("broker=" + node, message, -1, 1, next);
    }

    private static String range(ReplicaHole hole, long endOffset) {
        long base = hole.getBaseOffset();
        if (hole.getEndOffset() == base) {
            return "the producer state at offset " + base;
        }
        return endOffset == base + 1 ? "offset " + base : "offsets " + base + " to " + (endOffset - 1);
    }
}
