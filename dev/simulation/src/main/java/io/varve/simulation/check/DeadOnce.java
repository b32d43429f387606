// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

/** Only a rejected record, or one at the delivery limit, is dead. Once it is done it has exactly one copy, if the queue has a target (I43). */
final class DeadOnce extends QueueInvariant {
    DeadOnce(Evidence evidence) {
        super("I43", evidence);
    }

    @Override
    void reopened(QueueHistory history) {
        history.copies.clear();
        history.everDead.clear();
    }

    @Override
    void stored(QueueHistory history, QueueHistory.State before, QueueHistory.State after) {
        for (long offset : after.changed().keySet()) {
            QueueTruth.Stored record =
                    after.isDead(offset) && history.everDead.add(offset) ? truth.record(history.log, offset) : null;
            if (record != null && !history.mayBeDead(offset, record.batchId())) {
                fail(history, offset, "is dead, although it was not rejected and is below the delivery limit");
            }
        }
    }

    /** A dead letter is committed. */
    void copied(QueueHistory history, long offset) {
        int copies = history.copies.merge(offset, 1, Integer::sum);
        if (history.uncountedCopies.contains(offset)) {
            return;
        }
        if (!history.everDead.contains(offset)) { // Q12
            fail(history, offset, "has a dead letter, but was never stored as dead");
        } else if (copies > 1) {
            fail(history, offset, "has " + copies + " dead letters");
        }
    }

    @Override
    void finished(QueueHistory history, long offset, QueueHistory.State before) {
        if (history.settings.deadLetterTopic() == null || history.copies.containsKey(offset)) {
            return;
        }
        QueueTruth.Stored record = truth.record(history.log, offset);
        boolean hasOtherEnd = record == null
                || truth.isGone(history, offset)
                || !history.mayBeDead(offset, record.batchId())
                || history.decisions(offset, record.batchId()).isAccepted;
        if (before.isDead(offset) || !hasOtherEnd) {
            fail(history, offset, "was dead and is done, but has no dead letter");
        }
    }
}
