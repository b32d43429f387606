// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

/**
 * The timestamps to print. They need not be in offset order, so no range of offsets can stand for them. Immutable.
 *
 * @param toMillis exclusive
 */
record TimeRange(long fromMillis, long toMillis) {

    /** A position that is not a time sets no limit. */
    static TimeRange of(Position from, Position to) {
        return new TimeRange(
                from instanceof Position.Time first ? first.instant().toEpochMilli() : Long.MIN_VALUE,
                to instanceof Position.Time last ? last.instant().toEpochMilli() : Long.MAX_VALUE);
    }

    boolean contains(long timestampMillis) {
        return timestampMillis >= fromMillis && (timestampMillis < toMillis || toMillis == Long.MAX_VALUE);
    }
}
