// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.NodeListings;
import io.varve.broker.admin.PartitionListings;
import io.varve.broker.admin.WaitReasons;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeDiskStatus;
import io.varve.proto.v1.PartitionCounts;
import io.varve.proto.v1.QuorumMember;
import io.varve.proto.v1.QuorumMemberState;
import io.varve.proto.v1.QuorumRole;
import io.varve.proto.v1.QuorumSummary;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the cluster's problems from one image, the quorum's state and the reports of the nodes. <i>Confined to one call.</i> */
final class HealthCheck {

    private static final long UNKNOWN = -1;

    private final MetadataImage image;
    private final FencedNodeTracker fenced;
    private final Map<Integer, InspectDiskResponse> reports;
    private final DescribeClusterResponse.Builder answer = DescribeClusterResponse.newBuilder();
    private final PartitionCounts.Builder counts = PartitionCounts.newBuilder();
    private final Map<Integer, Integer> replicasOfFenced = new TreeMap<>();
    private final Set<Integer> missingInSync = new TreeSet<>();

    /** @param reports of the nodes that answered */
    HealthCheck(MetadataImage image, FencedNodeTracker fenced, Map<Integer, InspectDiskResponse> reports) {
        this.reports = reports;
        this.image = image;
        this.fenced = fenced;
    }

    DescribeClusterResponse describe(String clusterId, int nodeId, DescribeQuorumResponse quorum) {
        for (BrokerImage broker : image.brokers().values()) {
            if (broker.fenced()) {
                answer.addFencedNodes(broker.id());
                replicasOfFenced.put(broker.id(), 0);
            } else {
                answer.addAliveNodes(broker.id());
            }
        }
        image.topics().all().forEach(this::count);
        quorumProblems(quorum);
        Set<Integer> seen = new TreeSet<>(Set.of(nodeId)); // The node that responds is running.
        quorum.getMembersList().stream().filter(this::isHeardSinceItsFencing).forEach(m -> seen.add(m.getNodeId()));
        image.brokers().values().stream()
                .filter(BrokerImage::fenced)
                .forEach(broker -> nodeProblem(broker, seen.contains(broker.id())));
        reports.forEach((node, report) -> diskProblem(node, report.getDisk()));
        image.brokers().values().stream().filter(b -> !b.damaged().isEmpty()).forEach(this::damageProblem);
        partitionProblems();
        listenerNotices();
        Set<Integer> voters = voters(quorum).map(QuorumMember::getNodeId).collect(Collectors.toSet());
        int common = FeatureLevels.common(image, voters);
        answer.addAllNotices(PendingChangeNotices.of(image, common));
        for (InspectDiskResponse report : reports.values()) {
            for (ClusterProblem problem : report.getProblemsList()) {
                if (NodeProblems.isNotice(problem)) {
                    answer.addNotices(problem);
                } else {
                    answer.addProblems(problem);
                }
            }
        }
        return answer.setClusterId(clusterId)
                .setNodeId(nodeId)
                .setControllerId(
                        quorum.getLeader() == 0 ? 0 : image.controller().nodeId())
                .setMetadataIndex(image.index())
                .setQuorum(summary(quorum))
                .setPartitions(counts)
                .setFeatureLevel(image.featureLevel())
                .setCommonFeatureLevel(common)
                .setHealthy(answer.getProblemsCount() == 0)
                .build();
    }

    private void count(TopicImage topic) {
        counts.setTopics(counts.getTopics() + (topic.internal() ? 0 : 1));
        for (PartitionImage partition : topic.partitions()) {
            counts.setTotal(counts.getTotal() + 1);
            counts.setOffline(counts.getOffline() + (partition.hasLeader() ? 0 : 1));
            counts.setUnderMinIsr(counts.getUnderMinIsr() + (PartitionListings.isUnderMinIsr(partition) ? 1 : 0));
            counts.setNotPreferredLeader(counts.getNotPreferredLeader()
                    + (PartitionListings.hasOtherThanPreferredLeader(partition) ? 1 : 0));
            if (PartitionListings.isUnderReplicated(partition)) {
                counts.setUnderReplicated(counts.getUnderReplicated() + 1);
                missingInSync.addAll(partition.outOfSync());
            }
            partition.replicas().forEach(node -> replicasOfFenced.computeIfPresent(node, (id, n) -> n + 1));
        }
    }

