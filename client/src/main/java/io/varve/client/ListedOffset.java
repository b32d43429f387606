// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * The result of an offset lookup. <i>Immutable.</i>
 *
 * @param timestampMs the timestamp of the record that a lookup by time found. It is {@link #NO_TIMESTAMP} for other
 *     lookups, and if all records are older than the requested time, in which case the offset is the high watermark
 */
public record ListedOffset(long offset, long timestampMs, int leaderEpoch) {
    /** The value of {@link #timestampMs()} if the result has no timestamp. */
    public static final long NO_TIMESTAMP = -1;
}
