// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.kafka.records.UnacknowledgedBatches.Batch;
import io.varve.kafka.records.UnacknowledgedBatches.Key;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedMap;
import java.util.SequencedSet;

/**
 * Recognizes a batch that is out of order only because the one before it must be retried. Such a batch must be retried too: after
 * OUT_OF_ORDER_SEQUENCE_NUMBER, librdkafka sends all unacknowledged batches again in a new epoch, which duplicates those that were stored.
 * <i>Thread-safe.</i>
 */
final class RetriedBatches {
    private static final int ENTRIES_MAX = 1 << 14;

    /** For each producer and partition, the batch that would follow its latest retriable failure. */
    private final SequencedMap<Key, Batch> successors = new LinkedHashMap<>(); // guarded by this

    /** The batches that have been out of order, on any connection. */
    private final SequencedSet<Batch> gaps = new LinkedHashSet<>(); // guarded by this

    synchronized void mustRetry(Batch batch, int records) {
        int next = (batch.sequence() + records) & Integer.MAX_VALUE; // Sequences wrap at 2^31.
        successors.putLast(batch.key(), new Batch(batch.key(), batch.connection(), batch.epoch(), next));
        if (successors.size() > ENTRIES_MAX) {
            successors.pollFirstEntry();
        }
    }

    /** A client that gives up the earlier batch and repeats only this one is told of the gap the second time. */
    synchronized boolean followsRetry(Batch batch) {
        return successors.remove(batch.key(), batch);
    }

    /** Returns whether the batch is out of order for the first time. Its predecessor may then have failed on another node. */
    synchronized boolean isFirstGap(Batch batch) {
        boolean isFirst = gaps.add(new Batch(batch.key(), 0, batch.epoch(), batch.sequence()));
        if (gaps.size() > ENTRIES_MAX) {
            gaps.removeFirst();
        }
        return isFirst;
    }
}
