// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * The policy that a {@link Subscription} applies when its listener or transformer throws an exception. <i>Immutable.</i>
 *
 * @param times the maximum number of retries after the first attempt
 * @param firstPause the backoff before the first retry; it doubles with each retry, up to one minute
 * @param then the action after the last attempt has failed
 * @param deadLetterTopic the topic for {@link Then#DEAD_LETTER}; otherwise empty
 * @param notRetried the exceptions to which that action applies at once
 */
public record Retry(
        int times, Duration firstPause, Then then, String deadLetterTopic, Set<Class<? extends Throwable>> notRetried) {
    /** Neither retries nor skips: the first exception ends the subscription. */
    public static final Retry NONE = new Retry(0, Duration.ZERO, Then.STOP, "", Set.of());

    /** The action after the last attempt to process a record has failed. */
    public enum Then {
        /**
         * The subscription ends with the listener's exception. The record is not committed, so the group reads it
         * again.
         */
        STOP,
        /** The subscription logs a warning and treats the record as processed. */
        SKIP,
        /** The subscription writes the record to a dead-letter topic and then treats it as processed. */
        DEAD_LETTER
    }

    public Retry {
        notRetried = Set.copyOf(notRetried);
        if (times < 0 || firstPause.isNegative()) {
            throw new IllegalArgumentException(
                    "times " + times + " and firstPause " + firstPause + " must not be negative");
        }
        if (then == Then.DEAD_LETTER && deadLetterTopic.isEmpty()) {
            throw new IllegalArgumentException("the dead-letter topic's name is empty");
        }
    }

    /**
     * Returns a policy that retries up to {@code times} times with exponential backoff and then ends the subscription.
     * Use {@link #thenDeadLetter} or {@link #thenSkip} to continue instead.
     *
     * @throws IllegalArgumentException if an argument is negative
     */
    public static Retry exponential(int times, Duration firstPause) {
        return new Retry(times, firstPause, Then.STOP, "", Set.of());
    }

    /**
     * Returns a copy that writes a record to a dead-letter topic after its last attempt. The subscription creates the
     * topic if it is missing. It ends if that is not permitted or the topic refuses every write, and it retries while the
     * topic is unavailable.
     *
     * <p>The key, value and headers are preserved. These headers are added, all as text: {@code varve.dlq.topic},
     * {@code varve.dlq.partition}, {@code varve.dlq.offset}, {@code varve.dlq.timestamp} (in milliseconds),
     * {@code varve.dlq.group}, {@code varve.dlq.attempts}, {@code varve.dlq.error} (the exception's class) and
     * {@code varve.dlq.message} (up to 1,000 characters). If the topic refuses the record's size or content, the dead
     * letter has only these headers, and {@code varve.dlq.omitted}.
     *
     * <p>The subscription also reads the topic {@code redrive.GROUP}, once {@code varve group redrive} has created it. Its records reach the
     * listener with their original topic, partition, offset and timestamp.
     *
     * @throws IllegalArgumentException if the topic name is empty
     */
    public Retry thenDeadLetter(String topic) {
        return new Retry(times, firstPause, Then.DEAD_LETTER, topic, notRetried);
    }

    /** Returns a copy that skips a record after its last attempt. */
    public Retry thenSkip() {
        return new Retry(times, firstPause, Then.SKIP, "", notRetried);
    }

    /**
     * Returns a copy that does not retry after these exceptions, their subclasses, or an exception that one of them has caused. A record
     * that cannot be deserialized is never retried.
     */
    @SafeVarargs
    public final Retry notFor(Class<? extends Throwable>... types) {
        Set<Class<? extends Throwable>> all = new HashSet<>(notRetried);
        for (Class<? extends Throwable> type : types) {
            all.add(type);
        }
        return new Retry(times, firstPause, then, deadLetterTopic, all);
    }
}
