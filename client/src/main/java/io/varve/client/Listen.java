// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;

/**
 * The options of a {@link Subscription}. Start with {@link #concurrency(int)}. <i>Immutable.</i>
 *
 * @param concurrency the number of threads that call the {@link RecordListener}, from 1 to 10,000
 * @param orderedBy which records are processed in order; the default is {@link Order#PARTITION}
 * @param commitEvery the interval between offset commits; the default is 1 second
 * @param onError what happens when the listener throws an exception; the default is {@link Retry#NONE}
 */
public record Listen(int concurrency, Order orderedBy, Duration commitEvery, Retry onError) {
    private static final int CONCURRENCY_MAX = 10_000;

    public Listen {
        if (concurrency < 1 || concurrency > CONCURRENCY_MAX) {
            throw new IllegalArgumentException(
                    "concurrency is " + concurrency + ", but must be from 1 to " + CONCURRENCY_MAX);
        }
        if (commitEvery.isNegative()) {
            throw new IllegalArgumentException("commitEvery " + commitEvery + " is negative");
        }
    }

    /**
     * Returns options with the given number of listener threads and defaults for everything else.
     *
     * @throws IllegalArgumentException if the number is not between 1 and 10,000
     */
    public static Listen concurrency(int threads) {
        return new Listen(threads, Order.PARTITION, Duration.ofSeconds(1), Retry.NONE);
    }

    /** Returns a copy with a different ordering guarantee. */
    public Listen orderedBy(Order order) {
        return new Listen(concurrency, order, commitEvery, onError);
    }

    /**
     * Returns a copy with a different commit interval.
     *
     * @throws IllegalArgumentException if the interval is negative
     */
    public Listen commitEvery(Duration interval) {
        return new Listen(concurrency, orderedBy, interval, onError);
    }

    /** Returns a copy with a different retry policy. */
    public Listen onError(Retry retry) {
        return new Listen(concurrency, orderedBy, commitEvery, retry);
    }
}