    private static QuorumSummary summary(DescribeQuorumResponse quorum) {
        List<QuorumMember> voters = voters(quorum).toList();
        List<QuorumMember> reachable = voters.stream()
                .filter(member -> member.getState() == QuorumMemberState.QUORUM_MEMBER_STATE_REACHABLE)
                .toList();
        return QuorumSummary.newBuilder()
                .setLeader(quorum.getLeader())
                .setTerm(quorum.getTerm())
                .setVoters(voters.size())
                .setReachableVoters(reachable.size())
                .setMaxLag(
                        reachable.stream().mapToLong(QuorumMember::getLag).max().orElse(0))
                .build();
    }

    private static Stream<QuorumMember> voters(DescribeQuorumResponse quorum) {
        return quorum.getMembersList().stream().filter(member -> member.getRole() != QuorumRole.QUORUM_ROLE_OBSERVER);
    }

    private void quorumProblems(DescribeQuorumResponse quorum) {
        if (quorum.getLeader() == 0) {
            addProblem(
                    "QUORUM_UNAVAILABLE",
                    "",
                    "the metadata quorum has no leader: no topic can be changed, no leader elected",
                    UNKNOWN,
                    counts.getTotal(),
                    "start those of its voters that do not run; `varve quorum status`");
        }
        for (QuorumMember member : quorum.getMembersList()) {
            boolean isFenced = replicasOfFenced.containsKey(member.getNodeId());
            if (member.getState() == QuorumMemberState.QUORUM_MEMBER_STATE_UNREACHABLE && !isFenced) {
                addProblem(
                        "VOTER_UNREACHABLE",
                        "broker=" + member.getNodeId(),
                        "node " + member.getNodeId() + " does not answer the leader of the metadata quorum",
                        member.getLastContactMs(),
                        0,
                        "see to its Raft port; if the disk with its vote is gone for good: `varve quorum replace "
                                + member.getNodeId() + "`");
            }
        }
    }

    private boolean isHeardSinceItsFencing(QuorumMember voter) {
        return voter.getLastContactMs() >= 0
                && fenced.of(voter.getNodeId())
                        .filter(downtime -> voter.getLastContactMs() < downtime.toMillis())
                        .isPresent();
    }

    /** @param runs whether its process is known to run; if false, it may still be running */
    private void nodeProblem(BrokerImage broker, boolean runs) {
        boolean offline = broker.liveness().directoryOffline();
        InspectDiskResponse report = reports.get(broker.id());
        String what = offline
                ? " took its data directory offline after a failure"
                        + (report == null ? "" : "; " + report.getDisk().getMessage())
                : broker.liveness().shuttingDown()
                        ? " was stopped"
                        : runs
                                ? " runs, but does not take part: it starts, or is too busy to answer the controller"
                                : " does not answer the controller";
        String next = broker.liveness().shuttingDown()
                ? "start it again; `varve broker list`"
                : runs
                        ? "clears by itself when it can answer; if it does not, its log says why"
                        : "start it if it does not run, else see its log; `varve broker list`";
        addProblem(
                offline ? "KAFKA_STORAGE_ERROR" : "BROKER_DOWN",
                "broker=" + broker.id(),
                "node " + broker.id() + what,
                fenced.of(broker.id()).map(Duration::toMillis).orElse(UNKNOWN),
                replicasOfFenced.getOrDefault(broker.id(), 0),
                offline ? "see to its disk, then start it again" : next);
    }

    private void diskProblem(int node, NodeDisk disk) {
        boolean full = disk.getStatus() == NodeDiskStatus.NODE_DISK_STATUS_FULL;
        if (!full && disk.getStatus() != NodeDiskStatus.NODE_DISK_STATUS_NEARLY_FULL) {
            return;
        }
        int replicas = NodeListings.count(image, p -> p.replicas().contains(node));
        String room = "delete topics, lower their retention, or give it a larger disk; ";
        addProblem(
                full ? "DISK_FULL" : "DISK_NEARLY_FULL",
                "broker=" + node,
                disk.getMessage(),
                UNKNOWN,
                replicas,
                room + (full ? "appends go on by themselves then" : "producers are slowed down until then"));
    }

