// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

/**
 * Bounds on memory, for the whole node; on direct memory unless a parameter says otherwise. <i>Immutable.</i>
 *
 * @param chunkBudgetBytes batches received and not yet acknowledged
 * @param readBudgetBytes batches read and not yet taken by a socket
 * @param tailCacheBytes the newest batches of all partitions, kept for readers at the tail
 * @param maxBatchBytes the largest batch that any topic may allow
 * @param baseBatchBytes the same for MQTT and internal topics; its default does not depend on the memory
 * @param queuePendingBytes the heap for the unfinished records of queues
 * @param stateBytes the heap for all stored state
 */
public record MemoryConfig(
        long chunkBudgetBytes,
        long readBudgetBytes,
        long tailCacheBytes,
        int maxBatchBytes,
        int baseBatchBytes,
        long queuePendingBytes,
        long stateBytes) {}
