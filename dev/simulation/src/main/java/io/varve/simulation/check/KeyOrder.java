// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import java.nio.ByteBuffer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An ordered queue delivers no record while an earlier one of its key is unfinished in the committed state (I44). */
final class KeyOrder extends QueueInvariant {
    KeyOrder(Evidence evidence) {
        super("I44", evidence);
    }

    @Override
    void delivered(QueueHistory history, QueueHistory.State state, Acquisition acquisition) {
        // A new leader cannot learn the key of a record that the log no longer has.
        predecessors(history, state, acquisition.offset())
                .filter(earlier -> !truth.isGone(history, earlier) && !truth.isExempt(history, earlier))
                .findFirst()
                .ifPresent(earlier -> fail(
                        history,
                        acquisition.offset(),
                        "is delivered while offset " + earlier + " of its key is unfinished"));
    }

    /** Whether an unfinished record may hold back this one. */
    boolean isBlocked(QueueHistory history, QueueHistory.State state, long offset) {
        return predecessors(history, state, offset).findAny().isPresent();
    }

    private Stream<Long> predecessors(QueueHistory history, QueueHistory.State state, long offset) {
        ByteBuffer key = history.settings.mode().isOrdered() ? key(history, offset) : null;
        return key == null
                ? Stream.empty()
                : state.unfinished().headMap(offset).keySet().stream()
                        .filter(earlier -> key.equals(key(history, earlier)));
    }

    private @Nullable ByteBuffer key(QueueHistory history, long offset) {
        QueueTruth.Stored record = truth.record(history.log, offset);
        return record == null ? null : record.key();
    }
}
