// SPDX-License-Identifier: Apache-2.0
package io.varve.queue;

import io.varve.coordinator.Coordinator;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Step;
import io.varve.loop.Loop;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.internal.v1.OpenQueueStateResponse;
import io.varve.proto.internal.v1.PagePiece;
import io.varve.proto.internal.v1.QueuePositions;
import io.varve.proto.internal.v1.QueueStart;
import io.varve.proto.internal.v1.QueueStarts;
import io.varve.proto.internal.v1.QueueStateWrite;
import io.varve.proto.internal.v1.QueueTopics;
import io.varve.proto.internal.v1.ReadQueuePagesRequest;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.state.QueueProgress;
import io.varve.queue.state.QueueStates;
import io.varve.queue.state.StoredPartition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Stores the delivery state of the queues whose shards this node leads. Its loop is the node's one queue loop, which the cores of the partitions
 * that the node leads share. It checks no ACLs. No method blocks, except {@link #close}. Futures complete on the loop, and fail with a {@link
 * CoordinatorException}. <i>Thread-safe.</i>
 */
public final class QueueCoordinator implements AutoCloseable {
    private final List<Runnable> endOfTurn = new CopyOnWriteArrayList<>();
    private final Coordinator<QueueStates> runtime;
    private final StateMemory pool;

    /**
     * @param pool is charged the heap of the stored state
     * @param onFailure receives unexpected exceptions, with a description of the failed activity
     */
    public QueueCoordinator(
            QueueStates.Limits limits, StateMemory pool, Loop.Factory loops, BiConsumer<String, Throwable> onFailure) {
        CoordinatorMemory memory = new CoordinatorMemory(pool, StateShare.QUEUES);
        this.pool = pool;
        this.runtime = new Coordinator<>(
                QueueStates.TOPIC,
                (shard, timers) -> new QueueStates(limits, memory, timers),
                memory,
                loops,
                () -> endOfTurn.forEach(Runnable::run),
                isolation -> {},
                onFailure);
    }

    /** Returns the runtime, which the node tells about leadership, topics and isolation. */
    public Coordinator<?> runtime() {
        return runtime;
    }

    /** Returns the pool, to which the cores on this loop are charged too. */
    public StateMemory pool() {
        return pool;
    }

    /** Returns the queue loop. The coordinator closes it. */
    public Loop loop() {
        return runtime.loop();
    }

    /** Runs a task on the loop after every turn from now on, behind the tasks that were added before. */
    public void onEndOfTurn(Runnable task) {
        endOfTurn.add(task);
    }

    /** See {@link QueueStates#open}. */
    public CompletableFuture<OpenQueueStateResponse> open(OpenQueueStateRequest request) {
        return run(request.getKey().getQueue(), states -> states.open(request));
    }

    /** See {@link QueueStates#readPages}. */
    public CompletableFuture<PagePiece> readPages(ReadQueuePagesRequest request) {
        return run(request.getKey().getQueue(), states -> states.readPages(request));
    }

    /** See {@link QueueStates#write}. After a retriable error the outcome is unknown, whatever the error says. */
    public CompletableFuture<Done> write(QueueStateWrite write) {
        return run(write.getKey().getQueue(), states -> states.write(write));
    }

    /** See {@link QueueStates#start}. */
    public CompletableFuture<Done> start(QueueStarts request) {
        return run(request.getQueue(), states -> states.start(request));
    }

    /** See {@link QueueStates#replace}. The caller's thread unpacks the progress. */
    public CompletableFuture<Done> replace(String queue, QueueStart start) {
        var partition = new QueuePartition(queue, Uuids.fromBytes(start.getTopicId()), start.getPartition());
        StoredPartition copy = new QueueProgress(start.getProgress()).unpack(partition);
        return run(queue, states -> states.replace(start, copy));
    }

    /** See {@link QueueStates#delete}. */
    public CompletableFuture<Done> delete(QueueTopics request) {
        return run(request.getQueue(), states -> states.delete(request));
    }

    /** See {@link QueueStates#describe}. */
    public CompletableFuture<List<StoredPartition>> describe(String queue) {
        return run(queue, states -> states.describe(queue));
    }

    /** See {@link QueueStates#list}. */
    public CompletableFuture<List<QueueTopics>> list(int shard) {
        return runtime.write(shard, QueueStates::list);
    }

    /** Returns how far the queues of a shard have come (Q30). The executor parses their pages. */
    public CompletableFuture<List<QueuePositions>> positions(int shard, Executor executor) {
        return runtime.write(shard, QueueStates::firstPages).thenApplyAsync(StoredPartition::positions, executor);
    }

    private <A> CompletableFuture<A> run(String queue, Function<QueueStates, Step<A>> operation) {
        return runtime.write(QueueStates.TOPIC.shardOf(queue), operation);
    }

    @Override
    public void close() {
        runtime.close();
    }
}
