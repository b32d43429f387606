// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.coordinator.CoordinatorLog;
import io.varve.record.BatchHeader;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendCompletion;
import io.varve.replication.AppendResult;
import io.varve.replication.Delivery;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import io.varve.storage.Chunk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** A partition of an internal topic that this node leads, as a coordinator's log. *Thread-safe.* */
public final class PartitionCoordinatorLog implements CoordinatorLog {
    /** The most bytes that a node reads ahead per shard while it loads. */
    public static final int WINDOW_BYTES = 512 << 10;

    private static final long FOREVER_NANOS = Long.MAX_VALUE / 4;

    private final Partition partition;
    private final ByteBufAllocator allocator;
    private final LongSupplier nanoTime;
    private final int windowBytes;

    /**
     * @param nanoTime the clock of the partition's loop
     * @param windowBytes the most bytes to read ahead during a load
     */
    public PartitionCoordinatorLog(
            Partition partition, ByteBufAllocator allocator, LongSupplier nanoTime, int windowBytes) {
        this.partition = partition;
        this.allocator = allocator;
        this.nanoTime = nanoTime;
        this.windowBytes = windowBytes;
    }

    @Override
    public int maxBatchBytes() {
        return partition.maxBatchBytes();
    }

    @Override
    public long startOffset() {
        return partition.status().positions().logStartOffset();
    }

    @Override
    public long endOffset() {
        return partition.status().positions().logEndOffset();
    }

    @Override
    public AutoCloseable load(int epoch, Loading loading) {
        long start = startOffset();
        CompletableFuture<PartitionReader> reader = new CompletableFuture<>();
        reader.complete(partition.read(new ReadRequest(start, epoch, Long.MAX_VALUE, windowBytes), new ReadListener() {
            @Override
            public boolean isUrgent() {
                return true;
            }

            @Override
            public void onDelivery(Delivery delivery) {
                ByteBuf batches = delivery.batches();
                int size = batches.readableBytes();
                if (size == 0) {
                    batches.release();
                    return;
                }
                // A heap copy needs no release, even if the coordinator's loop never processes it.
                byte[] copy = new byte[size];
                batches.readBytes(copy);
                batches.release();
                loading.onBatches(ByteBuffer.wrap(copy), () -> {
                    var unused = reader.thenAccept(open -> open.consumed(size));
                });
            }

            @Override
            public void onEnd(RejectReason reason, String message) {
                loading.onFailed(message);
            }
        }));
        return () -> {
            var unused = reader.thenAccept(PartitionReader::close);
        };
    }

    @Override
    public void append(int epoch, ByteBuffer batches, Appending appending) {
        // There is no timeout, because the shard appends nothing else until it knows the outcome.
        long deadline = nanoTime.getAsLong() + FOREVER_NANOS;
        List<Append> appends = new ArrayList<>(1);
        int records = 0;
        for (int at = batches.position(); at < batches.limit(); ) {
            int size = BatchHeader.sizeInBytes(batches, at);
            ByteBuf bytes = allocator.directBuffer(size, size).writeBytes(batches.slice(at, size));
            // The batches are contiguous and are refused together, so the outcome of the last is that of all.
            AppendCompletion completion = at + size == batches.limit() ? reporting(appending, records) : result -> {};
            appends.add(new Append(Chunk.of(bytes), AckLevel.ALL, epoch, deadline, completion));
            records += BatchHeader.recordCount(batches, at);
            at += size;
        }
        PartitionWriter.appendState(partition, appends);
    }

    private static AppendCompletion reporting(Appending appending, int recordsBefore) {
        return result -> {
            if (result instanceof AppendResult.Appended appended) {
                appending.onAppended(appended.baseOffset() - recordsBefore);
            } else if (result instanceof AppendResult.Rejected rejected) {
                appending.onRefused(rejected.message());
            } else if (result instanceof AppendResult.Indeterminate unknown) {
                appending.onUnknown(unknown.message());
            }
        };
    }
}
