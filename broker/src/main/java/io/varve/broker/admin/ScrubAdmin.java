// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PlanScrubRequest;
import io.varve.proto.v1.PlanScrubResponse;
import io.varve.proto.v1.ScrubStepRequest;
import io.varve.proto.v1.ScrubStepResponse;
import io.varve.proto.v1.ScrubTopic;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Plans a scrub, and forwards each of its steps to the replica's node. It keeps no state. <i>Thread-safe.</i> */
public record ScrubAdmin(Supplier<MetadataImage> image, PeerCalls peers) {

    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(30);

    public PlanScrubResponse plan(Caller caller, PlanScrubRequest request) {
        caller.authorize(request);
        MetadataImage now = image.get();
        int node = request.getNodeId();
        if (node != 0) {
            AdminErrors.requireNode(now, node, "");
        }
        List<TopicImage> topics = request.getTopic().isEmpty()
                ? now.topics().all().stream()
                        .sorted(Comparator.comparing(TopicImage::name))
                        .toList()
                : List.of(requireTopic(now, request.getTopic()));
        var plan = PlanScrubResponse.newBuilder();
        for (TopicImage topic : topics) {
            Map<Integer, ScrubTopic.Builder> byNode = new TreeMap<>();
            for (PartitionImage partition : topic.partitions()) {
                partition.replicas().stream()
                        .filter(host -> node == 0 || host == node)
                        .forEach(host -> byNode.computeIfAbsent(host, any -> ScrubTopic.newBuilder())
                                .addPartitions(partition.partition()));
            }
            byNode.forEach(
                    (host, one) -> plan.addTopics(one.setTopic(topic.name()).setNodeId(host)));
        }
        return plan.build();
    }

    /** A failure that concerns only this replica or its node is part of the response, so that the client does not retry it. */
    public CompletableFuture<ScrubStepResponse> step(Caller caller, ScrubStepRequest request) {
        caller.authorize(request);
        MetadataImage now = image.get();
        if (request.getOffset() < 0) {
            throw AdminErrors.invalid("the offset is " + request.getOffset() + ", but must be at least 0");
        }
        return CompletableFuture.completedFuture(request)
                .thenCompose(step -> forward(now, step))
                .thenApply(done -> ScrubStepResponse.newBuilder()
                        .setNextOffset(done.getNextOffset())
                        .setBytes(done.getBytes())
                        .setFinished(done.getFinished())
                        .setHolesFound(done.getDamaged())
                        .setHolesOpen(done.getHoles())
                        .setLogStartOffset(done.getLogStartOffset())
                        .setLogEndOffset(done.getLogEndOffset()))
                .exceptionally(failure -> ScrubStepResponse.newBuilder().setError(error(request.getNodeId(), failure)))
                .thenApply(ScrubStepResponse.Builder::build);
    }

    private CompletableFuture<ScrubReplicaResponse> forward(MetadataImage now, ScrubStepRequest step) {
        TopicImage topic = requireTopic(now, step.getTopic());
        if (topic.partition(step.getPartition())
                .filter(partition -> partition.replicas().contains(step.getNodeId()))
                .isEmpty()) {
            throw AdminErrors.invalid("node %d has no replica of %s:%d"
                    .formatted(step.getNodeId(), step.getTopic(), step.getPartition()));
        }
        var request = ScrubReplicaRequest.newBuilder()
                .setTopicId(Uuids.toBytes(topic.id()))
                .setPartition(step.getPartition())
                .setOffset(step.getOffset());
        return peers.call(step.getNodeId(), request.build(), ScrubReplicaResponse.class, STEP_TIMEOUT);
    }

    private static Error error(int node, Throwable failure) {
        return BrokerException.unwrap(failure) instanceof PeerCalls.Unreachable silent
                ? new BrokerException(
                                ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                                "node " + node + " did not respond: " + silent.getMessage(),
                                "find the cause with varve why " + node)
                        .error()
                : BrokerException.errorOf(failure);
    }

    private static TopicImage requireTopic(MetadataImage image, String name) {
        return image.topic(name)
                .orElseThrow(() -> new BrokerException(AdminErrors.unknownTopic(name).toBuilder()
                        .setHint("list the topics with varve topic list")
                        .setRetriable(false)
                        .build()));
    }
}
