// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.group.GroupSettings;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorExecutor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;

/**
 * The clock, the timer and the executor of Kafka's state machine, all on the timers of its core. What it would like to have done by another thread is done
 * by the next turn: nothing it asks for takes longer than an operation.
 */
final class KafkaTimers implements Time, CoordinatorTimer<CoordinatorRecord>, CoordinatorExecutor<CoordinatorRecord> {
    private static final long RETRY_MILLIS = 500;
    private static final String TASK = "task ";

    /** Kafka's key for the timer that deletes expired offsets. */
    private static final String OFFSET_EXPIRY = "expire-group-metadata";

    /** Turns the result of a timer's operation into a step. */
    interface Steps {
        Step<Done> of(String key, long delayMillis, CoordinatorResult<Void, CoordinatorRecord> result);
    }

    private final Timers timers;
    private final Steps steps;
    private long offsetRetentionMillis;
    private boolean isExpiringOffsets;

    KafkaTimers(Timers timers, Steps steps) {
        this.timers = timers;
        this.steps = steps;
    }

    // ---- the clock

    /** Returns this clock, for a state machine that keeps idle groups' offsets this long. */
    Time forOffsetRetention(long millis) {
        offsetRetentionMillis = millis;
        return this;
    }

    /** Kafka reads one clock both to stamp and to expire, but offsets must expire by their age (K7). */
    @Override
    public long milliseconds() {
        return isExpiringOffsets ? timers.ages().nowFor(offsetRetentionMillis) : timers.wallMillis();
    }

    @Override
    public long nanoseconds() {
        return TimeUnit.MILLISECONDS.toNanos(timers.steadyMillis());
    }

    @Override
    public void sleep(long ms) {
        throw new UnsupportedOperationException("a state machine does not wait");
    }

    @Override
    public void waitObject(Object obj, Supplier<Boolean> condition, long deadlineMs) {
        throw new UnsupportedOperationException("a state machine does not wait");
    }

    // ---- the timer

    @Override
    public void schedule(
            String key, long delay, TimeUnit unit, boolean retry, TimeoutOperation<CoordinatorRecord> operation) {
        schedule(key, delay, unit, retry, unit.convert(RETRY_MILLIS, TimeUnit.MILLISECONDS), operation);
    }

    @Override
    public void schedule(
            String key,
            long delay,
            TimeUnit unit,
            boolean retry,
            long retryBackoff,
            TimeoutOperation<CoordinatorRecord> operation) {
        timers.set(
                key,
                unit.toMillis(delay),
                retry ? unit.toMillis(retryBackoff) : -1,
                () -> steps.of(key, unit.toMillis(delay), run(key, operation)));
    }

    private CoordinatorResult<Void, CoordinatorRecord> run(String key, TimeoutOperation<CoordinatorRecord> operation) {
        isExpiringOffsets = key.equals(OFFSET_EXPIRY);
        try {
            var result = operation.generateRecords();
            if (isExpiringOffsets) {
                result.records().removeIf(KafkaTimers::isOfRedrive);
            }
            return result;
        } finally {
            isExpiringOffsets = false;
        }
    }

    private static boolean isOfRedrive(CoordinatorRecord record) {
        return (record.key() instanceof OffsetCommitKey offset && GroupSettings.isRedriveProgress(offset.group()))
                || (record.key() instanceof GroupMetadataKey group && GroupSettings.isRedriveProgress(group.group()));
    }

    @Override
    public void scheduleIfAbsent(
            String key, long delay, TimeUnit unit, boolean retry, TimeoutOperation<CoordinatorRecord> operation) {
        if (!timers.isSet(key)) {
            schedule(key, delay, unit, retry, operation);
        }
    }

    @Override
    public void cancel(String key) {
        timers.cancel(key);
        timers.cancel(TASK + key);
    }

    @Override
    public boolean isScheduled(String key) {
        return timers.isSet(key) || timers.isSet(TASK + key);
    }

    // ---- the executor

    @Override
    public <R> boolean schedule(String key, TaskRunnable<R> task, TaskOperation<CoordinatorRecord, R> operation) {
        if (timers.isSet(TASK + key)) {
            return false;
        }
        timers.set(TASK + key, 0, -1, () -> {
            R result = null;
            Throwable failure = null;
            try {
                result = task.run();
            } catch (Throwable t) {
                failure = t;
            }
            return steps.of(TASK + key, 0, operation.onComplete(result, failure));
        });
        return true;
    }
}
