// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.record.BatchHeader;
import io.varve.replication.producer.AbortedRanges;
import io.varve.replication.producer.ProducerMemory;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.Transactions;
import io.varve.storage.AbortedRange;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rebuilds the producer state from the newest snapshot and the batches after it (P41). The methods block on file I/O. */
public final class ProducerReplay {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerReplay.class);
    private static final ByteBuffer EMPTY_STATE = new ProducerStates().encode().asReadOnlyBuffer();

    /**
     * The outcome of a replay.
     *
     * @param fromOffset where it began
     * @param bytes the size of the batches that it covered
     */
    record Result(ProducerStates states, long fromOffset, long bytes) {}

    private final PartitionLog log;
    private final ProducerOwner owner;
    private final boolean isCopy;
    private final long nowMillis;
    private final long highWatermark;
    private ProducerStates states;
    private long replayedBytes;

    private ProducerReplay(PartitionLog log, ProducerOwner owner, boolean isCopy, long nowMillis) {
        this.log = log;
        this.owner = owner;
        this.isCopy = isCopy;
        this.nowMillis = nowMillis;
        this.highWatermark = log.highWatermarkCheckpoint();
        this.states = owner.create(isCopy);
    }

    /**
     * Returns the state as of the log's written end, and charges it to no node.
     *
     * @param checked whether a wrong checksum fails the replay; false for the only copy, which keeps running despite damage (P34)
     */
    public static ProducerStates of(PartitionLog log, String partition, long nowMillis, boolean checked)
            throws LogException {
        return of(log, new ProducerOwner(partition, ProducerMemory.unbounded()), nowMillis, checked)
                .states();
    }

    /** Returns the state for a replica, as of the log's written end. The caller must release it. */
    static Result of(PartitionLog log, ProducerOwner owner, long nowMillis, boolean checked) throws LogException {
        return new ProducerReplay(log, owner, false, nowMillis).run(Long.MAX_VALUE, Long.MAX_VALUE, checked);
    }

    /** Returns a temporary copy as of {@code endOffset}: a batch that reaches beyond it does not count. The caller must release it. */
    static ProducerStates upTo(PartitionLog log, ProducerOwner owner, long endOffset, long nowMillis, boolean checked)
            throws LogException {
        return new ProducerReplay(log, owner, true, nowMillis)
                .run(endOffset, endOffset, checked)
                .states();
    }

    /** As {@link #upTo}, with every check, and with the extent of the replay. */
    static Result checkedUpTo(PartitionLog log, ProducerOwner owner, long endOffset, long nowMillis)
            throws LogException {
        return new ProducerReplay(log, owner, true, nowMillis).run(endOffset, endOffset, true);
    }

    /** Returns the ranges of a lost file, as far as their markers are still in the log (T18). */
    static List<AbortedRange> aborted(PartitionLog log, ProducerOwner owner, AbortedRanges.File file)
            throws LogException {
        long snapshotOffset = Math.max(file.startOffset(), log.localStartOffset());
        ProducerStates states = new ProducerReplay(log, owner, true, 0)
                .run(snapshotOffset, file.endOffset(), false)
                .states();
        states.release();
        Transactions transactions = states.transactions();
        return transactions == null ? List.of() : transactions.aborted().view().contentOf(file);
    }

    /** Replays up to {@code endOffset}, from the newest snapshot at or below {@code snapshotOffset}. */
    private Result run(long snapshotOffset, long endOffset, boolean checked) throws LogException {
        boolean isDone = false;
        try {
            long from = load(snapshotOffset, checked);
            if (from < Math.min(endOffset, log.writtenEndOffset()) && !staysEmptyUpTo(endOffset)) {
                replay(from, endOffset, checked);
            }
            isDone = true;
            return new Result(states, from, replayedBytes);
        } finally {
            if (!isDone) {
                states.release();
            }
        }
    }

    /** H19: a state never becomes empty again, so an empty snapshot proves that no batch before it has a producer. */
    private boolean staysEmptyUpTo(long endOffset) throws LogException {
        return isCopy
                && states.isEmpty()
                && log.latestProducerSnapshot()
                        .filter(later ->
                                later.endOffset() >= endOffset && later.state().equals(EMPTY_STATE))
                        .isPresent();
    }

    /** Returns the offset from which the log must be replayed. */
    private long load(long snapshotOffset, boolean checked) throws LogException {
        long from = log.localStartOffset();
        Optional<ProducerSnapshot> snapshot = log.producerSnapshot(snapshotOffset);
        if (checked && snapshot.map(ProducerSnapshot::endOffset).orElse(0L) < from) {
            log.checkProducersAtStart();
        }
        if (snapshot.isPresent()) {
            try {
                states.decode(snapshot.get().state(), highWatermark, nowMillis);
                from = snapshot.get().endOffset();
                // T19: they are all decided, and their aborted records so far are gone. Later records open them again.
                if (Math.max(from, log.localStartOffset()) < log.compactedEndOffset()) {
                    states.forgetOpenTransactions();
                }
            } catch (IllegalArgumentException e) {
                LOG.warn(
                        "partition {}: replaying the whole log because its producer snapshot is unreadable: {}",
                        owner.partition(),
                        e.getMessage());
                states.release();
                states = owner.create(isCopy);
            }
        }
        return from;
    }

    private void replay(long from, long endOffset, boolean checked) throws LogException {
        SuspectHeaders suspects = new SuspectHeaders(log, from);
        log.replayBatches(from, endOffset, (headers, at) -> {
            if (checked) {
                suspects.visit(headers, at);
            }
            replayedBytes += BatchHeader.sizeInBytes(headers, at);
            states.replay(headers, at, nowMillis);
            Transactions transactions = states.transactions();
            if (transactions != null) { // Otherwise every transaction of the log would stay in memory.
                transactions.committedUpTo(highWatermark);
            }
            // Batches that are committed by now no longer keep their producers from being evicted (P57).
            states.settle(highWatermark, nowMillis);
        });
        if (checked) {
            suspects.check(Math.min(endOffset, log.writtenEndOffset()));
        }
    }
}
