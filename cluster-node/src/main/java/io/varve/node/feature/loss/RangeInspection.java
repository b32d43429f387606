// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.loss;

import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_ABORT;
import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_COMMIT;
import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_CONTINUE;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.proto.internal.v1.InspectRangeResponse;
import io.varve.proto.v1.LostRange;
import io.varve.proto.v1.LostTransaction;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.replication.producer.AbortedRanges;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.Transactions;
import io.varve.storage.AbortedRange;
import io.varve.storage.Hole;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds what one replica has of a range that is about to be abandoned, and what it knows of the transactions that were open at its start (H13).
 * It reads only the log's files, because the replica's own replay may be waiting at the range. <i>It blocks on file I/O.</i>
 */
public final class RangeInspection {
    private static final Logger LOG = LoggerFactory.getLogger(RangeInspection.class);
    private static final long FIRST_SCAN_OFFSETS = 10_000;

    private final PartitionLog log;
    private final long baseOffset;
    private final long endOffset;
    private final Map<Long, LostTransaction.Builder> open = new TreeMap<>();
    /** The open transactions that the scan after the range is still following. */
    private final Map<Long, LostTransaction.Builder> followed = new HashMap<>();

    private RangeInspection(PartitionLog log, LostRange range) {
        this.log = log;
        this.baseOffset = range.getBaseOffset();
        this.endOffset = range.getEndOffset();
    }

    /** @throws LogException if it is unknown whether the log has a copy */
    public static InspectRangeResponse of(PartitionLog log, LostRange range) throws LogException {
        var inspection = new RangeInspection(log, range);
        var answer = InspectRangeResponse.newBuilder()
                .setFirstIntactOffset(inspection.firstIntactOffset(range.getLeaderEpoch()))
                .setCompacted(Math.max(log.compactedEndOffset(), log.tombstoneHorizon()) > range.getBaseOffset());
        if (answer.getFirstIntactOffset() == range.getEndOffset()
                && inspection.has(range.getBaseOffset(), range.getLeaderEpoch())) {
            try {
                inspection.replayUpToRange();
                inspection.scanAfterRange();
                inspection.consultSnapshot();
                inspection.open.values().forEach(answer::addTransactions);
                answer.setKnowsTransactions(true);
            } catch (LogException | IllegalArgumentException e) {
                LOG.info(
                        "log {}: the transactions at offset {} are unknown: {}",
                        log.id(),
                        range.getBaseOffset(),
                        e.getMessage());
            }
        }
        return answer.build();
    }

    private boolean has(long offset, int leaderEpoch) {
        return offset < log.writtenEndOffset() && log.epochAt(Math.max(offset, log.logStartOffset())) == leaderEpoch;
    }

    private long firstIntactOffset(int leaderEpoch) throws LogException {
        long offset = afterHoles(Math.max(baseOffset, log.logStartOffset()));
        while (offset < endOffset && has(offset, leaderEpoch)) {
            try {
                log.read(offset, 1, log.writtenEndOffset(), UnpooledByteBufAllocator.DEFAULT)
                        .release();
                return offset;
            } catch (LogException e) {
                if (afterHoles(offset) == offset) { // Otherwise the read has found a new hole.
                    throw e;
                }
                offset = afterHoles(offset);
            }
        }
        return endOffset;
    }

    private long afterHoles(long offset) {
        long next = offset;
        for (Hole hole : log.holes()) {
            if (hole.baseOffset() <= next && next < hole.endOffset()) {
                next = hole.endOffset();
            }
        }
        return next;
    }

    private void replayUpToRange() throws LogException {
        // T20: a snapshot that compaction has passed may list transactions of which nothing is left.
        Optional<ProducerSnapshot> snapshot =
                log.producerSnapshot(baseOffset).filter(one -> one.endOffset() >= log.compactedEndOffset());
        ProducerStates states =
                snapshot.map(one -> ProducerStates.decode(one.state())).orElseGet(ProducerStates::new);
        long from = Math.max(
                log.logStartOffset(), snapshot.map(ProducerSnapshot::endOffset).orElse(0L));
        if (from < baseOffset) {
            log.replayBatches(from, baseOffset, (headers, at) -> {
                if (BatchHeader.isTransactional(headers, at)) {
                    states.replay(headers, at, 0);
                    Optional.ofNullable(states.transactions()).ifPresent(all -> all.committedUpTo(baseOffset));
                }
            });
        }
        for (var one : states.openTransactions()) {
            open.put(
                    one.producerId(),
                    LostTransaction.newBuilder()
                            .setProducerId(one.producerId())
                            .setProducerEpoch(one.producerEpoch())
                            .setFirstOffset(one.firstOffset())
                            .setCoordinatorEpoch(states.coordinatorEpoch(one.producerId())));
        }
    }

