// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * The result of a lookup by time: the offset of the first record at or after that time, the record's timestamp in milliseconds since the
 * Unix epoch, and the leader epoch of its batch.
 *
 * <p><i>Immutable.</i>
 */
public record TimestampOffset(long offset, long timestampMillis, int leaderEpoch) {}
