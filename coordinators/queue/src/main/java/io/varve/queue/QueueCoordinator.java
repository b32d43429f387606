// SPDX-License-Identifier: Apache-2.0
package io.varve.queue;

import io.varve.coordinator.Coordinator;
import io.varve.coordinator.CoordinatorLoops;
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
 * Stores the delivery state of the queues whose shards this node leads. A queue's cores, for the partitions that the node leads, run on the loop of
 * its shard too, wherever that shard is led. It checks no ACLs. No method blocks, except {@link #close}. Futures complete on that loop, and fail with
 * a {@link CoordinatorException}. <i>Thread-safe.</i>
 */
public final class QueueCoordinator implements AutoCloseable {
    private record Part(Coordinator<QueueStates> runtime, List<Runnable> endOfTurn) {}

    private final CoordinatorLoops<Part> parts;
    private final StateMemory pool;

    /**
     * @param pool is charged the heap of the stored state
     * @param onFailure receives unexpected exceptions, with a description of the failed activity
     */
    public QueueCoordinator(
            QueueStates.Limits limits, StateMemory pool, Loop.Factory loops, BiConsumer<String, Throwable> onFailure) {
        this.pool = pool;
        this.parts = new CoordinatorLoops<>(
                loops,
                new CoordinatorMemory(pool, StateShare.QUEUES),
                (index, loop, memory) -> {
                    List<Runnable> endOfTurn = new CopyOnWriteArrayList<>();
                    var runtime = new Coordinator<>(
                            QueueStates.TOPIC,
                            (shard, timers) -> new QueueStates(limits, memory, timers),
                            memory,
                            loop,
                            () -> endOfTurn.forEach(Runnable::run),
                            isolation -> {},
                            onFailure);
                    return new Part(runtime, endOfTurn);
                },
                Part::runtime);
    }

    /** Returns the runtime, which the node tells about leadership, topics and isolation. */
    public CoordinatorLoops<?> runtime() {
        return parts;
    }

    /** Returns the pool, to which the cores on these loops are charged too. */
    public StateMemory pool() {
        return pool;
    }

    /** Returns the queue loops. The coordinator closes them. */
    public List<Loop> loops() {
        return parts.all().stream().map(part -> part.runtime.loop()).toList();
    }

    /** Returns the index of a queue's loop. */
    public int indexOf(String queue) {
        return parts.indexOf(QueueStates.TOPIC.shardOf(queue));
    }

    public Loop loopOf(String queue) {
        return parts.of(queue).runtime.loop();
    }

    /** Runs a task on the loop with this index after every turn from now on, behind the tasks that were added before. */
    public void onEndOfTurn(int index, Runnable task) {
        parts.all().get(index).endOfTurn.add(task);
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
        return parts.of(shard).runtime.write(shard, QueueStates::list);
    }

    /** Returns how far the queues of a shard have come (Q30). The executor parses their pages. */
    public CompletableFuture<List<QueuePositions>> positions(int shard, Executor executor) {
        return parts.of(shard)
                .runtime
                .write(shard, QueueStates::firstPages)
                .thenApplyAsync(StoredPartition::positions, executor);
    }

    private <A> CompletableFuture<A> run(String queue, Function<QueueStates, Step<A>> operation) {
        return parts.of(queue).runtime.write(QueueStates.TOPIC.shardOf(queue), operation);
    }

    @Override
    public void close() {
        parts.close();
    }
}
