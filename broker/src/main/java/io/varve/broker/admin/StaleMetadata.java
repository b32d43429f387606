// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.inspection.NodeSurvey;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Reports that a node has no contact with a metadata quorum, and finds the step that restores it. */
public final class StaleMetadata {

    private static final String RECOVERY =
            "stop all nodes, and run `varve node recover-quorum` on %s (docs/operations/recovery.md)";
    private static final long UNKNOWN = -1;

    private StaleMetadata() {}

    static ClusterProblem of(ClusterSnapshot cluster) {
        NodeSurvey survey = cluster.survey();
        int self = survey.self();
        long reportedMs = survey.report(self).getMetadataAgeMs();
        long ageMs = reportedMs > 0 ? reportedMs : UNKNOWN;
        Optional<Integer> controller = survey.reports().keySet().stream()
                .filter(node -> node != self && survey.report(node).getActiveController())
                .findFirst();
        if (cluster.hasQuorumLeader()
                || (controller.isPresent() && survey.report(self).getStallsCount() > 0)) {
            return cutOff(self, ageMs);
        }
        if (controller.isPresent()) {
            return HealthReason.METADATA_STALE.finding(
                    "broker=" + self,
                    "node %d is the active controller, but node %d does not follow it, so the metadata of node %2$d %s"
                            .formatted(controller.get(), self, age(ageMs)),
                    ageMs,
                    0,
                    "ask another node (--bootstrap); check that node %d can resolve and reach the Raft port of node %d"
                            .formatted(controller.get(), self));
        }
        int leader = cluster.quorum().getLeader();
        boolean refused = survey.isRefused(leader);
        if (leader != 0 && leader != self && !refused && !survey.reports().containsKey(leader)) {
            return HealthReason.METADATA_STALE.finding(
                    "broker=" + self,
                    ("node %d considers node %d the leader of the metadata quorum, but gets no response from"
                                    + " it (%s), so its metadata %s")
                            .formatted(self, leader, survey.error(leader).orElse(NodeSurvey.NO_RESPONSE), age(ageMs)),
                    ageMs,
                    0,
                    "ask another node (--bootstrap); check that node %d can resolve and reach the peer port of node %d"
                            .formatted(self, leader));
        }
        if (cluster.hasQuorumElsewhere()) {
            return cutOff(self, ageMs);
        }
        String voters = cluster.voters().stream()
                .sorted()
                .filter(voter -> !survey.canVote(voter))
                .map(voter -> "; voter " + voter + " " + state(survey, voter))
                .collect(Collectors.joining());
        String consequence = cluster.reachesNoPeer() ? "" : ", and no leader can be elected";
        return HealthReason.QUORUM_UNAVAILABLE.finding(
                "",
                "node %d finds no leader of the metadata quorum, so its metadata %s%s%s"
                        .formatted(self, age(ageMs), consequence, voters),
                ageMs,
                NodeListings.count(cluster.image(), partition -> true),
                nextStep(cluster));
    }

    private static ClusterProblem cutOff(int self, long ageMs) {
        return HealthReason.METADATA_STALE.finding(
                "broker=" + self,
                "node %d is stalled or cut off from the controller, so its metadata %s".formatted(self, age(ageMs)),
                ageMs,
                0,
                "ask another node (--bootstrap), where `varve why " + self + "` names the cause");
    }

    private static String age(long millis) {
        return millis <= 0 ? "may be out of date" : "is " + Math.max(1, millis / 1000) + " s old";
    }

    private static String state(NodeSurvey survey, int voter) {
        if (survey.hasLostDisk(voter)) {
            return "has lost its disk";
        }
        if (survey.cannotWriteAsVoter(voter)) {
            return "cannot write to its disk";
        }
        return survey.reports().containsKey(voter)
                ? "is starting"
                : "does not answer (" + survey.error(voter).orElse(NodeSurvey.NO_RESPONSE) + ")";
    }

    public static String nextStep(ClusterSnapshot cluster) {
        NodeSurvey survey = cluster.survey();
        List<Integer> intact = intactVoters(cluster);
        List<Integer> serving = intact.stream().filter(survey::isServing).toList();
        List<Integer> silent = intact.stream()
                .filter(voter -> !survey.reports().containsKey(voter))
                .toList();
        String recovery = RECOVERY.formatted(survivor(serving.isEmpty() ? intact : serving));
        if (needsRecovery(cluster)) {
            return "unless the lost disks can be restored: " + recovery;
        }
        int majority = majority(cluster);
        List<Integer> unwritable =
                intact.stream().filter(survey::cannotWriteAsVoter).toList();
        if (!unwritable.isEmpty() && intact.size() - silent.size() - unwritable.size() < majority) {
            return "free space on the disk of %s, or repair it: %d of the %d voters must be able to write (docs/runbooks/full-disk.md)"
                    .formatted(
                            WaitReasons.named(unwritable),
                            majority,
                            cluster.voters().size());
        }
        if (intact.size() - silent.size() < majority) {
            boolean refused = silent.stream().allMatch(survey::isRefused);
            String network = "ask another node (--bootstrap), and restore the network to node " + survey.self()
                    + "; only if the other voters are down, ";
            return "%sstart %s: %d of the %d voters must run; if too many of their disks are permanently lost, %s"
                    .formatted(
                            refused ? "" : network,
                            WaitReasons.named(silent),
                            majority,
                            cluster.voters().size(),
                            recovery);
        }
        if (serving.size() < majority) {
            List<Integer> starting = intact.stream()
                    .filter(voter -> !serving.contains(voter) && !silent.contains(voter))
                    .toList();
            return "check the log of %s to see what the startup is waiting for; if their disks were replaced, %s"
                    .formatted(WaitReasons.named(starting), recovery);
        }
        return "enough voters are running; if this lasts longer than an election, check that they can"
                + " reach each other's Raft ports";
    }

    /** Whether so many voters have lost their disks that the others can never form a majority. */
    public static boolean needsRecovery(ClusterSnapshot cluster) {
        return cluster.isStale() && intactVoters(cluster).size() < majority(cluster);
    }

    private static String survivor(List<Integer> candidates) {
        if (candidates.isEmpty()) {
            return "a voter whose disk was restored from a backup";
        }
        return candidates.size() == 1 ? "node " + candidates.get(0) : "one of " + WaitReasons.named(candidates);
    }

    private static int majority(ClusterSnapshot cluster) {
        return cluster.voters().size() / 2 + 1;
    }

    private static List<Integer> intactVoters(ClusterSnapshot cluster) {
        return cluster.voters().stream()
                .filter(voter -> !cluster.survey().hasLostDisk(voter))
                .sorted()
                .toList();
    }
}
