// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.queue.core.Ack;
import io.varve.queue.core.Receipt;

/** An invariant of queues. It cannot fail for an offset that is exempt. */
abstract class QueueInvariant {
    final QueueTruth truth;
    private final Evidence evidence;
    private final String id;

    /** One record of a grant. */
    record Acquisition(long offset, int deliveryCount, Receipt receipt, int lockMillis, QueueEvents.Moment at) {}

    QueueInvariant(String id, Evidence evidence) {
        this.id = id;
        this.evidence = evidence;
        this.truth = evidence.queues;
    }

    final void fail(QueueHistory history, long offset, String text) {
        if (!truth.isExempt(history, offset)) {
            evidence.report(id, history.log, history.describe(offset) + " " + text);
        }
    }

    /** The state is opened after its loss. State epochs may repeat, because they are offsets of the coordinator's log. */
    void reopened(QueueHistory history) {}

    /** A write or an open is committed. */
    void stored(QueueHistory history, QueueHistory.State before, QueueHistory.State after) {}

    /** The record was unfinished or unread in the previous committed state, and is done in the new one. */
    void finished(QueueHistory history, long offset, QueueHistory.State before) {}

    /** A core has acquired the record. It may have to store its state before it delivers it. */
    void acquired(QueueHistory history, QueueHistory.State state, Acquisition acquisition) {}

    /** The record leaves the core for a worker. */
    void delivered(QueueHistory history, QueueHistory.State state, Acquisition acquisition) {}

    /** A leader has confirmed an acknowledgement of the record. */
    void confirmed(QueueHistory history, QueueHistory.State state, long offset, Ack ack) {}
}
