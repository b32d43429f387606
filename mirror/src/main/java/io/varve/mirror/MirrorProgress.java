// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror;

import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.metadata.image.PartitionImage;
import io.varve.mirror.task.TaskContext;
import io.varve.proto.internal.v1.ReadMirrorProgressRequest;
import io.varve.proto.internal.v1.ReadMirrorProgressResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Asks the leaders of a link's partitions how far they have copied. <i>Thread-safe</i>; no method blocks. */
final class MirrorProgress implements TaskContext.Progress {
    private final LeaderRouter router;
    private final Function<String, CompletableFuture<ReadMirrorProgressResponse>> local;

    MirrorProgress(LeaderRouter router, Function<String, CompletableFuture<ReadMirrorProgressResponse>> local) {
        this.router = router;
        this.local = local;
    }

    @Override
    public CompletableFuture<Map<Integer, ReadMirrorProgressResponse>> gather(String link, Duration timeout) {
        List<Integer> leaders = router.image().mirrorTopics(link).stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(PartitionImage::hasLeader)
                .map(PartitionImage::leader)
                .distinct()
                .toList();
        return Futures.all(leaders.stream()
                        .map(node -> ask(node, link, timeout).handle((answer, failure) -> Optional.ofNullable(answer)))
                        .toList())
                .thenApply(answers -> {
                    Map<Integer, ReadMirrorProgressResponse> byNode = new TreeMap<>();
                    for (int i = 0; i < leaders.size(); i++) {
                        int node = leaders.get(i);
                        answers.get(i).ifPresent(answer -> byNode.put(node, answer));
                    }
                    return byNode;
                });
    }

    private CompletableFuture<ReadMirrorProgressResponse> ask(int node, String link, Duration timeout) {
        if (node == router.peers().self()) {
            return local.apply(link).orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
        }
        var request = ReadMirrorProgressRequest.newBuilder().setLink(link).build();
        return router.peers().call(node, request, ReadMirrorProgressResponse.class, timeout);
    }
}
