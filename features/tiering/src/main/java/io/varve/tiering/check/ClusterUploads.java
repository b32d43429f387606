// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.check;

import io.varve.broker.peer.LeaderRouter;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.UploadNowRequest;
import io.varve.proto.internal.v1.UploadNowResponse;
import io.varve.proto.internal.v1.UploadResult;
import io.varve.proto.internal.v1.UploadTarget;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Asks the leaders of tiered partitions to upload at once, with one call to each node (O28). <i>Thread-safe.</i>
 *
 * @param local answers for this node
 */
public record ClusterUploads(
        LeaderRouter router, Function<UploadNowRequest, CompletableFuture<UploadNowResponse>> local) {
    private static final Duration RESPONSE_TIME = Duration.ofSeconds(2);

    /** Returns one result for each target, in order, soon after {@code wait} at the latest. It never fails. */
    public CompletableFuture<List<UploadResult>> upload(List<UploadTarget> targets, Duration wait) {
        return router.scatter(
                targets,
                target -> router.toPartition(Uuids.fromBytes(target.getTopicId()), target.getPartition()),
                (route, some) -> route.call(
                                UploadNowRequest.newBuilder()
                                        .addAllTargets(some)
                                        .setWaitMs(wait.toMillis())
                                        .build(),
                                UploadNowResponse.class,
                                wait.plus(RESPONSE_TIME),
                                LeaderRouter.Effect.QUERY,
                                local)
                        .thenApply(UploadNowResponse::getResultsList),
                (target, error) -> UploadResult.newBuilder()
                        .setEndOffset(-1)
                        .setProblem("its leader did not answer: " + error.getMessage())
                        .build());
    }
}
