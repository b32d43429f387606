// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.status;

import io.varve.broker.diagnostics.Diagnostics;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeMirrorsRequest;
import io.varve.proto.v1.DescribeMirrorsResponse;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorPartitionDescription;
import io.varve.proto.v1.MirrorTopicDescription;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Reports links in the health check, and explains topics that are not writable. <i>Thread-safe.</i> */
public final class MirrorNotices implements Diagnostics.Source {
    private static final long TIMEOUT_SECONDS = 4;
    private static final int MAX_PARTITIONS = 20;

    private final VisibleLinks mirrors;

    public MirrorNotices(VisibleLinks mirrors) {
        this.mirrors = mirrors;
    }

    /** A link's problems are only notices of the cluster, because a rolling restart need not wait for another cluster. */
    @Override
    public CompletableFuture<List<ClusterProblem>> ofCluster(Caller caller) {
        return describe(caller, DescribeMirrorsRequest.newBuilder())
                .thenApply(links -> links.stream()
                        .flatMap(link -> Stream.concat(link.getProblemsList().stream(), link.getNoticesList().stream()))
                        .toList())
                .exceptionally(failure -> List.of(incomplete(failure)));
    }

    /** Returns the problems and notices that the topic's mode adds to its explanation. */
    @Override
    public CompletableFuture<ExplainResponse> ofTopic(
            Caller caller, MetadataImage image, String name, OptionalInt partition) {
        TopicMode mode = image.topic(name)
                .filter(topic -> !topic.isRestoring())
                .map(TopicImage::mode)
                .orElse(TopicMode.WRITABLE);
        if (mode.isWritable()) {
            return CompletableFuture.completedFuture(ExplainResponse.getDefaultInstance());
        }
        if (!mode.isMirror()) {
            return CompletableFuture.completedFuture(only(notice(
                    HealthReason.TOPIC_READ_ONLY,
                    name,
                    "topic " + name + " was demoted, so it refuses producers",
                    "`varve mirror demote --topics " + name + " --undo` makes it writable again")));
        }
        var request = DescribeMirrorsRequest.newBuilder().setName(mode.link()).setIncludePartitions(true);
        return describe(caller, request)
                .thenApply(links -> explain(links.get(0), name, partition))
                .exceptionally(failure -> only(incomplete(failure)));
    }

    static ExplainResponse explain(MirrorDescription whole, String name, OptionalInt partition) {
        List<MirrorTopicDescription> own = whole.getTopicsList().stream()
                .filter(topic -> topic.getName().equals(name))
                .toList();
        MirrorDescription link = LinkHealth.assess(whole.toBuilder()
                .clearSkipped()
                .clearLeftovers()
                .clearNotCopied()
                .clearTopics()
                .addAllTopics(own)
                .build());
        var response = ExplainResponse.newBuilder().addAllProblems(link.getProblemsList());
        for (MirrorTopicDescription topic : own) {
            List<MirrorPartitionDescription> partitions = topic.getPartitionsList().stream()
                    .filter(one -> partition.isEmpty() || one.getPartition() == partition.getAsInt())
                    .toList();
            String lag = partition.isPresent() && !partitions.isEmpty() && topic.getLag() >= 0
                    ? lag(partitions.get(0))
                    : lag(topic);
            String remark =
                    topic.getMessage().isEmpty() || !topic.getPauseReason().isEmpty() ? "" : "; " + topic.getMessage();
            response.addNotices(notice(
                    HealthReason.MIRROR_TOPIC,
                    name,
                    "topic %s is a mirror of link %s, so it refuses producers; %s%s"
                            .formatted(name, link.getName(), lag, remark),
                    topic.getLag() < 0
                            ? ""
                            : "`varve mirror promote " + link.getName() + " --topics " + name + "` makes it writable"));
            partitions.stream()
                    .filter(one -> !one.getBlocker().isEmpty()
                            && topic.getPauseReason().isEmpty())
                    .limit(MAX_PARTITIONS)
                    .forEach(one -> response.addNotices(notice(
                            HealthReason.MIRROR_PARTITION_WAITING,
                            name,
                            name + ":" + one.getPartition() + " is not being copied: " + one.getBlocker(),
                            "")));
        }
        return response.addAllNotices(link.getNoticesList()).build();
    }

    private static String lag(MirrorTopicDescription topic) {
        return topic.getLag() < 0 ? "its lag is unknown" : "it is " + topic.getLag() + " offsets behind the source";
    }

    private static String lag(MirrorPartitionDescription partition) {
        return partition.getEndOffset() < 0 || partition.getSourceEndOffset() < 0
                ? "the lag of partition " + partition.getPartition() + " is unknown"
                : "partition %d ends at offset %d here, and at %d on the source"
                        .formatted(partition.getPartition(), partition.getEndOffset(), partition.getSourceEndOffset());
    }

    private CompletableFuture<List<MirrorDescription>> describe(Caller caller, DescribeMirrorsRequest.Builder request) {
        return CompletableFuture.completedFuture(request.build())
                .thenCompose(built -> mirrors.describe(caller, built))
                .thenApply(DescribeMirrorsResponse::getLinksList)
                .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private static ClusterProblem incomplete(Throwable failure) {
        String message = "the links could not be described: "
                + BrokerException.errorOf(failure).getMessage();
        return LinkHealth.finding(HealthReason.MIRROR_STATUS_INCOMPLETE, "", message, "`varve mirror status`")
                .build();
    }

    private static ClusterProblem notice(HealthReason reason, String topic, String message, String nextStep) {
        return LinkHealth.finding(reason, "topic=" + topic, message, nextStep).build();
    }

    private static ExplainResponse only(ClusterProblem notice) {
        return ExplainResponse.newBuilder().addNotices(notice).build();
    }
}
