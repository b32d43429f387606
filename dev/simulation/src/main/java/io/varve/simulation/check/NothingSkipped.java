// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

/**
 * A done record was accepted, copied, discarded, expired, compacted away or aborted (I41). Conversely, a queue acquires only committed records that
 * its isolation level shows (Q6, Q19).
 */
final class NothingSkipped extends QueueInvariant {
    NothingSkipped(Evidence evidence) {
        super("I41", evidence);
    }

    @Override
    void finished(QueueHistory history, long offset, QueueHistory.State before) {
        check(history, offset);
    }

    /** Checks every done record, because none may inherit "done" from a lost record at its offset (Q18). */
    void checkAll(QueueHistory history, QueueHistory.State state) {
        for (long offset : truth.offsets(
                        history.log, history.startOffset, state.head().getEndOffset())
                .toArray()) {
            if (state.isDone(offset) && truth.record(history.log, offset) != null) {
                check(history, offset);
            }
        }
    }

    private void check(QueueHistory history, long offset) {
        if (truth.isGone(history, offset)) {
            return;
        }
        QueueTruth.Stored record = truth.record(history.log, offset);
        if (record == null) {
            fail(history, offset, "is done, but not committed");
        } else if (!isHidden(history, record)
                && !history.decisions(offset, record.batchId()).isAccepted
                && !history.mayBeDead(offset, record.batchId())) {
            int acquisitions = history.decisions(offset, record.batchId()).acquisitions;
            fail(history, offset, "is done after " + acquisitions + " acquisitions, without an accept or a reject");
        }
    }

    @Override
    void acquired(QueueHistory history, QueueHistory.State state, Acquisition acquisition) {
        QueueTruth.Stored record = truth.record(history.log, acquisition.offset());
        if (record == null
                || isHidden(history, record)
                || (history.settings.mode().readsCommitted()
                        && record.outcome() == TransactionTruth.Outcome.UNDECIDED)) {
            fail(history, acquisition.offset(), "is acquired, but is " + (record == null ? "not committed" : record));
        }
    }

    static boolean isHidden(QueueHistory history, QueueTruth.Stored record) {
        return record.isControl()
                || (history.settings.mode().readsCommitted() && record.outcome() == TransactionTruth.Outcome.ABORTED);
    }
}
