// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.error.Futures;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.PartitionTiers;
import io.varve.record.Sizes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/** Reports store errors, conflicts, upload lag, holds and restores, for the health check and for {@code varve why}. */
public final class TieringProblems {

    private static final long UNKNOWN = -1;

    /** What the leader of one partition reports. */
    public record Led(String topic, int partition, PartitionTiers tiers) {}

    private TieringProblems() {}

    /** Returns at most one problem of each kind, for the tiered partitions that a node leads. */
    public static List<ClusterProblem> ofNode(int nodeId, List<Led> partitions) {
        return of("broker=" + nodeId, "node " + nodeId + ": ", partitions);
    }

    /** The problem of a node without a store in a cluster that uses one. */
    public static ClusterProblem withoutStore(int nodeId) {
        return HealthReason.REMOTE_STORE_ERROR.finding(
                "broker=" + nodeId,
                "node " + nodeId + " has no remote.url, but the cluster uses a remote store",
                "give it the remote settings of the other nodes, and restart it");
    }

    private static List<ClusterProblem> of(String subject, String start, List<Led> partitions) {
        List<ClusterProblem> problems = new ArrayList<>();
        List<Led> conflicts = select(partitions, tiers -> !tiers.getConflict().isEmpty());
        List<Led> errors = select(partitions, tiers -> !tiers.getStoreError().isEmpty());
        // A conflict or an error explains the lag of its partition.
        List<Led> behind = select(
                partitions,
                tiers -> tiers.getUploadOverdue()
                        && tiers.getConflict().isEmpty()
                        && tiers.getStoreError().isEmpty());
        if (!conflicts.isEmpty()) {
            problems.add(HealthReason.REMOTE_CONFLICT.finding(
                    subject,
                    start + "uploads and deletions have stopped for " + named(conflicts) + ": "
                            + conflicts.get(0).tiers().getConflict(),
                    UNKNOWN,
                    conflicts.size(),
                    conflictStep(conflicts.get(0))));
        }
        if (!errors.isEmpty()) {
            problems.add(HealthReason.REMOTE_STORE_ERROR.finding(
                    subject,
                    start + "the remote store fails for " + named(errors) + ": "
                            + errors.get(0).tiers().getStoreError(),
                    UNKNOWN,
                    errors.size(),
                    "repair the store, object or setting that the message names; until then remote records may be unreadable,"
                            + " and the local logs may grow"));
        }
        if (!behind.isEmpty()) {
            Led oldest = behind.get(0);
            problems.add(HealthReason.REMOTE_UPLOAD_BEHIND.finding(
                    subject,
                    start + "uploads are behind for " + named(behind) + ", where "
                            + Sizes.of(oldest.tiers().getUploadLagBytes()) + " are waiting",
                    oldest.tiers().getUploadLagMs(),
                    behind.size(),
                    "an open transaction stops uploads: `varve why " + label(oldest)
                            + "` names it; without one, check the" + " throughput of the store"));
        }
        return problems;
    }

    /** A trim that deletes nothing resolves nothing, and none repairs a corrupt manifest, whose message names no offset. */
    private static String conflictStep(Led led) {
        return ("stop any other cluster that writes to this prefix; then put the newest manifest and its objects back;"
                        + " or, if the message names an offset above the log start, run `varve topic trim %s --before OFFSET`;"
                        + " or give up the records that only the store has, by disabling tiering with `varve topic alter %s"
                        + " --set remote.storage.enable=false --set remote.log.delete.on.disable=true`, and enable it again")
                .formatted(label(led), led.topic());
    }

    /** The partition with the longest lag comes first. */
    private static List<Led> select(List<Led> partitions, Predicate<PartitionTiers> condition) {
        return partitions.stream()
                .filter(led -> condition.test(led.tiers()))
                .sorted(Comparator.comparingLong((Led led) -> -led.tiers().getUploadLagMs())
                        .thenComparing(TieringProblems::label))
                .toList();
    }

    private static String named(List<Led> partitions) {
        return (partitions.size() == 1 ? "" : partitions.size() + " partitions, such as ") + label(partitions.get(0));
    }

    private static String label(Led led) {
        return led.topic() + ":" + led.partition();
    }

    /** Returns the notices that follow from the metadata alone. */
    static List<ClusterProblem> notices(MetadataImage image) {
        return image.remoteStoreId().isEmpty()
                ? List.of()
                : notices(image.topics().all());
    }

    private static List<ClusterProblem> notices(Collection<TopicImage> topics) {
        List<ClusterProblem> notices = new ArrayList<>();
        notice(
                        topics,
                        TopicImage::isRestoring,
                        HealthReason.REMOTE_RESTORING,
                        "producers are refused during the restore of ",
                        name -> "`varve remote list` shows the restores; deleting the topic cancels its restore")
                .ifPresent(notices::add);
        notice(
                        topics,
                        topic -> TieringConfigs.isHeld(topic) && !topic.isRestoring(),
                        HealthReason.REMOTE_RETENTION_HELD,
                        "no record expires, because " + TieringConfigs.RETENTION_HOLD + " is set for ",
                        name -> "check retention.ms and retention.bytes, then run `varve topic alter " + name
                                + " --unset " + TieringConfigs.RETENTION_HOLD + "`")
                .ifPresent(notices::add);
        notice(
                        topics,
                        TieringConfigs::isCopyDisabled,
                        HealthReason.REMOTE_COPY_DISABLED,
                        "new records are not backed up, because " + TieringConfigs.COPY_DISABLE + " is set for ",
                        name -> "`varve topic alter " + name + " --unset " + TieringConfigs.COPY_DISABLE
                                + "` resumes the uploads")
                .ifPresent(notices::add);
        return notices;
    }

    private static Optional<ClusterProblem> notice(
            Collection<TopicImage> topics,
            Predicate<TopicImage> condition,
            HealthReason reason,
            String start,
            Function<String, String> nextStep) {
        List<TopicImage> found = topics.stream().filter(condition).toList();
        return found.stream()
                .map(TopicImage::name)
                .min(Comparator.naturalOrder())
                .map(first -> reason.finding(
                        found.size() == 1 ? "topic=" + first : "",
                        start + (found.size() == 1 ? "topic " : found.size() + " topics, such as ") + first,
                        UNKNOWN,
                        found.stream()
                                .mapToInt(topic -> topic.partitions().size())
                                .sum(),
                        nextStep.apply(first)));
    }

    /** Returns the problems and notices that tiering adds to the explanation of a topic. Only the leaders of a tiered topic are asked. */
    static CompletableFuture<ExplainResponse> ofTopic(
            MetadataImage image, String name, OptionalInt partition, LeaderQueries leaders) {
        TopicImage topic =
                image.topic(name).filter(TopicImage::usesRemotePrefix).orElse(null);
        if (topic == null) {
            return CompletableFuture.completedFuture(ExplainResponse.getDefaultInstance());
        }
        List<CompletableFuture<Led>> asked = topic.partitions().stream()
                .filter(PartitionImage::hasLeader)
                .filter(p -> topic.isTiered() && (partition.isEmpty() || p.partition() == partition.getAsInt()))
                .map(p -> leaders.partition(topic.id(), p)
                        .thenApply(seen ->
                                new Led(name, p.partition(), seen.getView().getTiers())))
                .toList();
        return Futures.all(asked)
                .thenApply(led -> new FindingList()
                        .addAll(of("topic=" + name, "", led))
                        .addAll(notices(List.of(topic)))
                        .explain(""));
    }
}
