// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.NodeListings;
import io.varve.broker.admin.PartitionListings;
import io.varve.broker.admin.StaleMetadata;
import io.varve.broker.admin.TopicCounts;
import io.varve.broker.admin.WaitReasons;
import io.varve.broker.inspection.NodeSurvey;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.SlowReplicas;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.internal.v1.LinkFailure;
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
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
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

    /** Links reconnect within seconds after a start, so a shorter outage is not worth a notice. */
    private static final long LINK_NOTICE_MILLIS = 10_000;

    private final ClusterSnapshot cluster;
    private final MetadataImage image;
    private final NodeSurvey survey;
    private final FencedNodeTracker fenced;
    private final DescribeClusterResponse.Builder answer = DescribeClusterResponse.newBuilder();
    private final PartitionCounts.Builder counts = PartitionCounts.newBuilder();
    private final Map<Integer, Integer> replicasOfFenced = new TreeMap<>();
    private final Set<Integer> missingInSync = new TreeSet<>();

    /** How many partitions each follower is out of sync with, by their leader. */
    private final Map<Link, Integer> outOfSync = new HashMap<>();

    private String offlineStep = "";
    private boolean awaitsOperator;
    /** The under-replicated partitions that lack more than slow replicas that they can do without (P53). */
    private int lagging;

    private record Link(int leader, int follower) {}

    HealthCheck(ClusterSnapshot cluster, FencedNodeTracker fenced) {
        this.cluster = cluster;
        this.image = cluster.image();
        this.survey = cluster.survey();
        this.fenced = fenced;
    }

    DescribeClusterResponse describe(String clusterId) {
        DescribeQuorumResponse quorum = cluster.quorum();
        List<BrokerImage> down = new ArrayList<>();
        for (BrokerImage broker : image.brokers().values()) {
            if (broker.fenced() || cluster.isMissing(broker.id())) {
                down.add(broker);
                answer.addFencedNodes(broker.id());
                replicasOfFenced.put(broker.id(), 0);
            } else {
                answer.addAliveNodes(broker.id());
            }
        }
        TopicCounts totals = TopicCounts.of(image);
        counts.setTopics(totals.topics())
                .setInternalTopics(totals.internalTopics())
                .setTotal(totals.partitions() + totals.internalPartitions())
                .setInternalPartitions(totals.internalPartitions());
        image.topics().all().forEach(this::count);
        Map<Integer, ClusterProblem> stalls = StallProblems.of(cluster);
        quorumProblems(quorum, stalls.keySet());
        stalls.values().forEach(this::add);
        StallProblems.unconfirmed(cluster).ifPresent(this::add);
        down.stream()
                .filter(broker -> broker.fenced() || !cluster.reachesNoPeer())
                .forEach(this::nodeProblem);
        survey.reports().forEach((node, report) -> diskProblem(node, report.getDisk()));
        NodeProblems.memory(cluster, node -> true).forEach(this::add);
        answer.addAllNotices(NodeProblems.refusals(cluster));
        answer.getAliveNodesList().forEach(this::linkProblem);
        answer.getAliveNodesList().stream()
                .filter(node -> !survey.isServing(node) && !stalls.containsKey(node) && !cluster.isStale())
                .forEach(node -> add(StallProblems.unreported(cluster, node)));
        image.brokers().values().stream()
                .filter(b -> !image.damagedReplicas(b.id()).isEmpty())
                .forEach(this::damageProblem);
        HoleProblems.of(cluster).forEach(this::add);
        SlowNodeProblems.of(cluster, () -> image.topics().all().stream().flatMap(topic -> topic.partitions().stream()))
                .forEach(this::add);
        if (!cluster.reachesNoPeer()) {
            partitionProblems();
        }
        listenerNotices();
        Set<Integer> voters = voters(quorum).map(QuorumMember::getNodeId).collect(Collectors.toSet());
        int common = FeatureLevels.common(image, voters);
        DataLossNotices.of(image, cluster.nowMillis()).forEach(this::add);
        TieringProblems.notices(image).forEach(this::add);
        PendingChangeNotices.of(image, common).forEach(this::add);
        PendingChangeNotices.ofRecoveredQuorum(image, voters).ifPresent(this::add);
        survey.reports()
                .forEach((node, report) -> report.getProblemsList().forEach(problem -> reported(node, problem)));
        return answer.setClusterId(clusterId)
                .setNodeId(survey.self())
                .setControllerId(cluster.isStale() ? 0 : image.controller().nodeId())
                .setMetadataIndex(image.index())
                .setQuorum(summary(quorum))
                .setPartitions(counts)
                .setFeatureLevel(image.featureLevel())
                .setCommonFeatureLevel(common)
                .setHealthy(answer.getProblemsCount() == 0)
                .build();
    }

    private void reported(int node, ClusterProblem problem) {
        if (HealthReason.DISK_LOST.matches(problem) && cluster.isStale()) { // Only a quorum can replace a voter.
            add(problem.toBuilder()
                    .setMessage("node " + node + " is a voter of the metadata quorum and has lost its disk")
                    .setNextStep(
                            StaleMetadata.needsRecovery(cluster)
                                    ? StaleMetadata.nextStep(cluster)
                                    : "restore the quorum first, then " + problem.getNextStep())
                    .build());
        } else {
            add(problem);
        }
    }

    private void count(TopicImage topic) {
        for (PartitionImage partition : topic.partitions()) {
            if (!cluster.hasLeader(partition)) {
                countOffline(topic, partition);
            }
            if (cluster.inSync(partition).size() < partition.effectiveMinIsr()) {
                counts.setUnderMinIsr(counts.getUnderMinIsr() + 1);
            }
            if (PartitionListings.hasOtherThanPreferredLeader(partition)) {
                counts.setNotPreferredLeader(counts.getNotPreferredLeader() + 1);
            }
            List<Integer> missing = cluster.outOfSync(partition);
            if (!missing.isEmpty()) {
                counts.setUnderReplicated(counts.getUnderReplicated() + 1);
                if (!missing.stream().allMatch(node -> SlowReplicas.isDispensable(image, partition, node))) {
                    lagging++;
                }
                missingInSync.addAll(missing);
                missing.forEach(node -> outOfSync.merge(new Link(partition.leader(), node), 1, Integer::sum));
            }
            partition.replicas().forEach(node -> replicasOfFenced.computeIfPresent(node, (id, n) -> n + 1));
        }
    }

    /** The next step is that of the first offline partition, or of the first that waits for an operator. */
    private void countOffline(TopicImage topic, PartitionImage partition) {
        counts.setOffline(counts.getOffline() + 1);
        boolean awaits = NextSteps.awaitsOperator(topic, partition);
        if (offlineStep.isEmpty() || (awaits && !awaitsOperator)) {
            awaitsOperator = awaits;
            offlineStep = cluster.isStale()
                    ? NextSteps.whileStale(cluster)
                    : NextSteps.forOfflinePartition(cluster, topic, partition);
        }
    }

    private QuorumSummary summary(DescribeQuorumResponse quorum) {
        List<QuorumMember> voters = voters(quorum).toList();
        List<QuorumMember> reachable = voters.stream()
                .filter(member -> member.getState() == QuorumMemberState.QUORUM_MEMBER_STATE_REACHABLE)
                .toList();
        return QuorumSummary.newBuilder()
                .setLeader(quorum.getLeader())
                .setTerm(quorum.getTerm())
                .setVoters(voters.isEmpty() ? cluster.voters().size() : voters.size())
                .setReachableVoters(reachable.size())
                .setMaxLag(
                        reachable.stream().mapToLong(QuorumMember::getLag).max().orElse(0))
                .build();
    }

    private static Stream<QuorumMember> voters(DescribeQuorumResponse quorum) {
        return quorum.getMembersList().stream().filter(member -> member.getRole() != QuorumRole.QUORUM_ROLE_OBSERVER);
    }

    private void quorumProblems(DescribeQuorumResponse quorum, Set<Integer> stalled) {
        if (cluster.isStale()) {
            ClusterProblem stale = cluster.staleMetadata();
            answer.setStaleMetadata(stale);
            add(stale);
            return;
        }
        for (QuorumMember member : quorum.getMembersList()) {
            boolean isReported = replicasOfFenced.containsKey(member.getNodeId())
                    || stalled.contains(member.getNodeId())
                    || survey.cannotWriteAsVoter(member.getNodeId());
            if (member.getState() == QuorumMemberState.QUORUM_MEMBER_STATE_UNREACHABLE && !isReported) {
                add(
                        HealthReason.VOTER_UNREACHABLE,
                        "broker=" + member.getNodeId(),
                        "node " + member.getNodeId() + " does not answer the leader of the metadata quorum",
                        member.getLastContactMs(),
                        0,
                        "check that the other voters can resolve and reach its Raft port; if its disk is"
                                + " permanently lost: `varve quorum replace " + member.getNodeId() + "`");
            }
        }
    }

    private void nodeProblem(BrokerImage broker) {
        int id = broker.id();
        InspectDiskResponse report = survey.report(id);
        HealthReason reason = HealthReason.BROKER_DOWN;
        String what;
        String next;
        if (!report.getStarting().isEmpty()) {
            what = " is running, but has not finished starting: " + report.getStarting();
            next = cluster.isStale() ? NextSteps.whileStale(cluster) : NextSteps.AWAIT_START;
        } else if (broker.liveness().directoryOffline()) {
            reason = HealthReason.KAFKA_STORAGE_ERROR;
            what = " took its storage directory offline after a failure"
                    + (report.hasDisk() ? "; " + report.getDisk().getMessage() : "");
            next = "repair or replace its disk, then start it again";
        } else if (broker.liveness().shuttingDown()) {
            what = " was stopped";
            next = "start it again; `varve broker list`";
        } else if (survey.isServing(id)) {
            what = " is running, but the controller has fenced it"
                    + survey.linkFailure(id, image.controller().nodeId())
                            .map(link -> "; its link to the controller fails: " + link.getError())
                            .orElse("");
            next = cluster.isStale()
                    ? NextSteps.whileStale(cluster)
                    : "check its load, its log, and that it can reach the peer port of node "
                            + image.controller().nodeId();
        } else {
            String error = survey.error(id).orElse(NodeSurvey.NO_RESPONSE);
            what = (broker.fenced() ? " does not answer the controller" : " does not answer node " + survey.self())
                    + " (" + error + ")";
            next = NextSteps.forSilentNode(id, error);
        }
        long sinceMs = fenced.longestMillis(List.of(id));
        add(reason, "broker=" + id, "node " + id + what, sinceMs, replicasOfFenced.getOrDefault(id, 0), next);
    }

    /** Reports the links that fail to reach a live node: as a problem if they keep replicas out of sync, otherwise as a notice. */
    private void linkProblem(int node) {
        Map<Integer, LinkFailure> failures = new TreeMap<>();
        answer.getAliveNodesList()
                .forEach(from -> survey.linkFailure(from, node).ifPresent(link -> failures.put(from, link)));
        if (failures.isEmpty()) {
            return;
        }
        int affected = failures.keySet().stream()
                .mapToInt(from -> outOfSync.getOrDefault(new Link(from, node), 0))
                .sum();
        var oldest = Collections.max(
                failures.entrySet(),
                Comparator.comparingLong(link -> link.getValue().getDownMs()));
        LinkFailure link = oldest.getValue();
        ClusterProblem problem = HealthReason.LINK_DOWN.finding(
                "broker=" + node,
                "%s cannot replicate to node %d: %s"
                        .formatted(WaitReasons.named(failures.keySet()), node, link.getError()),
                link.getDownMs(),
                affected,
                NextSteps.forLink(oldest.getKey(), node, link));
        if (affected > 0) {
            add(problem);
        } else if (link.getDownMs() >= LINK_NOTICE_MILLIS) {
            answer.addNotices(problem);
        }
    }

    private void diskProblem(int node, NodeDisk disk) {
        boolean full = disk.getStatus() == NodeDiskStatus.NODE_DISK_STATUS_FULL;
        if (!full && disk.getStatus() != NodeDiskStatus.NODE_DISK_STATUS_NEARLY_FULL) {
            return;
        }
        int replicas = NodeListings.count(image, p -> p.replicas().contains(node));
        HealthReason reason = full ? HealthReason.DISK_FULL : HealthReason.DISK_NEARLY_FULL;
        add(
                reason,
                "broker=" + node,
                disk.getMessage(),
                UNKNOWN,
                replicas,
                reason.advice(node)
                        + (full ? "; appends are refused until then" : "; producers are throttled until then"));
    }

    /** A damaged replica is being rebuilt if its partition has a leader. */
    private void damageProblem(BrokerImage broker) {
        List<ReplicaId> damaged = image.damagedReplicas(broker.id());
        long alone = damaged.stream()
                .filter(id ->
                        image.topics().find(id).filter(p -> !p.hasLeader()).isPresent())
                .count();
        int all = damaged.size();
        add(
                HealthReason.REPLICA_DAMAGED,
                "broker=" + broker.id(),
                "node " + broker.id() + " has " + all + " damaged replicas"
                        + (alone == 0 ? "" : ", " + alone + " of them in partitions that have no leader"),
                UNKNOWN,
                all,
                alone == 0
                        ? "the node's log names the files; `varve why TOPIC` shows whether the replicas are being"
                                + " rebuilt from their leaders"
                        : "start a node that has another replica; or stop node " + broker.id()
                                + ", restore the directories"
                                + " under logs/ that its log calls damaged, and start it again");
    }

    private void partitionProblems() {
        long since = fenced.longestMillis(missingInSync);
        if (counts.getOffline() > 0) {
            add(
                    HealthReason.LEADER_NOT_AVAILABLE,
                    "",
                    partitionsHave(counts.getOffline()) + " no leader and can neither be read nor written",
                    since,
                    counts.getOffline(),
                    cluster.isStale() ? offlineStep : offlineStep + "; `varve partition list --offline` lists them");
        }
        if (counts.getUnderMinIsr() > 0) {
            add(
                    HealthReason.NOT_ENOUGH_REPLICAS,
                    "",
                    partitionsHave(counts.getUnderMinIsr()) + " fewer in-sync replicas than min.insync.replicas",
                    since,
                    counts.getUnderMinIsr(),
                    "writes with acks=all are blocked; " + replicaStep("--under-min-isr"));
        }
        if (lagging > 0) {
            add(
                    HealthReason.UNDER_REPLICATED,
                    "",
                    partitionsHave(lagging) + " replicas that are out of sync",
                    since,
                    lagging,
                    replicaStep("--under-replicated"));
        }
    }

    private static String partitionsHave(int count) {
        return count + (count == 1 ? " partition has" : " partitions have");
    }

    private String replicaStep(String filter) {
        if (cluster.isStale()) {
            return NextSteps.whileStale(cluster);
        }
        String list = "`varve partition list " + filter + "`";
        return !missingInSync.isEmpty() && replicasOfFenced.keySet().containsAll(missingInSync)
                ? "bring " + WaitReasons.named(missingInSync) + " back; " + list
                : list + " lists them; `varve why TOPIC` shows whether they are catching up";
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
                    .forEach(broker -> add(HealthReason.LISTENER_MISSING.finding(
                            "broker=" + broker.id(),
                            ("node %d has no listener %s, although other nodes do: clients of that listener cannot"
                                            + " reach the partitions that this node leads")
                                    .formatted(broker.id(), listener),
                            UNKNOWN,
                            NodeListings.count(image, p -> p.leader() == broker.id()),
                            "add the listener to the node's settings; if it is already configured, check the node's"
                                    + " log for why it did not start")));
        }
    }

    private void add(HealthReason reason, String subject, String message, long sinceMs, int affected, String next) {
        add(reason.finding(subject, message, sinceMs, affected, next));
    }

    private void add(ClusterProblem finding) {
        if (HealthReason.severityOf(finding).makesUnhealthy()) {
            answer.addProblems(finding);
        } else {
            answer.addNotices(finding);
        }
    }
}
