// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.storage.Donation;
import io.varve.storage.FileWork;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The parts of a repair that need a running replica, and not only its log. No method blocks. <i>Thread-safe.</i> */
public final class ReplicaRepair {
    private final ReplicaShell shell;
    private final PartitionLoop loop;
    private final PartitionRuntime runtime;

    ReplicaRepair(ReplicaShell shell, PartitionLoop loop, PartitionRuntime runtime) {
        this.shell = shell;
        this.loop = loop;
        this.runtime = runtime;
    }

    /** Returns the batches around {@code offset} from the object store, if this replica leads and they have been uploaded (H5). */
    public CompletableFuture<Optional<Donation>> donateRemote(long offset) {
        RemoteLog.Status status = shell.tiers.status();
        if (!shell.tiers.spansStore() || offset < status.logStartOffset() || offset >= status.endOffset()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return shell.tiers.read(offset, false).thenApply(block -> {
            try {
                ByteBuffer batches = block.batches().duplicate();
                return Optional.of(new Donation(
                        ByteBuffer.allocate(batches.remaining()).put(batches).flip(), 0));
            } finally {
                block.release();
            }
        });
    }

    /** Returns the producer state as of {@code offset}, or of the log start offset if that is higher. It is empty unless that is committed here,
     * or this log has it in the same leader epoch: after a restart, the high watermark may be stale. */
    public CompletableFuture<Optional<ProducerSnapshot>> donateProducers(long offset, int leaderEpoch) {
        PartitionLog log = shell.tiers.log();
        // Two logs that have the same epoch at an offset agree up to it, committed or not (I5).
        boolean hasSamePrefix = offset < log.writtenEndOffset() && log.epochAt(offset) == leaderEpoch;
        if (offset > shell.publishedHighWatermark() && !hasSamePrefix) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return CompletableFuture.supplyAsync(loop::nowMillis, loop::post)
                .thenCompose(nowMillis ->
                        FileWork.on(runtime.coldReads(), () -> Optional.of(producersAt(offset, nowMillis))));
    }

    private ProducerSnapshot producersAt(long offset, long nowMillis) throws LogException {
        PartitionLog log = shell.tiers.log();
        long from = Math.max(offset, log.localStartOffset());
        LogStarts.Point point = LogStarts.at(log, shell.producers, from, runtime.allocator(), nowMillis, true);
        if (log.localStartOffset() > from) {
            throw new LogException(LogException.Kind.OUT_OF_RANGE, "the log start offset has moved past " + from);
        }
        return new ProducerSnapshot(from, point.producers());
    }

    /** Stores another replica's producer state, and completes with whether it is the one at the log start offset. */
    public CompletableFuture<Boolean> restoreProducers(ProducerSnapshot snapshot) {
        return CompletableFuture.supplyAsync(() -> shell.restoreProducers(snapshot), loop::post)
                .thenCompose(Function.identity());
    }

    /** Stops the replica, so that its node sets its log aside and copies the leader's (H11). Does nothing if no other replica can lead. */
    public void rebuild(String why) {
        loop.post(() -> shell.rebuild(why));
    }
}
