// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static io.varve.broker.diagnostics.QueueExplanations.count;

import io.varve.broker.admin.AdminErrors;
import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.NodeListings;
import io.varve.broker.admin.PartitionDescriptions;
import io.varve.broker.admin.TopicCounts;
import io.varve.broker.admin.WaitReasons;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.SlowReplicas;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.LinkFailure;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.NodeDiskStatus;
import io.varve.proto.v1.ReplicaSession;
import io.varve.proto.v1.ReplicaState;
import io.varve.record.Sizes;
import io.varve.replication.leader.LeaderSettings.Steadiness;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Explains the cluster, a node or a topic: its state, since when it holds, what it waits for, and the next step. <i>Thread-safe.</i> */
final class Explanations {

    /** The most partitions whose leaders are queried. The first ones usually explain the rest. */
    private static final int MAX_PARTITIONS = 20;

    private static final long UNKNOWN = -1;

    private final ClusterSnapshot cluster;
    private final MetadataImage image;
    private final FencedNodeTracker fenced;

    /** Why one replica is out of sync, and the next step. The step is empty if the replica is making progress. */
    private record Lag(String cause, String nextStep) {}

    Explanations(ClusterSnapshot cluster, FencedNodeTracker fenced) {
        this.cluster = cluster;
        this.image = cluster.image();
        this.fenced = fenced;
    }

    ExplainResponse ofCluster(DescribeClusterResponse health) {
        TopicCounts counts = TopicCounts.of(image);
        String summary = health.getAliveNodesCount() + " of " + image.brokers().size() + " nodes are alive; "
                + count(counts.partitions(), "partition") + counts.internalSuffix() + ", "
                + (health.getHealthy()
                        ? "all with a leader and all replicas in sync"
                        : "with the problems listed below");
        return response(summary, health.getProblemsList(), health.getNoticesList());
    }

    ExplainResponse ofNode(int id, DescribeClusterResponse health) {
        BrokerImage broker = AdminErrors.requireNode(image, id, "");
        TopicCounts held = TopicCounts.of(image, p -> p.replicas().contains(id));
        int led = NodeListings.count(image, p -> p.leader() == id);
        int inSync = NodeListings.count(image, p -> p.isr().contains(id));
        String state = switch (NodeListings.status(broker)) {
            case NODE_STATUS_ALIVE ->
                cluster.isMissing(id) ? missingState() : broker.isStalled() ? "is marked as stalled" : "is alive";
            case NODE_STATUS_SHUTTING_DOWN -> "is shutting down";
            case NODE_STATUS_DIRECTORY_OFFLINE -> "is fenced: its storage directory failed";
            default -> "is fenced";
        };
        List<ClusterProblem> problems = new ArrayList<>(about(id, health.getProblemsList()));
        if (problems.isEmpty()) {
            replicasBehind(id).ifPresent(problems::add);
        }
        return response(
                "node %d %s; %sit hosts %s%s, is in sync for %d of these %d, and leads %d"
                        .formatted(
                                id,
                                state,
                                cluster.isStale() ? "according to stale metadata " : "",
                                count(held.partitions(), "partition"),
                                held.internalSuffix(),
                                inSync,
                                held.partitions() + held.internalPartitions(),
                                led),
                problems,
                about(id, health.getNoticesList()));
    }

    private String missingState() {
        return cluster.reachesNoPeer() ? "does not answer this node" : "is not serving";
    }

    /** A node whose replicas are out of sync is not well, even if the cause is unknown. */
    private Optional<ClusterProblem> replicasBehind(int node) {
        int behind = NodeListings.count(image, p -> p.outOfSync().contains(node));
        return behind == 0
                ? Optional.empty()
                : Optional.of(HealthReason.UNDER_REPLICATED.finding(
                        "broker=" + node,
                        behind + " replicas of node " + node + " are out of sync",
                        UNKNOWN,
                        behind,
                        "`varve partition list --under-replicated --broker " + node
                                + "` lists them; `varve why TOPIC` shows whether they are catching up"));
    }

    /** Stale metadata is the first problem of every response, because nothing else in it is certain then. */
    ExplainResponse response(String summary, List<ClusterProblem> problems, List<ClusterProblem> notices) {
        var response = ExplainResponse.newBuilder().setSummary(summary).addAllNotices(notices);
        if (cluster.isStale()) {
            response.setStaleMetadata(cluster.staleMetadata()).addProblems(response.getStaleMetadata());
        }
        Stream.concat(problems.stream(), StallProblems.unconfirmed(cluster).stream())
                .distinct()
                .filter(problem -> !problem.equals(response.getStaleMetadata()))
                .forEach(response::addProblems);
        return response.build();
    }

