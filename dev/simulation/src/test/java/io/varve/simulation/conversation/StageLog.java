// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.conversation;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.replication.LogStarts;
import io.varve.replication.ProducerReplay;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogTail;
import io.varve.storage.PartitionLog;
import io.varve.storage.StorageException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A real log under a replica on the stage. No disk of a conversation ever fails. */
final class StageLog implements ReplicaLog {
    private static final UnpooledByteBufAllocator HEAP = new UnpooledByteBufAllocator(false, true);

    private final PartitionLog log;
    private final LogTail tail;
    private final Consumer<Runnable> later;
    private final Consumer<Runnable> turn;

    /**
     * @param later runs something as an event of the node, after what is under way
     * @param turn runs something as an event of the node, at once
     */
    StageLog(PartitionLog log, LogTail tail, Consumer<Runnable> later, Consumer<Runnable> turn) {
        this.log = log;
        this.tail = tail;
        this.later = later;
        this.turn = turn;
    }

    @Override
    public boolean stage(Chunk chunk) {
        long baseOffset = chunk.baseOffset();
        tail.add(chunk); // before: the log may give back the last reference at any time
        boolean staged = false;
        try {
            staged = log.stage(chunk);
        } finally {
            if (!staged) {
                tail.truncateTo(baseOffset);
            }
        }
        return staged;
    }

    @Override
    public @Nullable Chunk tail(long offset) {
        return tail.find(offset);
    }

    @Override
    public void assignEpoch(int leaderEpoch, long startOffset) {
        log.assignEpoch(leaderEpoch, startOffset);
    }

    @Override
    public void checkpointHighWatermark(long highWatermark) {
        log.checkpointHighWatermark(highWatermark);
    }

    @Override
    public boolean failed() {
        return log.failure().isPresent();
    }

    @Override
    public List<EpochEntry> epochChain() {
        return log.epochChain();
    }

    @Override
    public long tombstoneHorizon() {
        return log.tombstoneHorizon();
    }

    @Override
    public long logStartOffset() {
        return log.logStartOffset();
    }

    @Override
    public long stagedEndOffset() {
        return log.stagedEndOffset();
    }

    @Override
    public long writtenEndOffset() {
        return log.writtenEndOffset();
    }

    @Override
    public long flushedEndOffset() {
        return log.flushedEndOffset();
    }

    @Override
    public long stagedBytes() {
        return log.stagedBytes();
    }

    @Override
    public void read(long offset, int maxBytes, ReadCompletion completion) {
        later.accept(() -> completion.read(chunksAt(offset, maxBytes)));
    }

    private List<Chunk> chunksAt(long offset, int maxBytes) {
        try {
            return Chunk.split(log.read(offset, maxBytes, log.writtenEndOffset(), HEAP));
        } catch (StorageException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void truncateTo(long offset, Done done) {
        change(log.truncateTo(offset), done);
    }

    @Override
    public void resetTo(long offset, Done done) {
        change(log.resetTo(offset).thenApply(none -> offset), done);
    }

    @Override
    public void reopen(Done done) {
        change(log.reopen(), done);
    }

    @Override
    public void moveStart(long offset, long highWatermark, boolean durably, Done done) {
        var unused =
                log.advanceLogStart(offset, highWatermark).thenAccept(start -> turn.accept(() -> done.done(start)));
    }

    @Override
    public void retain(long nowMillis, long highWatermark, Done done) {
        throw new UnsupportedOperationException("no conversation lasts so long");
    }

    @Override
    public void keepProducers(ByteBuffer encoded, Done done) {
        later.accept(() -> done.done(log.logStartOffset()));
    }

    @Override
    public void startingPoint(long offset, StartCompletion completion) {
        later.accept(() -> {
            try {
                LogStarts.Point point = LogStarts.at(log, "stage", offset, HEAP, 0, true);
                completion.found(point.offset(), point.producers());
            } catch (StorageException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private void change(CompletableFuture<Long> change, Done done) {
        var unused = change.thenAccept(end -> turn.accept(() -> {
            tail.truncateTo(end);
            done.done(end);
        }));
    }

    @Override
    public void replayProducers(ProducersDone done) {
        later.accept(() -> {
            ProducerStates states;
            try {
                states = ProducerReplay.of(log, "stage", 0, true);
            } catch (StorageException e) {
                throw new IllegalStateException(e);
            }
            done.replayed(states);
        });
    }
}
