// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.producer.AbortedRanges;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.Transactions;
import io.varve.storage.AbortedRange;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rebuilds the producers' state from the newest snapshot and the batches after it (P41). Blocks on files. */
public final class ProducerReplay {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerReplay.class);

    private ProducerReplay() {}

    /**
     * As of the log's written end.
     *
     * @param checked whether a wrong checksum is to fail it; not for the only copy, which goes on with what it has (P34)
     */
    public static ProducerStates of(PartitionLog log, String partition, long nowMillis, boolean checked)
            throws LogException {
        return upTo(log, partition, Long.MAX_VALUE, nowMillis, checked);
    }

    /** As of {@code endOffset}: a batch that reaches beyond it does not count. */
    static ProducerStates upTo(PartitionLog log, String partition, long endOffset, long nowMillis, boolean checked)
            throws LogException {
        return replay(log, partition, endOffset, endOffset, nowMillis, checked);
    }

    /** Returns the ranges of a lost file, as far as their markers are still in the log (T18). */
    static List<AbortedRange> aborted(PartitionLog log, String partition, AbortedRanges.File file) throws LogException {
        long snapshotOffset = Math.max(file.startOffset(), log.logStartOffset());
        Transactions transactions = replay(log, partition, snapshotOffset, file.endOffset(), 0, false)
                .transactions();
        return transactions == null ? List.of() : transactions.aborted().view().contentOf(file);
    }

    /** Replays up to {@code endOffset}, from the newest snapshot at or below {@code snapshotOffset}. */
    private static ProducerStates replay(
            PartitionLog log, String partition, long snapshotOffset, long endOffset, long nowMillis, boolean checked)
            throws LogException {
        long from = log.logStartOffset();
        ProducerStates states = new ProducerStates();
        Optional<ProducerSnapshot> snapshot = log.producerSnapshot(snapshotOffset);
        if (checked && snapshot.map(ProducerSnapshot::endOffset).orElse(0L) < from) {
            log.checkProducersAtStart();
        }
        if (snapshot.isPresent()) {
            try {
                states = ProducerStates.decode(snapshot.get().state());
                from = snapshot.get().endOffset();
                // T19: they are all decided, and their aborted records so far are gone. Later records open them again.
                if (Math.max(from, log.logStartOffset()) < log.compactedEndOffset()) {
                    states.forgetOpenTransactions();
                }
            } catch (IllegalArgumentException e) {
                LOG.warn(
                        "partition {}: replaying the whole log because its producer snapshot is unreadable: {}",
                        partition,
                        e.getMessage());
                states = new ProducerStates();
            }
        }
        if (from < Math.min(endOffset, log.writtenEndOffset())) {
            ProducerStates replayed = states;
            SuspectHeaders doubtful = new SuspectHeaders(from);
            long highWatermark = log.highWatermarkCheckpoint();
            log.replayBatches(from, endOffset, (headers, at) -> {
                if (checked) {
                    doubtful.see(headers, at);
                }
                replayed.replay(headers, at, nowMillis);
                Transactions transactions = replayed.transactions();
                if (transactions != null) {
                    transactions.committedUpTo(
                            highWatermark); // Otherwise every transaction of the log would stay in memory.
                }
            });
            if (checked) {
                doubtful.check(log, Math.min(endOffset, log.writtenEndOffset()));
            }
        }
        return states;
    }
}
