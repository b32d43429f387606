// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.replication.Delivery;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Takes one delivery from a partition's streaming reader. However the read ends, this class closes the reader and releases every buffer, and no
 * exception reaches the partition's loop, where it would stop the replica. <i>Thread-safe.</i>
 */
public abstract class SingleRead<T> implements ReadListener {
    /** Completing or cancelling it from outside ends the read. */
    protected final CompletableFuture<T> result = new CompletableFuture<>();

    private final CompletableFuture<PartitionReader> reader = new CompletableFuture<>();
    private final Executor executor;
    private boolean isAnswered; // confined to the partition's loop

    /** @param executor runs {@link #take}; {@code Runnable::run} for work that is cheap enough for the partition's loop */
    protected SingleRead(Executor executor) {
        this.executor = executor;
    }

    /** Turns the delivery into the result, which must not refer to its buffer. An exception fails the read. */
    protected abstract T take(Delivery delivery);

    /** Returns the result of a read that the partition has refused. An exception fails the read. */
    protected abstract T refused(RejectReason reason, String message);

    /** By default, the read waits for batches, and passes over a delivery that has only the partition's offsets. */
    protected boolean isAnswer(Delivery delivery) {
        return delivery.sizeBytes() > 0;
    }

    /**
     * Starts the read. Call it once.
     *
     * @param maxBytes the first batch comes whole, whatever its size
     */
    public final CompletableFuture<T> readOnce(
            Partition partition, long offset, int leaderEpoch, int maxBytes, ReadIsolation isolation) {
        PartitionReader opened =
                partition.read(new ReadRequest(offset, 0, leaderEpoch, maxBytes, maxBytes, isolation), this);
        reader.complete(opened);
        var unused = result.whenComplete((_, _) -> opened.close());
        return result;
    }

    /** Lets a read whose {@link #permit} was 0 ask again. */
    protected final void resume() {
        var unused = reader.thenAccept(PartitionReader::resume);
    }

    @Override
    public final void onDelivery(Delivery delivery) {
        if (isAnswered || result.isDone() || !isAnswer(delivery)) {
            delivery.batches().release();
        } else {
            answer(() -> take(delivery), executor, delivery.batches()::release);
        }
    }

    @Override
    public final void onEnd(RejectReason reason, String message) {
        if (!isAnswered) {
            answer(() -> refused(reason, message), Runnable::run, () -> {});
        }
    }

    private void answer(Supplier<T> answer, Executor on, Runnable release) {
        isAnswered = true;
        // Unlike supplyAsync, this reports an executor's refusal through the future.
        var unused = CompletableFuture.completedFuture(answer)
                .thenApplyAsync(Supplier::get, on)
                .whenComplete((value, failure) -> {
                    release.run();
                    var ignored = failure == null ? result.complete(value) : result.completeExceptionally(failure);
                });
    }
}
