// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.broker.data.PartitionCoordinatorLog;
import io.varve.coordinator.CoordinatorLog;
import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.replication.Partition;
import io.varve.simulation.check.QueueEvents;
import io.varve.simulation.engine.SimRandom;
import java.nio.ByteBuffer;

/**
 * A partition of {@code __queue_state} that its coordinator loads as if it were compacted up to the high watermark, or up to a random offset (Q1). The
 * files are not compacted, because the checks could not follow them.
 */
final class CompactedStateLog implements CoordinatorLog {
    private static final int READ_BYTES = 16_000;
    private static final int RECORDS_BYTES_MAX = 1 << 20;

    private final NodeServices node;
    private final Partition partition;
    private final SimRandom random;
    private final CoordinatorLog log;

    CompactedStateLog(NodeServices node, Partition partition, SimRandom random) {
        this.node = node;
        this.partition = partition;
        this.random = random;
        this.log = new PartitionCoordinatorLog(partition, ReplicaWatch.HEAP, node.loop()::nowNanos, READ_BYTES);
    }

    @Override
    public int maxBatchBytes() {
        return log.maxBatchBytes();
    }

    @Override
    public long startOffset() {
        return log.startOffset();
    }

    @Override
    public long endOffset() {
        return log.endOffset();
    }

    @Override
    public AutoCloseable load(int epoch, Loading loading) {
        long cleanEndOffset =
                random.nextBoolean() ? partition.highWatermark() : random.nextLong(partition.highWatermark() + 1);
        return log.load(epoch, new Loading() {
            @Override
            public void onBatches(ByteBuffer run, Runnable done) {
                loading.onBatches(compact(run, cleanEndOffset), done);
            }

            @Override
            public void onFailed(String why) {
                loading.onFailed(why);
            }
        });
    }

    private ByteBuffer compact(ByteBuffer run, long cleanEndOffset) {
        QueueEvents events = node.events().queues();
        ByteBuffer kept = ByteBuffer.allocate(run.limit());
        for (int at = 0; at < run.limit(); at += BatchHeader.sizeInBytes(run, at)) {
            ByteBuffer thin = BatchFilter.thin(run, at, RECORDS_BYTES_MAX, record -> {
                ByteBuffer key = record.memory().slice(record.keyAt(), record.keyLength());
                return !events.isObsolete(partition.id(), record.offset(), key, record.isTombstone(), cleanEndOffset);
            });
            kept.put(thin == null ? run.slice(at, BatchHeader.sizeInBytes(run, at)) : thin);
        }
        events.count("bytes of state compacted", kept.remaining());
        return kept.flip();
    }

    @Override
    public void append(int epoch, ByteBuffer batches, Appending appending) {
        log.append(epoch, batches, appending);
    }
}
