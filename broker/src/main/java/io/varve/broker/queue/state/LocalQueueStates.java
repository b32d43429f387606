// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.state;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.coordinator.CoordinatorLog;
import io.varve.coordinator.core.Done;
import io.varve.loop.Loop;
import io.varve.loop.LoopClock;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.internal.v1.AdministerQueueStateRequest;
import io.varve.proto.internal.v1.AdministerQueueStateResponse;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.internal.v1.OpenQueueStateResponse;
import io.varve.proto.internal.v1.QueueStarts;
import io.varve.proto.internal.v1.QueueStateWrite;
import io.varve.proto.internal.v1.QueueStateWriteResult;
import io.varve.proto.internal.v1.ReadQueuePagesRequest;
import io.varve.proto.internal.v1.ReadQueuePagesResponse;
import io.varve.proto.internal.v1.WriteQueueStatesRequest;
import io.varve.proto.internal.v1.WriteQueueStatesResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.QueueCoordinator;
import io.varve.queue.state.QueueProgress;
import io.varve.queue.state.StoredPartition;
import io.varve.replication.Partition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code QueueStateService} from this node's coordinator, for this node and for others. It checks no ACLs and forwards nothing. No method
 * blocks. Futures fail with a {@link BrokerException}, and have no timeout. <i>Thread-safe.</i>
 */
public final class LocalQueueStates {
    private final QueueCoordinator coordinator;
    private final InternalTopic topic;
    private final Executor calls;
    private final LoopClock clock;

    /**
     * @param logs wraps a partition of the coordinator's topic that this node leads
     * @param calls parses pages, which must stay off the queue loop
     */
    public LocalQueueStates(
            QueueCoordinator coordinator,
            int self,
            Supplier<MetadataImage> image,
            Function<Partition, CoordinatorLog> logs,
            Executor calls,
            LoopClock clock) {
        this.clock = clock;
        this.coordinator = coordinator;
        this.topic = new InternalTopic(coordinator.runtime(), self, image, logs);
        this.calls = calls;
    }

    /** Returns the topic, which the node tells about the leadership of its partitions. */
    public InternalTopic topic() {
        return topic;
    }

    Loop loopOf(String queue) {
        return coordinator.loopOf(queue);
    }

    Executor calls() {
        return calls;
    }

    public CompletableFuture<OpenQueueStateResponse> open(OpenQueueStateRequest request) {
        topic.imageChanged(); // The topic may be newer than the coordinator's last report.
        return Futures.withBrokerErrors(coordinator.open(request));
    }

    public CompletableFuture<ReadQueuePagesResponse> readPages(ReadQueuePagesRequest request) {
        return Futures.withBrokerErrors(coordinator.readPages(request))
                .thenApply(pages ->
                        ReadQueuePagesResponse.newBuilder().setPages(pages).build());
    }

    /** The future has one result for each write, and never fails. */
    public CompletableFuture<WriteQueueStatesResponse> write(WriteQueueStatesRequest request) {
        return Futures.all(request.getWritesList().stream()
                        .map(write -> write(write).handle((done, failure) -> result(failure)))
                        .toList())
                .thenApply(results -> WriteQueueStatesResponse.newBuilder()
                        .addAllResults(results)
                        .build());
    }

    CompletableFuture<Done> write(QueueStateWrite write) {
        return coordinator.write(write);
    }

    private static QueueStateWriteResult result(@Nullable Throwable failure) {
        return failure == null
                ? QueueStateWriteResult.getDefaultInstance()
                : QueueStateWriteResult.newBuilder()
                        .setError(BrokerException.errorOf(failure))
                        .build();
    }

    public CompletableFuture<AdministerQueueStateResponse> administer(AdministerQueueStateRequest request) {
        topic.imageChanged();
        var response = AdministerQueueStateResponse.newBuilder();
        CompletableFuture<?> done = switch (request.getOperationCase()) {
            case LIST_SHARD -> coordinator.list(request.getListShard()).thenAccept(response::addAllQueues);
            case DESCRIBE ->
                coordinator
                        .describe(request.getDescribe())
                        .thenAcceptAsync(stored -> summarize(request, stored, response), calls);
            case POSITIONS_OF_SHARD ->
                coordinator.positions(request.getPositionsOfShard(), calls).thenAccept(response::addAllPositions);
            case START -> coordinator.start(request.getStart());
            case LOAD -> CompletableFuture.completedFuture(request.getLoad()).thenComposeAsync(this::load, calls);
            case DELETE -> coordinator.delete(request.getDelete());
            case OPERATION_NOT_SET ->
                CompletableFuture.failedFuture(new BrokerException(
                        ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                        "node " + topic.self() + " does not know this operation on a queue's state",
                        "upgrade that node"));
        };
        return Futures.withBrokerErrors(done).thenApply(any -> response.build());
    }

    private CompletableFuture<List<Done>> load(QueueStarts starts) {
        return Futures.all(starts.getPartitionsList().stream()
                .map(start -> coordinator.replace(starts.getQueue(), start))
                .toList());
    }

    private void summarize(
            AdministerQueueStateRequest request,
            List<StoredPartition> stored,
            AdministerQueueStateResponse.Builder response) {
        long nowMillis = clock.currentTimeMillis();
        long bytesLeft = request.getProgressBytes();
        for (StoredPartition partition : stored) {
            var progress = request.hasProgressBytes() ? QueueProgress.of(partition, bytesLeft) : QueueProgress.NONE;
            bytesLeft -= progress.bytes().size();
            response.addPartitions(partition.summary(nowMillis).toBuilder().setProgress(progress.bytes()));
        }
    }
}
