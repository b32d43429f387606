// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import org.jspecify.annotations.Nullable;

/**
 * How far a producer's timestamps may be from the leader's clock, in milliseconds; {@link Long#MAX_VALUE} allows any distance.
 * <i>Immutable.</i>
 *
 * @param beforeMaxMillis the topic's {@code message.timestamp.before.max.ms}
 * @param afterMaxMillis the topic's {@code message.timestamp.after.max.ms}
 */
public record TimestampBounds(long beforeMaxMillis, long afterMaxMillis) {
    /** Allows any timestamp. */
    public static final TimestampBounds NONE = new TimestampBounds(Long.MAX_VALUE, Long.MAX_VALUE);

    /** Returns why the timestamp is not allowed, or null. A record without a timestamp has -1, which is always allowed. */
    public @Nullable String problem(long timestampMillis, long nowMillis) {
        long ahead = timestampMillis - nowMillis;
        if (timestampMillis < 0) {
            return null;
        }
        if (ahead > afterMaxMillis) {
            return "timestamp " + timestampMillis + " is " + ahead
                    + " ms ahead of this node's clock, but message.timestamp.after.max.ms is " + afterMaxMillis;
        }
        if (-ahead > beforeMaxMillis) {
            return "timestamp " + timestampMillis + " is " + -ahead
                    + " ms behind this node's clock, but message.timestamp.before.max.ms is " + beforeMaxMillis;
        }
        return null;
    }
}
