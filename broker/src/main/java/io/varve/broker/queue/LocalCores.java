// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.admin.OpenCores;
import io.varve.coordinator.core.Reply;
import io.varve.loop.Loop;
import io.varve.proto.v1.Error;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueStatus;
import io.varve.queue.leader.LeaderCores;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Runs administrative calls for the node's cores on the queue loop. <i>Thread-safe.</i> */
record LocalCores(Loop loop, LeaderCores cores) implements OpenCores {
    @Override
    public CompletableFuture<Map<QueuePartition, QueueStatus>> statuses(Predicate<QueuePartition> selected) {
        return CompletableFuture.supplyAsync(() -> cores.statuses(selected), loop::post);
    }

    @Override
    public CompletableFuture<Void> closeUnused(Predicate<QueuePartition> selected) {
        return CompletableFuture.runAsync(
                () -> {
                    Error refusal = cores.closeUnused(selected);
                    if (refusal != null) {
                        throw new BrokerException(refusal);
                    }
                },
                loop::post);
    }

    @Override
    public CompletableFuture<List<Long>> redrive(QueuePartition partition, List<Long> offsets) {
        CompletableFuture<List<Long>> gone = new CompletableFuture<>();
        loop.post(() -> cores.redrive(
                partition,
                offsets,
                Reply.of(gone::complete, error -> gone.completeExceptionally(new BrokerException(error)))));
        return gone;
    }
}
