// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import org.jspecify.annotations.Nullable;

/**
 * A worker's decision about consecutive offsets, including the last (Q6). <i>Immutable.</i>
 *
 * @param receipt null for Kafka's share consumers, whose session identifies the holder
 * @param millis for RELEASE the delay, or {@link #DEFAULT_MILLIS} for the back-off; for RENEW the lock duration, or that value for the previous one
 * @param reason why the records failed; may be empty
 */
public record Ack(
        long firstOffset,
        long lastOffset,
        Action action,
        @Nullable Receipt receipt,
        long millis,
        String reason) {
    public static final long DEFAULT_MILLIS = -1;

    public enum Action {
        ACCEPT,
        RELEASE,
        REJECT,
        RENEW,
        /** The worker never started on the records, so no failure is counted. */
        RETURN
    }

    public static Ack of(long firstOffset, long lastOffset, Action action, @Nullable Receipt receipt) {
        return new Ack(firstOffset, lastOffset, action, receipt, DEFAULT_MILLIS, "");
    }
}
