// SPDX-License-Identifier: Apache-2.0
package io.varve.node.repair;

import io.varve.broker.peer.PeerCalls;
import io.varve.metadata.controller.CopyProof;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import io.varve.replication.Partition;
import io.varve.storage.DataDirectory;
import io.varve.storage.FileWork;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What a repair needs of its node. <i>Thread-safe.</i>
 *
 * @param disk runs what blocks on files
 */
public record RepairNode(
        DataDirectory directory,
        Supplier<MetadataImage> image,
        Function<LogId, Optional<Partition>> replicas,
        PeerCalls peers,
        Executor disk) {
    <T> CompletableFuture<T> onDisk(FileWork<T> work) {
        return FileWork.on(disk, work);
    }

    Optional<PartitionImage> state(LogId id) {
        return image.get().partition(id.topicId(), id.partition());
    }

    /** Has a peer {@linkplain CopyProof prove} that its log is whole, before a copy on this node is given up. The future never fails. */
    CompletableFuture<Boolean> isWholeOn(int peer, PartitionLog log) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        var id = new ReplicaId(log.id().topicId(), log.id().partition());
        CopyProof.begin(image.get(), id, peer, log.highWatermarkCheckpoint())
                .ifPresentOrElse(proof -> prove(peer, proof, result), () -> result.complete(false));
        return result;
    }

    private void prove(int peer, CopyProof proof, CompletableFuture<Boolean> result) {
        var unused = peers.call(peer, proof.request(), ScrubReplicaResponse.class, RepairRound.TIMEOUT)
                .whenComplete((step, _) -> {
                    switch (proof.onResponse(step, image.get())) {
                        case INTACT_SO_FAR -> prove(peer, proof, result);
                        case WHOLE -> result.complete(true);
                        case UNPROVEN -> result.complete(false);
                    }
                });
    }
}
