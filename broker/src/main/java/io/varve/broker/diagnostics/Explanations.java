// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.AdminErrors;
import io.varve.broker.admin.NodeListings;
import io.varve.broker.admin.PartitionDescriptions;
import io.varve.broker.admin.PartitionListings;
import io.varve.broker.admin.WaitReasons;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.ReplicaState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/** Explains the cluster, a node or a topic: its state, since when it holds, what it waits for, and the next step. <i>Thread-safe.</i> */
final class Explanations {

    /** The most partitions whose leaders are queried. The first ones usually explain the rest. */
    private static final int MAX_PARTITIONS = 20;

    private static final long UNKNOWN = -1;

    private final FencedNodeTracker fenced;
    private final PartitionDescriptions descriptions;

    Explanations(FencedNodeTracker fenced, PartitionDescriptions descriptions) {
        this.fenced = fenced;
        this.descriptions = descriptions;
    }

    static ExplainResponse ofCluster(MetadataImage image, DescribeClusterResponse health) {
        int all = image.brokers().size();
        String summary = health.getAliveNodesCount() + " of " + all + " nodes take part; "
                + health.getPartitions().getTotal() + " partitions, "
                + (health.getHealthy() ? "all with a leader and all replicas in sync" : "see what is wrong");
        return ExplainResponse.newBuilder()
                .setSummary(summary)
                .addAllProblems(health.getProblemsList())
                .addAllNotices(health.getNoticesList())
                .build();
    }

    static ExplainResponse ofNode(MetadataImage image, int id, DescribeClusterResponse health) {
        BrokerImage broker = AdminErrors.requireNode(image, id, "");
        int held = NodeListings.count(image, p -> p.replicas().contains(id));
        int led = NodeListings.count(image, p -> p.leader() == id);
        int inSync = NodeListings.count(image, p -> p.isr().contains(id));
        String state = switch (NodeListings.status(broker)) {
            case NODE_STATUS_ALIVE -> "takes part";
            case NODE_STATUS_SHUTTING_DOWN -> "is being stopped";
            case NODE_STATUS_DIRECTORY_OFFLINE -> "does not take part: its data directory failed";
            default -> "does not take part";
        };
        return ExplainResponse.newBuilder()
                .setSummary("node %d %s; it holds %d partitions, %d of them in sync, and leads %d"
                        .formatted(id, state, held, inSync, led))
                .addAllProblems(about(id, health.getProblemsList()))
                .addAllNotices(about(id, health.getNoticesList()))
                .build();
    }

    private static List<ClusterProblem> about(int node, Collection<ClusterProblem> all) {
        return all.stream()
                .filter(one -> one.getSubject().equals("broker=" + node))
                .toList();
    }

    /** @param partition empty for all of them */
    CompletableFuture<ExplainResponse> ofTopic(MetadataImage image, String name, OptionalInt partition) {
        Optional<TopicImage> found = image.topic(name);
        if (found.isEmpty()
                || (partition.isPresent()
                        && found.get().partition(partition.getAsInt()).isEmpty())) {
            throw new BrokerException(AdminErrors.unknownPartition(found, name, partition.orElse(0)));
        }
        TopicImage topic = found.get();
        List<PartitionImage> all = topic.partitions().stream()
                .filter(p -> partition.isEmpty() || p.partition() == partition.getAsInt())
                .toList();
        List<PartitionImage> troubled = all.stream()
                .filter(p -> !p.hasLeader() || !p.outOfSync().isEmpty())
                .toList();
        List<CompletableFuture<ClusterProblem>> problems = troubled.stream()
                .limit(MAX_PARTITIONS)
                .map(p -> descriptions
                        .describe(image, name, p.partition())
                        .thenApply(seen -> problem(image, topic, p, seen)))
                .toList();
        List<ClusterProblem> notices = new ArrayList<>();
        all.stream()
                .filter(p -> p.move().isPresent())
                .limit(MAX_PARTITIONS)
                .forEach(p -> notices.add(moving(image, topic, p)));
        return Futures.all(problems)
                .thenApply(explained -> ExplainResponse.newBuilder()
                        .setSummary(summary(name, all, troubled.size()))
                        .addAllProblems(explained)
                        .addAllNotices(notices)
                        .build());
    }

