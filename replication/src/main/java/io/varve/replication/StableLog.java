// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * What compaction must know of a replica's transactions and producers, at one moment (T19).
 *
 * @param producerIds the producers that the replica remembers, in any order
 * @param horizonMax the highest tombstone horizon that restarts no follower's copy (H12)
 */
@SuppressWarnings("ArrayRecordComponent")
public record StableLog(long lastStableOffset, long[] producerIds, long horizonMax) {}
