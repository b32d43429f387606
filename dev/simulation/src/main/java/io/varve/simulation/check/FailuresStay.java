// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.proto.coordinator.v1.StoredRun;
import io.varve.queue.core.Ack;
import io.varve.queue.core.QueueSettings;

/** Every failure is stored before the next delivery. Stored failures never fall or pass the limit, and nothing is acquired before it is due (I42). */
final class FailuresStay extends QueueInvariant {
    FailuresStay(Evidence evidence) {
        super("I42", evidence);
    }

    @Override
    void stored(QueueHistory history, QueueHistory.State before, QueueHistory.State after) {
        int limit = history.settings.deliveryLimit();
        after.changed().forEach((offset, run) -> {
            int failures = run.getFailures();
            if (failures < before.failures(offset)) {
                fail(history, offset, "had " + before.failures(offset) + " failures, and has " + failures + " now");
            } else if (limit > 0 && failures >= (after.isDead(offset) ? limit + 1 : limit)) {
                fail(history, offset, "has " + failures + " failures with a limit of " + limit + ": " + run.getState());
            }
        });
    }

    @Override
    void acquired(QueueHistory history, QueueHistory.State state, Acquisition acquisition) {
        long offset = acquisition.offset();
        QueueTruth.Stored record = truth.record(history.log, offset);
        // An earlier leader may have found the record due by its own clock.
        if (record != null && history.settings.mode().hasDelays() && record.dueMillis() > truth.latestWallMillis) {
            fail(history, offset, "is acquired at " + truth.latestWallMillis + ", but is due at " + record.dueMillis());
        }
        if (state.head().getStateEpoch() != acquisition.receipt().stateEpoch()) {
            return;
        }
        StoredRun run = state.unfinished().get(offset);
        long now = acquisition.at().latestWallMillis();
        if (run != null && run.getDueMs() > now) {
            fail(history, offset, "is acquired at " + now + ", but its stored due time is " + run.getDueMs());
        } else if (acquisition.deliveryCount() <= state.failures(offset)) {
            fail(
                    history,
                    offset,
                    "has " + state.failures(offset) + " stored failures, and is acquired as " + acquisition);
        }
    }

    @Override
    void delivered(QueueHistory history, QueueHistory.State state, Acquisition acquisition) {
        long offset = acquisition.offset();
        int limit = history.settings.deliveryLimit();
        if (limit > 0 && acquisition.deliveryCount() > limit) {
            fail(history, offset, "has delivery " + acquisition.deliveryCount() + ", but the limit is " + limit);
        } else if (!state.isSettled(offset) && state.failures(offset) < acquisition.deliveryCount() - 1) {
            fail(
                    history,
                    offset,
                    "has delivery " + acquisition.deliveryCount() + " after " + state.failures(offset)
                            + " stored failures");
        }
    }

    /** The same core delivers a record again whose lock has ended in a failure. */
    void redelivered(QueueHistory history, Acquisition failed, Acquisition next) {
        if (next.deliveryCount() <= failed.deliveryCount()) {
            fail(history, next.offset(), "has failed as " + failed + ", and is delivered as " + next);
        }
    }

    /** The core that gave out a lock has confirmed its release. Jitter only lengthens the back-off. */
    void released(
            QueueHistory history,
            QueueHistory.State state,
            Acquisition lock,
            Ack ack,
            long arrivalMillis,
            long nowMillis) {
        long offset = lock.offset();
        if (state.isSettled(offset) || truth.isExpired(history, offset)) {
            return;
        }
        QueueSettings.Backoff backoff = history.settings.backoff();
        long doubled = Math.min(backoff.maxMillis(), backoff.firstMillis() << Math.min(lock.deliveryCount() - 1, 20));
        long earliest = arrivalMillis + (ack.millis() == Ack.DEFAULT_MILLIS ? doubled : ack.millis());
        StoredRun run = state.unfinished().get(offset);
        if (run == null || run.getFailures() < lock.deliveryCount()) {
            fail(history, offset, "has " + state.failures(offset) + " stored failures after the release of " + lock);
        } else if (Math.max(run.getDueMs(), nowMillis) < earliest) {
            fail(history, offset, "is due at " + run.getDueMs() + " after its release, instead of " + earliest);
        }
    }
}