    private static List<ClusterProblem> about(int node, Collection<ClusterProblem> all) {
        return all.stream()
                .filter(one -> one.getSubject().equals("broker=" + node))
                .toList();
    }

    /** @param partition empty for all of them */
    CompletableFuture<ExplainResponse> ofTopic(String name, OptionalInt partition, PartitionDescriptions descriptions) {
        TopicImage topic = requireTopic(image, name, partition);
        List<PartitionImage> all = topic.partitions().stream()
                .filter(p -> partition.isEmpty() || p.partition() == partition.getAsInt())
                .toList();
        List<PartitionImage> troubled = all.stream()
                .filter(p -> !cluster.hasLeader(p) || !cluster.outOfSync(p).isEmpty())
                .toList();
        List<CompletableFuture<ClusterProblem>> explained = troubled.stream()
                .limit(MAX_PARTITIONS)
                .map(p -> cluster.hasLeader(p)
                        ? descriptions
                                .describe(image, name, p.partition())
                                .thenApply(seen -> underReplicated(topic, p, seen))
                        : CompletableFuture.completedFuture(offline(topic, p)))
                .toList();
        List<ClusterProblem> notices = new ArrayList<>();
        all.stream()
                .filter(p -> p.move().isPresent())
                .limit(MAX_PARTITIONS)
                .forEach(p -> notices.add(moving(image, topic, p)));
        notices.addAll(DataLossNotices.of(image, topic, partition, MAX_PARTITIONS, cluster.nowMillis()));
        List<Integer> leaders =
                all.stream().map(PartitionImage::leader).distinct().toList();
        // A leader without memory or disk space affects a topic whose replicas are all in sync.
        leaders.stream()
                .flatMap(leader -> cluster.survey().report(leader).getProblemsList().stream())
                .filter(NodeProblems::isExhaustedBudget)
                .forEach(notices::add);
        List<ClusterProblem> memory = NodeProblems.memory(
                cluster, node -> all.stream().anyMatch(p -> p.replicas().contains(node)));

        Stream<ClusterProblem> fullNodes = Stream.concat(
                leaders.stream().filter(this::isDiskFull).map(leader -> fullLeader(name, all, leader)),
                memory.stream());
        Stream<ClusterProblem> slowNodes = Stream.concat(
                stalledOrSilent(all),
                SlowNodeProblems.of(cluster, all::stream).filter(problem -> problem.getAffectedPartitions() > 0));
        List<ClusterProblem> holes = HoleProblems.of(cluster, topic, partition, MAX_PARTITIONS);
        return Futures.all(explained)
                .thenApply(problems -> response(
                        summary(name, all, troubled.size()) + (holes.isEmpty() ? "" : "; damaged data is listed below"),
                        Stream.of(fullNodes, slowNodes, holes.stream(), problems.stream())
                                .flatMap(some -> some)
                                .toList(),
                        notices));
    }

    private Stream<ClusterProblem> stalledOrSilent(List<PartitionImage> partitions) {
        Map<Integer, ClusterProblem> found = new TreeMap<>(StallProblems.of(cluster));
        cluster.survey().errors().keySet().stream()
                .filter(node -> !cluster.isDown(node) && !cluster.isStale())
                .forEach(node -> found.putIfAbsent(node, StallProblems.unreported(cluster, node)));
        found.keySet()
                .removeIf(
                        node -> partitions.stream().noneMatch(p -> p.replicas().contains(node)));
        return found.values().stream();
    }

    /** The refusal is final: a client must not retry a question about a topic that does not exist. */
    private static TopicImage requireTopic(MetadataImage image, String name, OptionalInt partition) {
        Optional<TopicImage> found = image.topic(name);
        return found.filter(topic -> partition.isEmpty()
                        || topic.partition(partition.getAsInt()).isPresent())
                .orElseThrow(() ->
                        new BrokerException(AdminErrors.unknownPartition(found, name, partition.orElse(0)).toBuilder()
                                .setRetriable(false)
                                .build()));
    }

    private String summary(String name, List<PartitionImage> all, int troubled) {
        String stale = cluster.isStale() ? "according to stale metadata, " : "";
        if (all.size() == 1) {
            PartitionImage p = all.get(0);
            return stale + name + ":" + p.partition() + " "
                    + (p.hasLeader() ? "is led by node " + p.leader() : "has no leader")
                    + "; its replicas are on nodes " + WaitReasons.nodes(p.replicas()) + ", and its ISR is "
                    + (p.isr().isEmpty() ? "empty" : WaitReasons.nodes(p.isr()));
        }
        return stale + name + " has " + count(all.size(), "partition") + ", "
                + (troubled == 0
                        ? "all with a leader and all replicas in sync"
                        : troubled + " of them with problems"
                                + (troubled > MAX_PARTITIONS ? "; the first " + MAX_PARTITIONS + " are shown" : ""));
    }

