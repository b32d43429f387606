// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.MinIsrWarning;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Reports topics whose partitions have, or are being reassigned to, fewer replicas than their durability calls for. */
final class ReplicaCountNotices {
    private static final int NAMED_MAX = 5;

    private ReplicaCountNotices() {}

    /** @param isVisible whether the caller may know of a topic */
    static List<ClusterProblem> of(
            MetadataImage image, List<TopicPurpose> internalTopics, Predicate<String> isVisible) {
        List<ClusterProblem> notices = new ArrayList<>();
        int nodes = (int) image.brokers().values().stream()
                .filter(node -> node.duty() != Duty.LEAVE)
                .count();
        for (TopicPurpose purpose : internalTopics) {
            image.topic(purpose.topic())
                    .flatMap(topic -> internalTopic(topic, nodes, purpose))
                    .ifPresent(notices::add);
        }
        List<TopicImage> below = image.topics().all().stream()
                .filter(topic -> topic.partitions().stream().anyMatch(ReplicaCountNotices::isBelowMinIsr))
                .filter(topic -> isVisible.test(topic.name()))
                .sorted(Comparator.comparing(TopicImage::name))
                .toList();
        below.stream().limit(NAMED_MAX).map(topic -> belowMinIsr(topic, nodes)).forEach(notices::add);
        if (below.size() > NAMED_MAX) {
            notices.add(HealthReason.REPLICAS_BELOW_MIN_ISR.finding(
                    "",
                    below.size() + " topics have fewer replicas than min.insync.replicas, of which " + NAMED_MAX
                            + " are named here",
                    "fix the topics above to see the next ones"));
        }
        return notices;
    }

    /** The topic is created with the nodes that exist at its first use, and does not grow with the cluster. */
    private static Optional<ClusterProblem> internalTopic(TopicImage topic, int nodes, TopicPurpose purpose) {
        int possible = Math.min(InternalTopicCreator.REPLICAS, nodes);
        IntSummaryStatistics few = topic.partitions().stream()
                .mapToInt(partition -> partition.wantedReplicas().size())
                .filter(replicas -> replicas < possible)
                .summaryStatistics();
        return few.getCount() == 0
                ? Optional.empty()
                : Optional.of(purpose.reason()
                        .finding(
                                "topic=" + topic.name(),
                                "%s has a replication factor of %d on %d nodes, so the failure of one node can stop %s%s"
                                        .formatted(
                                                topic.name(),
                                                few.getMin(),
                                                nodes,
                                                purpose.users(),
                                                few.getMin() == 1 ? " or lose their " + purpose.contents() : ""),
                                -1,
                                (int) few.getCount(),
                                "`" + grow(topic, possible) + "`"));
    }

    private static boolean isBelowMinIsr(PartitionImage partition) {
        return partition.wantedReplicas().size() < partition.minIsr();
    }

    private static ClusterProblem belowMinIsr(TopicImage topic, int nodes) {
        List<PartitionImage> below = topic.partitions().stream()
                .filter(ReplicaCountNotices::isBelowMinIsr)
                .toList();
        PartitionImage first = below.get(0);
        int widest = topic.partitions().stream()
                .mapToInt(p -> p.wantedReplicas().size())
                .max()
                .orElse(0);
        int wanted = Math.max(first.minIsr(), widest);
        String lower = "`varve topic alter %s --set min.insync.replicas=%d` accepts the lower durability"
                .formatted(topic.name(), first.wantedReplicas().size());
        String nextStep = first.move()
                        .filter(move -> move.from().size() >= first.minIsr())
                        .isPresent()
                ? "`varve reassign cancel " + topic.name() + ":" + first.partition() + "` keeps the replicas"
                : wanted <= nodes
                        ? "`" + grow(topic, wanted) + "` adds replicas; " + lower
                        : "add nodes and replicas; " + lower;
        return HealthReason.REPLICAS_BELOW_MIN_ISR.finding(
                "topic=" + topic.name(),
                MinIsrWarning.of(topic.name(), first, first.wantedReplicas()).orElseThrow(),
                -1,
                below.size(),
                nextStep);
    }

    private static String grow(TopicImage topic, int replicas) {
        return "varve reassign apply --topic " + topic.name() + " --replicas " + replicas;
    }
}
