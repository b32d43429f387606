// SPDX-License-Identifier: Apache-2.0
package io.varve.node.repair;

import io.varve.broker.peer.PeerCalls;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.replication.Partition;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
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
    interface FileWork<T> {
        T run() throws LogException;
    }

    <T> CompletableFuture<T> onDisk(FileWork<T> work) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return work.run();
                    } catch (LogException e) {
                        throw new CompletionException(e);
                    }
                },
                disk);
    }

    Optional<PartitionImage> state(LogId id) {
        return image.get().partition(id.topicId(), id.partition());
    }
}