    /** A damaged replica is being rebuilt if its partition has a leader. */
    private void damageProblem(BrokerImage broker) {
        long alone = broker.damaged().stream()
                .filter(id ->
                        image.topics().find(id).filter(p -> !p.hasLeader()).isPresent())
                .count();
        int all = broker.damaged().size();
        addProblem(
                "REPLICA_DAMAGED",
                "broker=" + broker.id(),
                "node " + broker.id() + " has " + all + " damaged copies"
                        + (alone == 0 ? "" : ", " + alone + " of them of partitions that nobody leads"),
                UNKNOWN,
                all,
                alone == 0
                        ? "clears when they are copied anew; the node's log names the files"
                        : "start a node that has another copy, or restore the files that the node's log names");
    }

    private void partitionProblems() {
        long since = missingInSync.stream()
                .flatMap(node -> fenced.of(node).stream())
                .mapToLong(Duration::toMillis)
                .max()
                .orElse(UNKNOWN);
        if (counts.getOffline() > 0) {
            addProblem(
                    "LEADER_NOT_AVAILABLE",
                    "",
                    counts.getOffline() + " partitions have no leader and can neither be read nor written",
                    since,
                    counts.getOffline(),
                    "start the nodes that hold them, if they do not run; `varve partition list --offline`");
        }
        if (counts.getUnderMinIsr() > 0) {
            addProblem(
                    "NOT_ENOUGH_REPLICAS",
                    "",
                    counts.getUnderMinIsr() + " partitions have fewer replicas in sync than min.insync.replicas",
                    since,
                    counts.getUnderMinIsr(),
                    "writes with acks=all wait; `varve partition list --under-min-isr`");
        }
        if (counts.getUnderReplicated() > 0) {
            String next = replicasOfFenced.keySet().containsAll(missingInSync)
                    ? "clears when broker %s returns; `varve partition list --under-replicated`"
                            .formatted(WaitReasons.nodes(missingInSync))
                    : "clears when the replicas have caught up; `varve partition list --under-replicated`";
            addProblem(
                    "UNDER_REPLICATED",
                    "",
                    counts.getUnderReplicated() + " partitions have fewer replicas in sync than replicas",
                    since,
                    counts.getUnderReplicated(),
                    next);
        }
    }

    /** This is only a notice, because an operator who adds a listener waits for a healthy cluster before each restart. */
    private void listenerNotices() {
        List<BrokerImage> alive =
                image.brokers().values().stream().filter(b -> !b.fenced()).toList();
        Set<String> listeners = new TreeSet<>();
        alive.forEach(broker -> broker.endpoints().forEach(endpoint -> listeners.add(endpoint.name())));
        for (String listener : listeners) {
            alive.stream()
                    .filter(broker -> broker.endpoint(listener).isEmpty())
                    .forEach(broker -> answer.addNotices(problem(
                            "LISTENER_MISSING",
                            "broker=" + broker.id(),
                            "node %d has no listener %s, as others have: whoever comes through it cannot reach what this node leads"
                                    .formatted(broker.id(), listener),
                            UNKNOWN,
                            NodeListings.count(image, p -> p.leader() == broker.id()),
                            "name it in the node's settings; if they do, its log says why it is not there")));
        }
    }

    private void addProblem(String reason, String subject, String message, long sinceMs, int affected, String next) {
        answer.addProblems(problem(reason, subject, message, sinceMs, affected, next));
    }

    static ClusterProblem problem(
            String reason, String subject, String message, long sinceMs, int affected, String next) {
        return ClusterProblem.newBuilder()
                .setReason(reason)
                .setSubject(subject)
                .setMessage(message)
                .setSinceMs(sinceMs)
                .setAffectedPartitions(affected)
                .setNextStep(next)
                .build();
    }
}
