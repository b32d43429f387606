// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.queue.core.QueueObserver.Outcome;

/** Follows the log start offset. Unfinished records below it are lost, and count as done (Q16). */
final class LogStartTracker {
    private final CoreContext context;
    private final RunTable table;
    private final StateWriter writer;
    private final Transitions transitions;
    private final HeadReader head;
    private long logStartOffset;
    private long expired;

    LogStartTracker(CoreContext context, RunTable table, StateWriter writer, Transitions transitions, HeadReader head) {
        this.context = context;
        this.table = table;
        this.writer = writer;
        this.transitions = transitions;
        this.head = head;
    }

    void load(QueueHead stored) {
        expired = stored.getExpired();
    }

    long logStartOffset() {
        return logStartOffset;
    }

    /** Returns the number of offsets that have expired since the queue was created or reset. */
    long expired() {
        return expired;
    }

    void refresh() {
        advanceTo(context.port.logStartOffset());
    }

    void advanceTo(long startOffset) {
        if (startOffset <= logStartOffset) {
            return;
        }
        for (Run run : table.cut(logStartOffset, startOffset - 1)) {
            if (run.state != Run.State.DEAD) { // A dead record still gets its dead letter (Q12).
                expired += run.count();
                transitions.finish(run, Outcome.EXPIRED);
            }
        }
        table.endScan(logStartOffset, startOffset - 1);
        logStartOffset = startOffset;
        if (startOffset > head.endOffset()) {
            expired += startOffset - head.endOffset();
            context.observer.outcome(head.endOffset(), startOffset - 1, Outcome.EXPIRED);
            head.seek(startOffset, 0);
            writer.request(false);
        }
    }
}