    private static String summary(String name, List<PartitionImage> all, int troubled) {
        if (all.size() == 1) {
            PartitionImage p = all.get(0);
            return name + ":" + p.partition() + " is led by "
                    + (p.hasLeader() ? "node " + p.leader() : "nobody") + "; of nodes "
                    + WaitReasons.nodes(p.replicas())
                    + " in sync are " + (p.isr().isEmpty() ? "none" : WaitReasons.nodes(p.isr()));
        }
        return name + " has " + all.size() + " partitions, "
                + (troubled == 0
                        ? "all with a leader and all replicas in sync"
                        : troubled + " of them with something wrong"
                                + (troubled > MAX_PARTITIONS ? "; the first " + MAX_PARTITIONS + " are shown" : ""));
    }

    private ClusterProblem problem(
            MetadataImage image, TopicImage topic, PartitionImage p, DescribePartitionResponse seen) {
        String label = topic.name() + ":" + p.partition();
        List<Integer> missing = p.hasLeader() ? p.outOfSync() : p.replicas();
        List<Integer> gone =
                missing.stream().filter(node -> !image.isEligible(node)).toList();
        String next = gone.isEmpty()
                ? "clears by itself; if it does not, the log of " + WaitReasons.named(missing) + " says why"
                : "start " + WaitReasons.named(gone) + ", or see why not: `varve why " + gone.get(0) + "`";
        if (!p.hasLeader()) {
            return HealthCheck.problem(
                    "LEADER_NOT_AVAILABLE",
                    "partition=" + label,
                    label + " can neither be read nor written, since nobody leads it: "
                            + WaitReasons.forLeader(image, p),
                    since(gone),
                    1,
                    next);
        }
        boolean refuses = PartitionListings.isUnderMinIsr(p);
        String why = String.join(
                "; ",
                missing.stream()
                        .map(node -> lag(image, new ReplicaId(topic.id(), p.partition()), p, node, seen))
                        .toList());
        return HealthCheck.problem(
                refuses ? "NOT_ENOUGH_REPLICAS" : "UNDER_REPLICATED",
                "partition=" + label,
                label + " has " + p.isr().size() + " replicas in sync"
                        + (refuses
                                ? ", and needs " + p.effectiveMinIsr() + " for writes with acks=all, which wait"
                                : " and should have " + (p.isr().size() + missing.size()))
                        + ": " + why,
                since(gone),
                1,
                next);
    }

    private static String lag(
            MetadataImage image, ReplicaId id, PartitionImage p, int node, DescribePartitionResponse seen) {
        if (image.broker(node).filter(b -> b.isDamaged(id)).isPresent()) {
            return "the copy of node " + node + " was damaged and is made anew";
        }
        if (!image.isEligible(node)) {
            return "node " + node + " does not take part";
        }
        ReplicaState state = seen.getReplicasList().stream()
                .filter(replica -> replica.getNodeId() == node)
                .findFirst()
                .orElse(ReplicaState.getDefaultInstance());
        return switch (state.getSession()) {
            case REPLICA_SESSION_CATCH_UP, REPLICA_SESSION_STREAM ->
                state.getLagRecords() > 0
                        ? "node " + node + " catches up, " + state.getLagRecords() + " records behind"
                        : "node " + node + " has everything, and counts again when it has been steady for a while";
            case REPLICA_SESSION_PROBE, REPLICA_SESSION_TRUNCATING ->
                "node " + node + " and its leader, node " + p.leader() + ", agree on where its log goes on";
            default -> "its leader, node " + p.leader() + ", does not tell how far node " + node + " is";
        };
    }

    private static ClusterProblem moving(MetadataImage image, TopicImage topic, PartitionImage p) {
        var move = p.move().orElseThrow();
        String label = topic.name() + ":" + p.partition();
        return HealthCheck.problem(
                "REASSIGNMENT",
                "partition=" + label,
                label + " moves from nodes " + WaitReasons.nodes(move.from()) + " to nodes "
                        + WaitReasons.nodes(move.to()) + "; waits for " + WaitReasons.ofMove(image, p),
                UNKNOWN,
                1,
                "`varve reassign status " + topic.name() + "` shows how far");
    }

    private long since(Collection<Integer> nodes) {
        return nodes.stream()
                .flatMap(node -> fenced.of(node).stream())
                .mapToLong(Duration::toMillis)
                .max()
                .orElse(UNKNOWN);
    }
}
