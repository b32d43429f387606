// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.producer.AbortedRanges;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.Transactions;
import io.varve.storage.FileWork;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Adds the producer snapshots that a log lacks (H19), because an earlier release wrote it, or because they were damaged or found the disk
 * full. It blocks on file I/O.
 */
public final class MissingSnapshots {
    /**
     * A snapshot that was added.
     *
     * @param replayedBytes the size of the batches that were replayed for it
     */
    public record Added(long endOffset, long replayedBytes) {}

    private MissingSnapshots() {}

    /**
     * Replays up to the first missing snapshot above {@code fromOffset}, if there is one, and returns the work that stores it. Damage fails
     * the replay, so that no wrong state is stored.
     */
    static FileWork<Optional<Added>> addFirst(PartitionLog log, ProducerOwner owner, long fromOffset, long nowMillis)
            throws LogException {
        OptionalLong missing = log.missingProducerSnapshot(fromOffset);
        if (missing.isEmpty()) {
            return Optional::empty;
        }
        long offset = missing.getAsLong();
        ProducerReplay.Result replay = ProducerReplay.checkedUpTo(log, owner, offset, nowMillis);
        ProducerStates states = replay.states();
        try {
            Transactions transactions = states.transactions();
            if (transactions != null) {
                // T18: otherwise each snapshot would repeat all earlier ranges. A reader rebuilds a file that is
                // missing.
                AbortedRanges aborted = transactions.aborted();
                aborted.moveToFiles(aborted.view().dueFiles(offset));
            }
            ByteBuffer state = states.encode();
            var added = new Added(offset, replay.bytes());
            return () -> {
                log.writeProducerSnapshot(offset, state);
                return Optional.of(added);
            };
        } finally {
            states.release();
        }
    }
}
