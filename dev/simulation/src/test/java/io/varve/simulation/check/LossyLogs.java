// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/** A data partition and a coordinator's shard without replicas. A test commits their batches and decides what they lose. */
final class LossyLogs {
    final FakeCluster cluster = FakeCluster.healthy();
    final Evidence evidence = new Evidence(cluster);
    final PartitionTruth data = evidence.partition(new LogId(new UUID(1, 1), 0));
    final PartitionTruth shard = evidence.partition(new LogId(new UUID(2, 2), 0));

    /** The id that the next committed batch gets. */
    long nextBatchId = 1;

    /** Commits a batch of one record, and returns its index, which is also its offset. */
    int commit(PartitionTruth partition) {
        int index = partition.committed.size();
        partition.committed.append(new BatchSeen(index, index + 1L, partition.uncleanEpoch(), nextBatchId++));
        return index;
    }

    /** An unclean election gives up the records from this offset on. */
    void lose(PartitionTruth partition, int fromOffset) {
        MirrorLog elected = new MirrorLog();
        IntStream.range(0, fromOffset).mapToObj(partition.committed::at).forEach(elected::append);
        partition.uncleanElection(partition.uncleanEpoch() + 1, elected);
    }

    List<String> fired() {
        return evidence.violations().stream().map(Violation::invariant).toList();
    }

    static ByteBuffer batchOf(byte[] key, byte[] value) {
        BatchBuilder batch = new BatchBuilder(BatchCodec.NONE, 1 << 10);
        batch.tryAppend(1, key, value, List.of());
        return batch.build();
    }
}
