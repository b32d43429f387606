// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.queue.core.Ack;
import io.varve.queue.core.QueuePartition;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** An accept or a reject is confirmed only once it is committed, and no core of that or a later state epoch acquires the record again (I40). */
final class AcksStay extends QueueInvariant {
    /** The last committed state of each state epoch. */
    private final Map<QueuePartition, NavigableMap<Long, QueueHistory.State>> byEpoch = new HashMap<>();

    AcksStay(Evidence evidence) {
        super("I40", evidence);
    }

    @Override
    void reopened(QueueHistory history) {
        byEpoch.remove(history.partition);
    }

    @Override
    void stored(QueueHistory history, QueueHistory.State before, QueueHistory.State after) {
        byEpoch.computeIfAbsent(history.partition, absent -> new TreeMap<>())
                .put(after.head().getStateEpoch(), after);
        long end = after.head().getEndOffset();
        if (end < before.head().getEndOffset()) {
            fail(
                    history,
                    end,
                    "is unread again, after the end offset " + before.head().getEndOffset() + " was stored");
        }
        for (long offset : after.changed().keySet()) {
            if (before.isDone(offset) || (before.isDead(offset) && !after.isDead(offset))) {
                fail(
                        history,
                        offset,
                        "was stored as done or dead, and is now "
                                + after.unfinished().get(offset));
            }
        }
    }

    @Override
    void acquired(QueueHistory history, QueueHistory.State state, Acquisition acquisition) {
        Map.Entry<Long, QueueHistory.State> known = byEpoch.getOrDefault(
                        history.partition, Collections.emptyNavigableMap())
                .floorEntry(acquisition.receipt().stateEpoch());
        if (known != null && known.getValue().isSettled(acquisition.offset())) {
            fail(
                    history,
                    acquisition.offset(),
                    "is acquired with " + acquisition.receipt() + ", but was done or dead in state epoch "
                            + known.getKey());
        }
    }

    @Override
    void confirmed(QueueHistory history, QueueHistory.State state, long offset, Ack ack) {
        boolean isFinal = ack.action() == Ack.Action.ACCEPT || ack.action() == Ack.Action.REJECT;
        if (isFinal && !state.isSettled(offset) && !truth.isExpired(history, offset)) {
            fail(history, offset, "is neither done nor dead in the committed state, but " + ack + " is confirmed");
        }
    }
}
