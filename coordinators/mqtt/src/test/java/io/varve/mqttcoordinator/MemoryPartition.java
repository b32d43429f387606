// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import io.varve.coordinator.CoordinatorLog;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A partition in memory. An append is in the log at once, and commits in a later step. */
final class MemoryPartition implements CoordinatorLog {
    int leader;
    int epoch = 1;
    long committedOffset;
    long logStartOffset;
    private final TestCluster cluster;
    private final TreeMap<Long, ByteBuffer> batches = new TreeMap<>();
    private final List<Runnable> readers = new ArrayList<>();
    private long endOffset;

    MemoryPartition(TestCluster cluster, int leader) {
        this.cluster = cluster;
        this.leader = leader;
    }

    /** With faults, an append may fail, whether it is in the log or not. */
    CompletableFuture<Long> write(int inEpoch, ByteBuffer batch) {
        if (inEpoch != epoch && cluster.staleNode >= 0) {
            return new CompletableFuture<>();
        }
        if (inEpoch != epoch || cluster.fault()) {
            return CompletableFuture.failedFuture(new IllegalStateException("the append was refused"));
        }
        long base = endOffset;
        ByteBuffer copy =
                ByteBuffer.allocate(batch.remaining()).put(batch).flip().putLong(0, base);
        batches.put(base, copy);
        endOffset += BatchHeader.recordCount(copy, 0);
        long end = endOffset;
        CompletableFuture<Long> outcome = new CompletableFuture<>();
        if (cluster.fault()) {
            outcome.completeExceptionally(new IllegalStateException("the append timed out"));
        }
        cluster.later(() -> {
            committedOffset = Math.max(committedOffset, end);
            outcome.complete(base);
            List<Runnable> woken = List.copyOf(readers);
            readers.clear();
            woken.forEach(Runnable::run);
        });
        return outcome;
    }

    /** Passes on the batch that contains an offset, when it is committed. */
    void read(long offset, Consumer<ByteBuffer> reader) {
        if (offset < committedOffset) {
            reader.accept(batches.floorEntry(offset).getValue().duplicate());
        } else {
            readers.add(() -> read(offset, reader));
        }
    }

    /** Empties the log, as an unclean election can. */
    void loseAllRecords() {
        batches.clear();
        readers.clear();
        endOffset = 0;
        committedOffset = 0;
    }

    List<LogRecord> records() {
        List<LogRecord> records = new ArrayList<>();
        batches.values().forEach(batch -> BatchReader.of(batch, 1 << 20).forEachRemaining(records::add));
        return records;
    }

    long bytes() {
        return batches.values().stream().mapToLong(ByteBuffer::remaining).sum();
    }

    @Override
    public int maxBatchBytes() {
        return cluster.packetBytes + MqttView.BATCH_OVERHEAD_BYTES;
    }

    @Override
    public long startOffset() {
        return 0;
    }

    @Override
    public long endOffset() {
        return endOffset;
    }

    @Override
    public AutoCloseable load(int inEpoch, Loading loading) {
        loadFrom(0, loading);
        return () -> {};
    }

    private void loadFrom(long offset, Loading loading) {
        read(offset, batch -> loading.onBatches(batch, () -> loadFrom(BatchHeader.nextOffset(batch, 0), loading)));
    }

    @Override
    public void append(int inEpoch, ByteBuffer batch, Appending appending) {
        write(inEpoch, batch).whenComplete((offset, failure) -> {
            if (failure == null) {
                appending.onAppended(offset);
            } else {
                appending.onUnknown(failure.getMessage());
            }
        });
    }
}
