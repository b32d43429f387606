// SPDX-License-Identifier: Apache-2.0
package io.varve.node.repair;

import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import io.varve.storage.LogId;
import java.util.concurrent.CompletableFuture;

/** Has another replica scrub its whole log, before a copy on this node is given up (H10, H11). <i>Thread-safe.</i> */
record WholeCopy(RepairNode node, int peer, LogId id) {
    /** Completes with whether every batch was intact. It never fails. */
    CompletableFuture<Boolean> verify() {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        verifyFrom(0, result);
        return result;
    }

    private void verifyFrom(long offset, CompletableFuture<Boolean> result) {
        var request = ScrubReplicaRequest.newBuilder()
                .setTopicId(Uuids.toBytes(id.topicId()))
                .setPartition(id.partition())
                .setOffset(offset)
                .build();
        var unused = node.peers()
                .call(peer, request, ScrubReplicaResponse.class, RepairRound.TIMEOUT)
                .whenComplete((step, failure) -> {
                    boolean isIntact = failure == null && step.getDamaged() == 0 && step.getHoles() == 0;
                    if (isIntact && !step.getFinished()) {
                        verifyFrom(step.getNextOffset(), result);
                    } else {
                        result.complete(isIntact);
                    }
                });
    }
}