    private boolean isDiskFull(int node) {
        return cluster.survey().report(node).getDisk().getStatus() == NodeDiskStatus.NODE_DISK_STATUS_FULL;
    }

    private ClusterProblem fullLeader(String topic, List<PartitionImage> partitions, int leader) {
        int led = (int) partitions.stream().filter(p -> p.leader() == leader).count();
        return HealthReason.DISK_FULL.finding(
                "broker=" + leader,
                "%d partitions of %s reject appends, because the disk of their leader, node %d, is full"
                        .formatted(led, topic, leader),
                UNKNOWN,
                led,
                HealthReason.DISK_FULL.advice(leader));
    }

    private ClusterProblem offline(TopicImage topic, PartitionImage p) {
        String label = topic.name() + ":" + p.partition();
        return HealthReason.LEADER_NOT_AVAILABLE.finding(
                "partition=" + label,
                label + (cluster.reachesNoPeer() ? " may be offline" : " can neither be read nor written")
                        + ", because "
                        + (p.hasLeader()
                                ? "its leader, node " + p.leader() + ", " + missingState()
                                : "it has no leader: " + WaitReasons.forLeader(image, p)),
                fenced.longestMillis(p.replicas()),
                1,
                cluster.isStale() ? NextSteps.whileStale(cluster) : NextSteps.forOfflinePartition(cluster, topic, p));
    }

    private ClusterProblem underReplicated(TopicImage topic, PartitionImage p, DescribePartitionResponse seen) {
        String label = topic.name() + ":" + p.partition();
        List<Integer> missing = cluster.outOfSync(p);
        int inSync = cluster.inSync(p).size();
        boolean refuses = inSync < p.effectiveMinIsr();
        List<Lag> lags = missing.stream().map(node -> lag(topic, p, node, seen)).toList();
        String steps = lags.stream()
                .map(Lag::nextStep)
                .filter(step -> !step.isEmpty())
                .distinct()
                .collect(Collectors.joining("; "));
        if (cluster.isStale()) { // The ISR cannot change.
            steps = NextSteps.whileStale(cluster) + "; until then its committed records can be read";
        }
        HealthReason reason = refuses ? HealthReason.NOT_ENOUGH_REPLICAS : HealthReason.UNDER_REPLICATED;
        return reason.finding(
                "partition=" + label,
                label + " has " + count(inSync, "replica") + " in sync"
                        + (refuses
                                ? ", and needs " + p.effectiveMinIsr() + " for writes with acks=all, which are blocked"
                                : " and should have " + (inSync + missing.size()))
                        + ": " + lags.stream().map(Lag::cause).collect(Collectors.joining("; ")),
                Math.max(fenced.longestMillis(missing), behindMillis(missing, seen)),
                1,
                steps.isEmpty() ? "no action is needed while it makes progress: " + watch(label) : steps);
    }

    private Lag lag(TopicImage topic, PartitionImage p, int node, DescribePartitionResponse seen) {
        String name = "node " + node;
        if (cluster.isDown(node)) {
            String error =
                    cluster.survey().error(node).map(text -> " (" + text + ")").orElse("");
            return new Lag(
                    name + " is unavailable" + error,
                    cluster.survey().isRefused(node) ? NextSteps.start(List.of(node)) : "`varve why " + node + "`");
        }
        Optional<LinkFailure> link = cluster.survey().linkFailure(p.leader(), node);
        if (link.isEmpty() && image.broker(node).filter(BrokerImage::isStalled).isPresent()) {
            return new Lag(name + " is marked as stalled", "`varve why " + node + "`");
        }
        if (link.isPresent()) {
            return new Lag(
                    "its leader, node " + p.leader() + ", cannot replicate to " + name + ": "
                            + link.get().getError(),
                    NextSteps.forLink(p.leader(), node, link.get()));
        }
        if (isDiskFull(node)) {
            return new Lag("the disk of " + name + " is full", HealthReason.DISK_FULL.advice(node));
        }
        String check = watch(topic.name() + ":" + p.partition()) + "; if nothing changes, see the logs of nodes "
                + p.leader() + " and " + node;
        if (image.broker(node)
                .filter(b -> b.isDamaged(new ReplicaId(topic.id(), p.partition())))
                .isPresent()) {
            return new Lag("the replica on " + name + " is damaged and must be rebuilt", check);
        }
        if (SlowReplicas.isExcluded(image, p, node)) {
            return new Lag(
                    name + " is slow, and is kept out so that it does not delay writes", "`varve why " + node + "`");
        }
        ReplicaState state = seen.getReplicasList().stream()
                .filter(replica -> replica.getNodeId() == node)
                .findFirst()
                .orElse(ReplicaState.getDefaultInstance());
        if (state.getRejoinWaitMs() > 0 && state.getSession() == ReplicaSession.REPLICA_SESSION_STREAM) {
            return new Lag(name + " " + RejoinNotices.describe(state), RejoinNotices.NEXT_STEP);
        }
        return switch (state.getSession()) {
            case REPLICA_SESSION_CATCH_UP, REPLICA_SESSION_STREAM ->
                state.getLagRecords() <= 0 ? caughtUp(topic, p, state, check) : streaming(name, state, check);
            case REPLICA_SESSION_PROBE, REPLICA_SESSION_TRUNCATING ->
                new Lag(
                        name + " and its leader, node " + p.leader()
                                + ", have not yet found the offset up to which their logs match",
                        check);
            default -> new Lag("its leader, node " + p.leader() + ", reports no progress for " + name, check);
        };
    }

