// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * The result of an offset lookup by timestamp. <i>Immutable.</i>
 *
 * @param timestampMs the timestamp of the record at the offset, in milliseconds since the Unix epoch
 * @param leaderEpoch the epoch of the leader that answered the lookup
 */
public record OffsetAndTimestamp(long offset, long timestampMs, int leaderEpoch) {}
