// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.varve.broker.coordinator.Sampler;
import io.varve.broker.error.Futures;
import io.varve.broker.queue.admin.QueueAdmin;
import io.varve.broker.security.Caller;
import io.varve.proto.internal.v1.QueueTopics;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.DescribeQueuesResponse;
import io.varve.proto.v1.QueueDescription;
import io.varve.queue.QueueCoordinator;
import io.varve.queue.state.QueueStates;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Describes the first {@link #QUEUES_MAX} queues by name that this node coordinates. A leader could not report a queue without workers, because it
 * has no core for it. <i>Thread-safe.</i>
 */
public final class QueueSampler extends Sampler<QueueDescription> {
    /** More queues than a dashboard shows, and few enough for a monitoring system. */
    public static final int QUEUES_MAX = 1_000;

    private final QueueCoordinator coordinator;
    private final QueueAdmin admin;

    public QueueSampler(QueueCoordinator coordinator, QueueAdmin admin) {
        this.coordinator = coordinator;
        this.admin = admin;
    }

    @Override
    protected CompletableFuture<List<QueueDescription>> take() {
        return Futures.all(IntStream.range(0, QueueStates.TOPIC.shards())
                        .mapToObj(shard -> coordinator.list(shard).exceptionally(notLedHere -> List.of()))
                        .toList())
                .thenCompose(shards -> describe(shards.stream()
                        .flatMap(List::stream)
                        .map(QueueTopics::getQueue)
                        .sorted()
                        .limit(QUEUES_MAX)
                        .toList()));
    }

    private CompletableFuture<List<QueueDescription>> describe(List<String> names) {
        return names.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : admin.describeQueues(
                                Caller.cluster(),
                                DescribeQueuesRequest.newBuilder()
                                        .addAllQueues(names)
                                        .build())
                        .thenApply(DescribeQueuesResponse::getQueuesList);
    }
}
