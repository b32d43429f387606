// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.broker.data.PartitionCoordinatorLog;
import io.varve.coordinator.CoordinatorLog;
import io.varve.record.BatchHeader;
import io.varve.replication.AckLevel;
import io.varve.replication.Partition;
import io.varve.simulation.check.BatchId;
import java.nio.ByteBuffer;

/** The groups' log of a node, which tells the checks what is written. */
final class ToldGroupLog implements CoordinatorLog {
    /** Little, so that loading takes many steps, and things happen in between. */
    private static final int READ_BYTES = 2_000;

    private final NodeServices node;
    private final Partition partition;
    private final CoordinatorLog log;

    ToldGroupLog(NodeServices node, Partition partition) {
        this.node = node;
        this.partition = partition;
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
        return log.load(epoch, loading);
    }

    @Override
    public void append(int epoch, ByteBuffer batch, Appending appending) {
        byte[] bytes = new byte[batch.remaining()];
        batch.duplicate().get(bytes);
        long batchId = BatchId.of(ByteBuffer.wrap(bytes), 0);
        ByteBuffer run = ByteBuffer.wrap(bytes);
        for (int at = 0; at < bytes.length; at += BatchHeader.sizeInBytes(run, at)) {
            node.events().groups().wrote(BatchId.of(run, at), run.slice(at, BatchHeader.sizeInBytes(run, at)));
        }
        log.append(epoch, batch, new Appending() {
            @Override
            public void onAppended(long baseOffset) {
                if (node.isAlive()) {
                    node.events().answered(node.nodeId(), partition.id(), epoch, AckLevel.ALL, batchId, baseOffset);
                }
                appending.onAppended(baseOffset);
            }

            @Override
            public void onRefused(String why) {
                appending.onRefused(why);
            }

            @Override
            public void onUnknown(String why) {
                appending.onUnknown(why);
            }
        });
    }
}
