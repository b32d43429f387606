// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.unary;

import com.google.protobuf.Message;
import io.varve.broker.peer.ImageWatch;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.peer.Scatter;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.EndReceiveRequest;
import io.varve.proto.internal.v1.EndReceiveResponse;
import io.varve.proto.internal.v1.ForwardAcknowledgeRequest;
import io.varve.proto.internal.v1.ForwardAcknowledgeResponse;
import io.varve.proto.internal.v1.ForwardReceiveRequest;
import io.varve.proto.internal.v1.ForwardReceiveResponse;
import io.varve.proto.v1.AckRange;
import io.varve.proto.v1.AcknowledgementResult;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends the requests of unary calls to the leaders, of which this node may be one. <i>Thread-safe</i>; no method blocks. */
final class Leaders {
    /** A leader answers an acknowledgement within 5 seconds (Q5). */
    private static final Duration TIMEOUT = Duration.ofSeconds(7);

    private final LeaderRequests local;
    private final PeerCalls peers;
    private final Supplier<MetadataImage> image;
    private final ImageWatch watch;
    private final Executor calls;

    Leaders(LeaderRequests local, PeerCalls peers, Supplier<MetadataImage> image, ImageWatch watch, Executor calls) {
        this.local = local;
        this.peers = peers;
        this.image = image;
        this.watch = watch;
        this.calls = calls;
    }

    CompletableFuture<ForwardReceiveResponse> receive(int node, ForwardReceiveRequest request) {
        return node == peers.self()
                ? local.receive(request)
                : forward(node, request, ForwardReceiveResponse.class, TIMEOUT.plusMillis(request.getMaxWaitMs()));
    }

    /** Runs an action once, on any thread, if a partition of the topic gets another leader before the call completes. */
    void watch(String topic, CompletableFuture<?> call, Runnable onChange) {
        TopicImage before = image.get().topic(topic).orElse(null);
        watch.during(call, now -> haveSameLeaders(before, now.topic(topic).orElse(null)), onChange);
    }

    @SuppressWarnings("ReferenceEquality") // Images share the topics that have not changed.
    private static boolean haveSameLeaders(@Nullable TopicImage before, @Nullable TopicImage now) {
        return before == now
                || (before != null && now != null && leaders(before).equals(leaders(now)));
    }

    private static List<Integer> leaders(TopicImage topic) {
        return topic.partitions().stream().map(PartitionImage::leader).toList();
    }

    /** If this fails or overtakes its request, that request ends with its wait. */
    void end(int node, long id) {
        var request = EndReceiveRequest.newBuilder().setId(id).build();
        if (node == peers.self()) {
            local.end(request);
        } else {
            var unused = forward(node, request, EndReceiveResponse.class, TIMEOUT);
        }
    }

    /** Returns one result for each range, in order. The future never fails. */
    CompletableFuture<List<AcknowledgementResult>> acknowledge(String queue, List<AckRange> ranges) {
        MetadataImage now = image.get();
        return Scatter.gather(
                ranges,
                range -> now.partition(Uuids.fromBytes(range.getTopicId()), range.getPartition())
                        .filter(partition -> partition.hasLeader() && partition.leader() != peers.self())
                        .map(PartitionImage::leader)
                        .orElse(Scatter.LOCAL),
                (node, part) -> acknowledge(node, queue, part),
                (range, error) -> failed(error));
    }

    static AcknowledgementResult failed(Error error) {
        return AcknowledgementResult.newBuilder().setError(error).build();
    }

    private CompletableFuture<List<AcknowledgementResult>> acknowledge(int node, String queue, List<AckRange> ranges) {
        var request = ForwardAcknowledgeRequest.newBuilder()
                .setQueue(queue)
                .addAllRanges(ranges)
                .build();
        CompletableFuture<ForwardAcknowledgeResponse> response = node == Scatter.LOCAL
                ? local.acknowledge(request)
                : watch.whileLeading(
                        node,
                        now -> leadsAny(now, node, ranges),
                        forward(node, request, ForwardAcknowledgeResponse.class, TIMEOUT));
        return response.thenApply(answer -> {
            List<AcknowledgementResult> results =
                    new ArrayList<>(Collections.nCopies(ranges.size(), AcknowledgementResult.getDefaultInstance()));
            answer.getRefusedList().forEach(refused -> results.set(refused.getIndex(), failed(refused.getError())));
            return results;
        });
    }

    private static boolean leadsAny(MetadataImage now, int node, List<AckRange> ranges) {
        return ranges.stream()
                .anyMatch(one -> ImageWatch.leads(now, node, Uuids.fromBytes(one.getTopicId()), one.getPartition()));
    }

    /** A peer call that starts on the thread of a client's call is cancelled with it, and would lose the locks in its response. */
    private <R extends Message> CompletableFuture<R> forward(
            int node, Message request, Class<R> type, Duration timeout) {
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(
                        same -> peers.forward(node, same, type, timeout, Outcome.OUTCOME_INDETERMINATE), calls);
    }
}
