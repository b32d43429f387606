// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * What compaction must know of a replica's transactions and producers, at one moment (T19).
 *
 * @param producerIds the producers that the replica remembers, in any order
 */
@SuppressWarnings("ArrayRecordComponent")
public record StableLog(long lastStableOffset, long[] producerIds) {}
