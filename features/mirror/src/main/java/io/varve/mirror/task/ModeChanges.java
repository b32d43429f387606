// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Findings;
import io.varve.mirror.link.LinkDescriptions;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.PartitionLeaderState;
import io.varve.proto.v1.DemoteTopicsRequest;
import io.varve.proto.v1.DemoteTopicsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Promotes and demotes topics, and waits for their leaders (X20 to X22). Futures fail with a {@link BrokerException}. <i>Thread-safe.</i> */
record ModeChanges(TaskCalls calls) {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration LEADERS_TIMEOUT = Duration.ofSeconds(10);

    /** What is kept of the caller's time, so that the caller learns the blocker instead of running into its deadline. */
    private static final Duration MARGIN = Duration.ofSeconds(3);

    private static Duration within(Caller caller, Duration limit) {
        return Duration.ofMillis(Math.max(
                0, Math.min(limit.toMillis(), caller.timeLeft().minus(MARGIN).toMillis())));
    }

    CompletableFuture<PromoteMirrorResponse> promote(Caller caller, MirrorLink link, PromoteMirrorRequest request) {
        var promoted = request.getForce()
                ? new LinkStatus(calls, true)
                        .describe(link, true)
                        .thenCompose(before -> calls.promote(request, within(caller, TIMEOUT), !before.hasTask())
                                .thenApply(response -> withLag(response, before.link())))
                : calls.promote(request, within(caller, TIMEOUT), false);
        return request.getPreview() ? promoted : promoted.thenCompose(response -> awaitWritable(caller, response));
    }

    /** X22: says how much the source had, as far as the leaders knew. */
    static PromoteMirrorResponse withLag(PromoteMirrorResponse response, MirrorDescription before) {
        Map<String, MirrorTopicDescription> known = before.getTopicsList().stream()
                .collect(Collectors.toMap(MirrorTopicDescription::getName, Function.identity()));
        PromoteMirrorResponse.Builder all = response.toBuilder();
        for (MirrorTopicDescription.Builder topic : all.getTopicsBuilderList()) {
            MirrorTopicDescription last = known.getOrDefault(topic.getName(), topic.build());
            if (!last.getPauseReason().isEmpty() || !before.getPauseReason().isEmpty()) {
                continue; // The leaders' figures are from before the pause.
            }
            topic.setLag(last.getLag()).setCopied(last.getCopied()).setSkippedOffsets(last.getSkippedOffsets());
            for (int i = 0; i < Math.min(topic.getPartitionsCount(), last.getPartitionsCount()); i++) {
                topic.getPartitionsBuilder(i)
                        .setSourceEndOffset(last.getPartitions(i).getSourceEndOffset());
            }
        }
        return all.build();
    }

    private CompletableFuture<PromoteMirrorResponse> awaitWritable(Caller caller, PromoteMirrorResponse response) {
        // A topic that was promoted earlier may have been demoted since.
        MetadataImage image = calls.node.image();
        List<String> topics = response.getTopicsList().stream()
                .map(MirrorTopicDescription::getName)
                .filter(name -> image.topic(name)
                        .filter(topic -> topic.mode().kind() != TopicMode.Kind.READ_ONLY)
                        .isPresent())
                .toList();
        return awaitWritable(caller, topics).thenApply(waiting -> {
            var warning = Findings.of(
                    LinkStatus.NODE_UNAVAILABLE, "", "the topics are promoted, but " + waiting, LinkStatus.FIND_CAUSE);
            return waiting.isEmpty()
                    ? response
                    : response.toBuilder().addWarnings(warning).build();
        });
    }

    private CompletableFuture<String> awaitWritable(Caller caller, Collection<String> topics) {
        return new LeaderStates(calls.node)
                .await(
                        topics,
                        leader -> leader.getIsWritable() ? "" : "does not accept writes yet",
                        within(caller, LEADERS_TIMEOUT));
    }

    CompletableFuture<DemoteTopicsResponse> demote(
            Caller caller,
            MetadataImage image,
            DemoteTopicsRequest request,
            Function<MirrorCommand, CompletableFuture<Void>> submit) {
        SortedMap<String, UUID> topics = select(image, request.getTopicsList());
        var response =
                DemoteTopicsResponse.newBuilder().addAllTopics(topics.keySet()).build();
        if (request.getPreview()) {
            return CompletableFuture.completedFuture(response);
        }
        boolean isUndo = request.getUndo();
        var command = new MirrorCommand.SetReadOnly(
                List.copyOf(topics.values()), !isUndo, calls.node.clock().currentTimeMillis());
        return submit.apply(command)
                .thenCompose(done -> isUndo
                        ? awaitWritable(caller, topics.keySet())
                        : new LeaderStates(calls.node)
                                .await(topics.keySet(), ModeChanges::unsettled, within(caller, TIMEOUT)))
                .thenApply(waiting -> {
                    if (!waiting.isEmpty()) {
                        throw new BrokerException(ErrorReasons.error(
                                ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT,
                                "the topics are " + (isUndo ? "writable" : "read-only") + ", but " + waiting,
                                "repeat the command to wait longer"
                                        + (isUndo ? "" : "; varve transaction list shows open transactions"),
                                Outcome.OUTCOME_INDETERMINATE,
                                Map.of()));
                    }
                    return response;
                });
    }

    /** X21: says why a demoted log may still change. */
    static String unsettled(PartitionLeaderState leader) {
        if (leader.getIsWritable()) {
            return "still accepts writes";
        }
        if (leader.getOpenTransactions() > 0) {
            return "still has an open transaction";
        }
        return leader.getIsCommitted() ? "" : "has records that are not committed yet";
    }

    /** A mirror or an internal topic is selected only by its full name, so that the controller explains why it cannot be demoted. */
    static SortedMap<String, UUID> select(MetadataImage image, List<String> patterns) {
        if (patterns.isEmpty()) {
            throw new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, "the request names no topic to demote");
        }
        LinkSpec wildcards = LinkSpec.of(patterns.toArray(String[]::new));
        SortedMap<String, UUID> topics = new TreeMap<>();
        image.topics().all().stream()
                .filter(topic -> patterns.contains(topic.name())
                        || (!topic.mode().isMirror() && wildcards.selectsTopic(topic.name())))
                .forEach(topic -> topics.put(topic.name(), topic.id()));
        topics.keySet()
                .retainAll(LinkDescriptions.select(
                        topics.keySet(),
                        patterns,
                        "no writable or read-only topic",
                        "list the topics with varve topic list"));
        return topics;
    }
}
