// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.NodeListings;
import io.varve.broker.admin.WaitReasons;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.machine.Generations;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Reports the changes that an operator has started but not finished: reassignments, drains, decommissions and upgrades. */
final class PendingChangeNotices {

    private static final long UNKNOWN = -1;
    private static final int TOLERANT_VOTERS = 3;

    private PendingChangeNotices() {}

    /** @param commonLevel the highest feature level that all nodes support, or 0 if it is unknown */
    static List<ClusterProblem> of(MetadataImage image, int commonLevel) {
        List<ClusterProblem> notices = new ArrayList<>();
        moves(image, notices);
        image.brokers().values().forEach(broker -> duty(image, broker, notices));
        if (commonLevel > image.featureLevel()) {
            notices.add(HealthReason.FEATURE_LEVEL.finding(
                    "",
                    "every node supports feature level " + commonLevel + ", but the cluster uses level "
                            + image.featureLevel(),
                    "when you no longer need to downgrade any node, finalize the upgrade: `varve cluster upgrade`"));
        }
        return notices;
    }

    /** A forced recovery leaves one voter, and it is finished when the quorum can lose a voter again. */
    static Optional<ClusterProblem> ofRecoveredQuorum(MetadataImage image, Set<Integer> voters) {
        boolean isUnfinished = Generations.of(image.index()) > 0
                && !voters.isEmpty()
                && voters.size() < TOLERANT_VOTERS
                && image.brokers().size() >= TOLERANT_VOTERS;
        return image.brokers().keySet().stream()
                .filter(node -> isUnfinished && !voters.contains(node))
                .findFirst()
                .map(node -> HealthReason.QUORUM_RECOVERED.finding(
                        "",
                        "the recovered metadata quorum has " + voters.size() + " of the " + TOLERANT_VOTERS
                                + " voters that it needs to survive a failure",
                        "`varve quorum add " + node + "`"));
    }

    private static void moves(MetadataImage image, List<ClusterProblem> notices) {
        List<PartitionImage> moving = image.topics().all().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(p -> p.move().isPresent())
                .toList();
        if (moving.isEmpty()) {
            return;
        }
        String waits = moving.stream()
                                .map(p -> WaitReasons.ofMove(image, p))
                                .distinct()
                                .count()
                        == 1
                ? "; waiting for " + WaitReasons.ofMove(image, moving.get(0))
                : "";
        notices.add(HealthReason.REASSIGNMENT.finding(
                "",
                (moving.size() == 1 ? "1 partition is" : moving.size() + " partitions are") + " being reassigned"
                        + waits,
                UNKNOWN,
                moving.size(),
                "`varve reassign status` shows the progress, and `varve reassign cancel --all` cancels"
                        + " the reassignments"));
    }

    private static void duty(MetadataImage image, BrokerImage broker, List<ClusterProblem> notices) {
        int id = broker.id();
        if (broker.liveness().rejoined()) {
            notices.add(HealthReason.BROKER_REJOINED.finding(
                    "broker=" + id,
                    "node " + id
                            + " was removed from the cluster, but was started again and is assigned replicas of new topics",
                    UNKNOWN,
                    NodeListings.count(image, p -> p.replicas().contains(id)),
                    "`varve broker remove " + id + "` removes it again, `varve broker remove " + id
                            + " --undo` keeps it"));
        }
        switch (broker.duty()) {
            case FOLLOW ->
                notices.add(HealthReason.BROKER_DRAINED.finding(
                        "broker=" + id,
                        "node " + id + " is drained, so leadership is moved to other nodes",
                        UNKNOWN,
                        NodeListings.count(image, p -> p.leader() == id),
                        "restart the node, or end the drain with `varve broker drain " + id + " --undo`"));
            case LEAVE -> {
                int left = NodeListings.count(image, p -> p.replicas().contains(id));
                notices.add(HealthReason.BROKER_LEAVING.finding(
                        "broker=" + id,
                        "node " + id + " is being decommissioned, and hosts " + left + " partitions",
                        UNKNOWN,
                        left,
                        "`varve broker remove " + id + "` continues the decommission, and `varve broker remove " + id
                                + " --undo` cancels it"));
            }
            case ALL -> {}
        }
    }
}
