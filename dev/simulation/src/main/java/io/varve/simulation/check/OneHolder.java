// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.proto.coordinator.v1.StoredState;
import io.varve.queue.core.Ack;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.Receipt;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * A record has one holder per state epoch, and with stored locks across epochs (I39). This check follows each lock from the deliveries and
 * acknowledgements that cross a leader's boundary, so it also knows which locks have ended in a failure (I42).
 */
final class OneHolder extends QueueInvariant {
    /** The fastest monotonic clock takes this much virtual time for one of its milliseconds. */
    private static final long FASTEST_MILLI_NANOS = 833_333;

    private static final class Lock {
        final Acquisition acquisition;
        final Object session;
        long deadlineMillis;
        long earliestEndNanos;

        /** Whether the holder has given it up, or has lost its connection. */
        boolean mayHaveEnded;

        boolean mayBeReturned;

        Lock(Acquisition acquisition, Object session) {
            this.acquisition = acquisition;
            this.session = session;
            extend(acquisition.at());
        }

        void extend(QueueEvents.Moment from) {
            deadlineMillis = from.steadyMillis() + acquisition.lockMillis();
            earliestEndNanos = from.virtualNanos() + (acquisition.lockMillis() - 2) * FASTEST_MILLI_NANOS;
        }

        boolean isNewerThan(Receipt other) {
            return epoch() == other.stateEpoch() && acquisition.receipt().acquisition() > other.acquisition();
        }

        long epoch() {
            return acquisition.receipt().stateEpoch();
        }
    }

    private record Place(QueuePartition partition, long offset) {}

    private record StoredLock(Place place, Receipt receipt) {}

    private final FailuresStay failures;
    private final Map<Place, NavigableMap<Long, Lock>> locks = new HashMap<>(); // the latest of each epoch
    private final Set<StoredLock> storedLocks = new HashSet<>();
    private final Set<Object> disconnected = new HashSet<>();

    OneHolder(Evidence evidence, FailuresStay failures) {
        super("I39", evidence);
        this.failures = failures;
    }

    @Override
    void reopened(QueueHistory history) {
        locks.keySet().removeIf(place -> place.partition().equals(history.partition));
    }

    @Override
    void stored(QueueHistory history, QueueHistory.State before, QueueHistory.State after) {
        after.changed().forEach((offset, run) -> {
            if (run.getState() == StoredState.STORED_STATE_ACQUIRED) {
                Receipt receipt = new Receipt(run.getLockEpoch(), run.getAcquisition());
                storedLocks.add(new StoredLock(new Place(history.partition, offset), receipt));
            }
        });
    }

    void given(QueueHistory history, Acquisition next, Object session) {
        Place place = new Place(history.partition, next.offset());
        boolean storesLocks = history.settings.mode().storesLocks();
        if (storesLocks
                && !storedLocks.contains(new StoredLock(place, next.receipt()))
                && !truth.isExpired(history, next.offset())) {
            fail(history, next.offset(), "is delivered with " + next.receipt() + ", which was never stored");
        }
        NavigableMap<Long, Lock> byEpoch = locks.computeIfAbsent(place, absent -> new TreeMap<>());
        Map.Entry<Long, Lock> previous = byEpoch.floorEntry(next.receipt().stateEpoch());
        if (previous != null && previous.getValue().isNewerThan(next.receipt())) {
            return; // The lock has expired while a poll waited for other partitions.
        }
        byEpoch.put(next.receipt().stateEpoch(), new Lock(next, session));
        if (previous == null
                || truth.isExempt(
                        history, next.offset(), previous.getValue().acquisition.receipt())) {
            return;
        }
        Lock lock = previous.getValue();
        boolean isSameEpoch = lock.epoch() == next.receipt().stateEpoch();
        boolean isEarly = isSameEpoch
                ? next.at().steadyMillis() < lock.deadlineMillis
                : storesLocks && next.at().virtualNanos() < lock.earliestEndNanos;
        if (isEarly && !lock.mayHaveEnded && !disconnected.contains(lock.session)) {
            fail(history, next.offset(), "is given out as " + next + " while it is locked by " + lock.acquisition);
        } else if (isSameEpoch && !lock.mayBeReturned) {
            failures.redelivered(history, lock.acquisition, next);
        }
    }

    void disconnected(Object session) {
        disconnected.add(session);
    }

    /** Returns what to run if the leader confirms the acknowledgement of this offset. */
    Runnable acknowledging(
            QueueHistory history, Object session, long offset, Ack ack, Supplier<QueueEvents.Moment> clock) {
        QueueEvents.Moment arrival = clock.get();
        Runnable confirmed = () -> {};
        for (Lock lock : locks.getOrDefault(new Place(history.partition, offset), Collections.emptyNavigableMap())
                .values()) {
            if (ack.receipt() == null
                    ? lock.session != session
                    : !lock.acquisition.receipt().equals(ack.receipt())) {
                continue;
            }
            // Only the clock of the process that gave out the lock can be compared with its deadline.
            boolean isHeld =
                    lock.session == session && !lock.mayHaveEnded && arrival.steadyMillis() < lock.deadlineMillis;
            lock.mayHaveEnded |= ack.action() != Ack.Action.RENEW;
            lock.mayBeReturned |= ack.action() == Ack.Action.RETURN;
            if (isHeld) {
                confirmed = () -> confirmed(history, lock, ack, arrival, clock.get());
            }
        }
        return confirmed;
    }

    private void confirmed(
            QueueHistory history, Lock lock, Ack ack, QueueEvents.Moment arrival, QueueEvents.Moment now) {
        QueueHistory.State state = history.state;
        if (state == null || state.head().getStateEpoch() != lock.epoch()) {
            return; // Another core may have answered.
        }
        if (ack.action() == Ack.Action.RENEW
                && arrival.steadyMillis() + lock.acquisition.lockMillis() > lock.deadlineMillis) {
            lock.extend(arrival);
        } else if (ack.action() == Ack.Action.RELEASE) {
            failures.released(history, state, lock.acquisition, ack, arrival.wallMillis(), now.latestWallMillis());
        }
    }
}