    /** Names the condition of P19 that keeps a replica with every record out of the ISR. */
    private Lag caughtUp(TopicImage topic, PartitionImage p, ReplicaState state, String check) {
        int node = state.getNodeId();
        String start = "node " + node + " has every record, but ";
        if (cluster.isStale()) {
            return new Lag(start + "the ISR cannot change without the controller", check);
        }
        if (!image.isEligible(node)) {
            return new Lag(start + "is fenced or shutting down", "`varve why " + node + "`");
        }
        if (p.durability() == Durability.FLUSHED && state.getFlushedEndOffset() < state.getLogEndOffset()) {
            return new Lag(
                    start + "has not flushed the last " + (state.getLogEndOffset() - state.getFlushedEndOffset()),
                    "if this lasts, check the disk of node " + node);
        }
        if (p.isr().size() < p.effectiveMinIsr()) { // P23: there is no waiting period below the minimum.
            return new Lag(
                    start + "the controller has not added it yet, which normally takes less than a second", check);
        }
        // A leader of an older release does not report the wait.
        Steadiness wait = Steadiness.DEFAULT;
        return new Lag(
                start
                        + ("is not in the ISR yet; that takes about a second, unless it has left repeatedly or its"
                                        + " flushes have stalled, in which case it must first keep up for %d to %d s")
                                .formatted(
                                        TimeUnit.NANOSECONDS.toSeconds(wait.firstNanos()),
                                        TimeUnit.NANOSECONDS.toSeconds(wait.longestNanos())),
                watch(topic.name() + ":" + p.partition())
                        + "; if it takes longer, check the disk and the network of node " + node);
    }

    /** Returns the longest time for which the leader has seen one of these replicas behind. */
    private static long behindMillis(List<Integer> nodes, DescribePartitionResponse seen) {
        return seen.getReplicasList().stream()
                .filter(replica -> nodes.contains(replica.getNodeId()) && replica.getLagMs() > 0)
                .mapToLong(ReplicaState::getLagMs)
                .max()
                .orElse(UNKNOWN);
    }

    /** Only a measured rate that shrinks the lag counts as progress. */
    private static Lag streaming(String name, ReplicaState state, String check) {
        String behind = name + " is " + count(state.getLagRecords(), "record") + " behind";
        if (state.getFallsBehind() && state.getBytesPerSecond() > 0) {
            return new Lag(
                    behind + ", and producers write faster than it replicates",
                    "slow the producers down, or check the disk and the network of " + name);
        }
        return state.getBytesPerSecond() > 0
                ? new Lag(behind + " and is catching up at " + Sizes.of(state.getBytesPerSecond()) + "/s", "")
                : new Lag(behind, check);
    }

    private static String watch(String partition) {
        return "watch `varve partition state " + partition + " --watch`";
    }

    private static ClusterProblem moving(MetadataImage image, TopicImage topic, PartitionImage p) {
        var move = p.move().orElseThrow();
        String label = topic.name() + ":" + p.partition();
        return HealthReason.REASSIGNMENT.finding(
                "partition=" + label,
                label + " is being reassigned from nodes " + WaitReasons.nodes(move.from()) + " to nodes "
                        + WaitReasons.nodes(move.to()) + "; waiting for " + WaitReasons.ofMove(image, p),
                UNKNOWN,
                1,
                "`varve reassign status " + topic.name() + "` shows the progress");
    }
}
