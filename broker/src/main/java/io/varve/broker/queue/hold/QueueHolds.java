// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.hold;

import io.varve.broker.error.Futures;
import io.varve.metadata.Controller;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.QueuePositions;
import io.varve.queue.state.QueueStates;
import io.varve.storage.LogId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Asks the coordinators how far the queues have come, before each pass of retention (Q30). No method blocks. <i>Thread-safe.</i> */
public final class QueueHolds {

    private final Supplier<MetadataImage> image;
    private final IntFunction<CompletableFuture<List<QueuePositions>>> shards;
    private final Controller controller;
    private final Executor executor;
    private final AtomicBoolean isAsking = new AtomicBoolean();
    private volatile Positions latest = Positions.NONE; // volatile: written by a pass, read by the node's timer

    /**
     * @param shards asks one shard, and fails after a timeout
     * @param executor processes the answers
     */
    public QueueHolds(
            Supplier<MetadataImage> image,
            IntFunction<CompletableFuture<List<QueuePositions>>> shards,
            Controller controller,
            Executor executor) {
        this.image = image;
        this.shards = shards;
        this.controller = controller;
        this.executor = executor;
    }

    /**
     * Runs a pass with the held offset of every partition, unless an earlier pass still waits for its answers. The pass must use ages from before
     * this call, so that a queue which the answers miss has begun after the records had expired.
     */
    public CompletableFuture<Void> retain(Consumer<ToLongFunction<LogId>> pass) {
        if (!isAsking.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(null);
        }
        return ask().thenAccept(positions -> {
                    latest = positions;
                    pass.accept(positions::heldOffset);
                    // Q31: state from an earlier feature level has no mark yet. The next pass repeats a failed request.
                    var unused = controller.markQueueTopics(positions.byTopic().keySet());
                })
                .whenComplete((done, failure) -> isAsking.set(false));
    }

    /** Returns the held offset of every partition, for a deletion by time outside the passes. */
    public CompletableFuture<ToLongFunction<LogId>> heldOffsets() {
        return ask().thenApply(positions -> positions::heldOffset);
    }

    /** Returns what the latest pass has used. */
    Positions latest() {
        return latest;
    }

    /** The future is complete at once in a cluster that has never had a queue. */
    CompletableFuture<Positions> ask() {
        MetadataImage now = image.get();
        TopicImage states = now.topic(QueueStates.TOPIC.name()).orElse(null);
        if (states == null || now.featureLevel() < FeatureRange.SAFE_DEFAULTS) {
            return CompletableFuture.completedFuture(Positions.NONE);
        }
        return Futures.all(IntStream.range(0, states.partitions().size())
                        .mapToObj(shard -> shards.apply(shard).handle((found, failure) -> Optional.ofNullable(found)))
                        .toList())
                .thenApplyAsync(
                        answers -> new Positions(
                                image.get(),
                                answers.stream()
                                        .flatMap(Optional::stream)
                                        .flatMap(List::stream)
                                        .collect(Collectors.groupingBy(queue -> Uuids.fromBytes(queue.getTopicId()))),
                                answers.stream().allMatch(Optional::isPresent)),
                        executor);
    }
}