    /** Follows each open transaction to its producer's next marker, in growing steps and around later holes. */
    private void scanAfterRange() throws LogException {
        followed.putAll(open);
        long logEnd = log.writtenEndOffset();
        long from = afterHoles(endOffset);
        while (from < logEnd && !followed.isEmpty()) {
            long to = Math.min(logEnd, from + Math.max(FIRST_SCAN_OFFSETS, from - endOffset));
            for (Hole hole : log.holes()) {
                to = hole.baseOffset() > from ? Math.min(to, hole.baseOffset()) : to;
            }
            log.replayBatches(from, to, this::follow);
            from = afterHoles(to);
        }
    }

    private void follow(ByteBuffer headers, int at) {
        long producerId = BatchHeader.producerId(headers, at);
        LostTransaction.Builder one = followed.get(producerId);
        if (one == null) {
            return;
        }
        TransactionMarker marker = TransactionMarker.decode(headers, at);
        int laterEpochs = BatchHeader.producerEpoch(headers, at) - one.getProducerEpoch();
        boolean mayBelong = BatchHeader.isTransactional(headers, at) && laterEpochs <= (marker == null ? 0 : 1);
        if (mayBelong && !one.hasNextOffset()) {
            one.setNextOffset(BatchHeader.baseOffset(headers, at));
        }
        if (mayBelong && marker != null) {
            one.setNextMarker(marker.commit() ? LOST_TRANSACTION_OUTCOME_COMMIT : LOST_TRANSACTION_OUTCOME_ABORT);
            if (laterEpochs
                    == 1) { // T6: this marker ends the epoch. T8: one in the same epoch may end a later transaction.
                one.setKnownOutcome(LOST_TRANSACTION_OUTCOME_CONTINUE);
            }
        }
        if (!mayBelong || marker != null) {
            followed.remove(producerId);
        }
    }

    /** A snapshot after the range was taken while the range was intact, so it has the true outcomes (T17). */
    private void consultSnapshot() throws LogException {
        Optional<ProducerSnapshot> snapshot = log.latestProducerSnapshot().filter(one -> one.endOffset() >= endOffset);
        if (open.isEmpty() || snapshot.isEmpty()) {
            return;
        }
        ProducerStates states = ProducerStates.decode(snapshot.get().state());
        Transactions transactions = states.transactions();
        if (transactions == null) {
            return;
        }
        AbortedRanges.View view = transactions.aborted().view();
        List<AbortedRange> aborted = new ArrayList<>(view.inMemory(baseOffset, baseOffset));
        try {
            for (AbortedRanges.File file : view.files(baseOffset, baseOffset)) {
                aborted.addAll(
                        log.abortedFiles().read(file.startOffset(), file.endOffset(), baseOffset, baseOffset + 1));
            }
        } catch (LogException e) { // The file could only be rebuilt from the lost range.
            return;
        }
        open.values()
                .forEach(one -> one.setKnownOutcome(
                        one.getNextMarker() == LOST_TRANSACTION_OUTCOME_COMMIT
                                ? LOST_TRANSACTION_OUTCOME_CONTINUE
                                : LOST_TRANSACTION_OUTCOME_COMMIT));
        for (AbortedRange range : aborted) {
            LostTransaction.Builder one = open.get(range.producerId());
            if (one != null && range.firstOffset() < baseOffset) {
                one.setKnownOutcome(
                        range.markerOffset() < endOffset
                                ? LOST_TRANSACTION_OUTCOME_ABORT
                                : LOST_TRANSACTION_OUTCOME_CONTINUE);
            }
        }
        for (var running : states.openTransactions()) {
            LostTransaction.Builder one = open.get(running.producerId());
            if (one != null && running.firstOffset() < baseOffset) {
                one.setKnownOutcome(LOST_TRANSACTION_OUTCOME_CONTINUE);
            }
        }
    }
}
