// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.replication.Delivery;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.mirror.Batch;
import io.varve.simulation.mirror.Batch.Kind;
import io.varve.storage.AbortedRange;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Checks that reads and lookups equal those of an untiered log (I54). */
final class ReadChecks {
    private final TierChecks checks;

    ReadChecks(TierChecks checks) {
        this.checks = checks;
    }

    /** @param trimmed the acknowledged trim that the leader had to know when the read began */
    void delivered(TierLog log, ReadRequest request, long position, Delivery delivery, ByteBuffer bytes, long trimmed) {
        History history = log.historyOf(delivery.leaderEpoch());
        List<Batch> batches;
        try {
            BatchId.checked(bytes);
            batches = History.decode(bytes);
        } catch (RuntimeException e) {
            fail(log, "delivers damaged batches at offset " + position + ": " + e);
            return;
        }
        long next = position;
        for (Batch batch : batches) {
            if (batch.baseOffset() > next || batch.endOffset() <= next || !history.has(batch)) {
                fail(log, "delivers " + batch + " at offset " + next + ", where " + history.at(next) + " is committed");
            } else if (batch.endOffset() <= trimmed) {
                fail(log, "delivers " + batch + " after a trim to offset " + trimmed);
            }
            next = batch.endOffset();
        }
        if (delivery.nextOffset() != next) {
            fail(log, "moves a reader to offset " + delivery.nextOffset() + " after batches that end at " + next);
        } else if (delivery.logStartOffset() > checks.deletableOffset(log)) {
            fail(
                    log,
                    "reports the log start " + delivery.logStartOffset() + " instead of "
                            + checks.deletableOffset(log));
        } else if (request.isolation() == ReadIsolation.COMMITTED) {
            checkOutcomes(log, history, batches, delivery.aborted());
        }
    }

    /** Filters as Kafka's consumer does. */
    private void checkOutcomes(TierLog log, History history, List<Batch> batches, List<AbortedRange> aborted) {
        Deque<AbortedRange> ranges = new ArrayDeque<>(aborted);
        Set<Long> aborting = new HashSet<>();
        for (Batch batch : batches) {
            while (!ranges.isEmpty() && ranges.element().firstOffset() < batch.endOffset()) {
                aborting.add(ranges.remove().producerId());
            }
            if (batch.kind() == Kind.ABORT) {
                aborting.remove(batch.producerId());
            } else if (batch.kind() == Kind.TRANSACTIONAL && checks.isOutcomeChecked(log, batch)) {
                Kind seen = aborting.contains(batch.producerId()) ? Kind.ABORT : Kind.COMMIT;
                Kind marker = history.outcome(batch.baseOffset());
                if (seen != (marker == null ? log.uploadedOutcomes.get(batch.baseOffset()) : marker)) {
                    fail(
                            log,
                            "delivers " + batch + " with the aborted ranges " + aborted + ", but its marker is "
                                    + history.outcome(batch.baseOffset()));
                }
            }
        }
    }

    /** @param history what the replica regarded as committed when the read began */
    void ended(TierLog log, History history, long position, RejectReason reason, String message) {
        boolean isWrong = reason == RejectReason.OFFSET_OUT_OF_RANGE || reason == RejectReason.LOG_TRUNCATED;
        Batch previous = history.at(position - 1);
        boolean isLost = history != log.history && (previous == null || !log.history.has(previous));
        if (isWrong && position >= checks.deletableOffset(log) && position <= history.endOffset() && !isLost) {
            fail(
                    log,
                    "refuses offset " + position + " with " + reason + ", but has the offsets from "
                            + checks.deletableOffset(log) + " to " + log.history.endOffset() + ": " + message);
        }
    }

    void beginning(TierLog log, long offset, long trimmed) {
        if (offset > checks.deletableOffset(log) || offset < trimmed) {
            fail(
                    log,
                    "answers that it begins at offset " + offset + ", but its log start is from " + trimmed + " to "
                            + checks.deletableOffset(log));
        }
    }

    void found(TierLog log, int leaderEpoch, long timestampMillis, OffsetAnswer.Found answer) {
        History history = log.historyOf(leaderEpoch);
        long start = checks.deletableOffset(log);
        String text = "answers offset " + answer.offset() + " for the time " + timestampMillis;
        history.between(start, answer.offset()).stream()
                .filter(History::isData)
                .flatMap(batch -> batch.items().stream())
                .filter(item -> item.offset() >= start && item.offset() < answer.offset())
                .filter(item -> item.timestampMillis() >= timestampMillis)
                .findFirst()
                .ifPresent(item -> fail(log, text + ", which skips " + item));
        Batch batch = history.at(answer.offset());
        boolean isThere = batch != null
                && History.epochOf(batch) == answer.leaderEpoch()
                && batch.items().stream()
                        .anyMatch(item -> item.offset() == answer.offset()
                                && item.timestampMillis() == answer.timestampMillis()
                                && item.timestampMillis() >= timestampMillis);
        if (answer.timestampMillis() != OffsetAnswer.NO_TIMESTAMP && !isThere) {
            fail(log, text + " as " + answer + ", but committed is " + (batch == null ? "nothing" : batch.items()));
        }
    }

    private void fail(TierLog log, String text) {
        checks.fail("I54", log, text);
    }
}
