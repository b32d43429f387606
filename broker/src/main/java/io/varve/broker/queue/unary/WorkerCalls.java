// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.unary;

import com.google.protobuf.Message;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Sends the requests of unary calls to the leaders, of which this node may be one. <i>Thread-safe</i>; no method blocks. */
record WorkerCalls(LeaderRequests local, LeaderRouter router, Executor calls) {
    /** A leader answers an acknowledgement within 5 seconds (Q5). */
    private static final Duration TIMEOUT = Duration.ofSeconds(7);

    /** Returns the partitions of a topic by their leaders. Those without a leader are left out. */
    Map<Route, List<PartitionImage>> byLeader(TopicImage topic) {
        Map<Route, List<PartitionImage>> led =
                router.byLeader(topic.partitions(), one -> router.toPartition(topic.id(), one.partition()));
        led.keySet().removeIf(route -> route.node() == 0);
        return led;
    }

    CompletableFuture<ForwardReceiveResponse> receive(Route route, ForwardReceiveRequest request) {
        return route.isLocal()
                ? local.receive(request)
                : forward(route, request, ForwardReceiveResponse.class, TIMEOUT.plusMillis(request.getMaxWaitMs()));
    }

    /** Runs an action once, on any thread, if a partition of the topic gets another leader before the call completes. */
    void watch(String topic, CompletableFuture<?> call, Runnable onChange) {
        TopicImage before = router.image().topic(topic).orElse(null);
        router.during(call, now -> haveSameLeaders(before, now.topic(topic).orElse(null)), onChange);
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
    void end(Route route, long id) {
        var request = EndReceiveRequest.newBuilder().setId(id).build();
        if (route.isLocal()) {
            local.end(request);
        } else {
            var unused = forward(route, request, EndReceiveResponse.class, TIMEOUT);
        }
    }

    /** Returns one result for each range, in order. The future never fails. */
    CompletableFuture<List<AcknowledgementResult>> acknowledge(String queue, List<AckRange> ranges) {
        return router.scatter(
                ranges,
                range -> router.toPartition(Uuids.fromBytes(range.getTopicId()), range.getPartition()),
                (route, part) -> acknowledge(route, queue, part),
                (range, error) -> failed(error));
    }

    static AcknowledgementResult failed(Error error) {
        return AcknowledgementResult.newBuilder().setError(error).build();
    }

    private CompletableFuture<List<AcknowledgementResult>> acknowledge(
            Route route, String queue, List<AckRange> ranges) {
        var request = ForwardAcknowledgeRequest.newBuilder()
                .setQueue(queue)
                .addAllRanges(ranges)
                .build();
        CompletableFuture<ForwardAcknowledgeResponse> response = route.isLocal()
                ? local.acknowledge(request)
                : forward(route, request, ForwardAcknowledgeResponse.class, TIMEOUT);
        return response.thenApply(answer -> {
            List<AcknowledgementResult> results =
                    new ArrayList<>(Collections.nCopies(ranges.size(), AcknowledgementResult.getDefaultInstance()));
            answer.getRefusedList().forEach(refused -> results.set(refused.getIndex(), failed(refused.getError())));
            return results;
        });
    }

    /** A peer call that starts on the thread of a client's call is cancelled with it, and would lose the locks in its response. */
    private <R extends Message> CompletableFuture<R> forward(
            Route route, Message request, Class<R> type, Duration timeout) {
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(same -> route.forward(same, type, timeout, Effect.CHANGE), calls);
    }
}
