// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import io.varve.broker.Broker;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.group.GroupSettings;
import io.varve.loop.LoopClock;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.internal.v1.MirrorPartitionProgress;
import io.varve.proto.internal.v1.ReadMirrorProgressRequest;
import io.varve.proto.internal.v1.ReadMirrorProgressResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * What the tasks and the operations of all links use of their node. <i>Thread-safe.</i>
 *
 * @param localProgress returns a link's progress in the partitions that this node leads
 */
public record TaskContext(
        Broker broker,
        Controller controller,
        Function<String, CompletableFuture<ReadMirrorProgressResponse>> localProgress) {

    MetadataImage image() {
        return broker.image().get();
    }

    LoopClock clock() {
        return broker.data().clock();
    }

    LeaderRouter router() {
        return broker.data().router();
    }

    Executor calls() {
        return broker.data().resources().calls();
    }

    /** Returns the route to the node that runs a link's task (X15). */
    Route toTask(String link) {
        return router().toCoordinator(GroupSettings.TOPIC, link);
    }

    /** Returns the ids of the nodes that lead a link's partitions, in order. */
    List<Integer> leaders(String link) {
        return image().mirrorTopics(link).stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(PartitionImage::hasLeader)
                .map(PartitionImage::leader)
                .distinct()
                .sorted()
                .toList();
    }

    /** Asks the leaders how far they have copied, and returns the answers that arrive in time, by node id. The future never fails. */
    CompletableFuture<Map<Integer, ReadMirrorProgressResponse>> progress(String link, Duration timeout) {
        var request = ReadMirrorProgressRequest.newBuilder().setLink(link).build();
        Map<Integer, ReadMirrorProgressResponse> answers = new ConcurrentSkipListMap<>();
        List<CompletableFuture<Void>> asked = new ArrayList<>();
        for (int node : leaders(link)) {
            var answer = node == router().peers().self()
                    ? localProgress.apply(link).orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                    : router().peers().call(node, request, ReadMirrorProgressResponse.class, timeout);
            asked.add(answer.thenAccept(report -> answers.put(node, report)).exceptionally(failure -> null));
        }
        return Futures.all(asked).thenApply(done -> answers);
    }

    /** Returns each partition's report from its newest leader. */
    static Map<NamedPartition, MirrorPartitionProgress> byPartition(Map<Integer, ReadMirrorProgressResponse> nodes) {
        return nodes.values().stream()
                .flatMap(node -> node.getPartitionsList().stream())
                .collect(Collectors.toMap(
                        one -> new NamedPartition(one.getTopic(), one.getPartition()),
                        Function.identity(),
                        (one, other) -> one.getLeaderEpoch() >= other.getLeaderEpoch() ? one : other));
    }
}
