// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.record.BatchCheck;

/**
 * The heap of one loop's cores (M11). State is charged to the node's pool. The two caches and the messages that wait for an append are not: they
 * use what is free in the pool, and shrink as it fills, so they never cause a refusal. <i>Confined to the loop.</i>
 */
public final class MqttMemory {
    /** The answer to one fetch must fit into a cache. */
    public static final long CACHE_BYTES_MIN = 4 << 20;

    /** Every node holds this much of a decompressed batch at a time. */
    public static final int EXPANDED_BYTES_MIN = 16 << 20;

    private static final int EXPANDED_BYTES_MAX = BatchCheck.READABLE_BYTES;
    private static final long APPEND_BYTES_MIN = 8 << 20;

    private final StateMemory pool;
    private final MqttLimits limits;
    private final CoordinatorMemory shards;
    private final int loops;
    private long freeBytes;

    /** @param loops how many loops divide the node's caches */
    public MqttMemory(StateMemory pool, MqttLimits limits, CoordinatorMemory shards, int loops) {
        this.pool = pool;
        this.limits = limits;
        this.shards = shards;
        this.loops = loops;
        refresh();
    }

    /** Returns what charges the shards, and admits their new state. */
    public CoordinatorMemory shards() {
        return shards;
    }

    /** Reads the pool's free bytes for the methods below, which are called for each message. */
    public void refresh() {
        freeBytes = pool.freeBytes(StateShare.MQTT);
    }

    public boolean isFull() {
        return freeBytes <= 0;
    }

    /** Returns the size that each cache may have now. */
    public long cacheBytes() {
        return Math.min(
                limits.cacheBytes(), Math.max(CACHE_BYTES_MIN, Math.min(limits.cacheBytes(), freeBytes / 4) / loops));
    }

    /** Returns the limit for one part of a decompressed batch. It ignores the free memory, so that all subscribers receive the same records. */
    public int expandedBatchBytes() {
        return (int) Math.max(EXPANDED_BYTES_MIN, Math.min(EXPANDED_BYTES_MAX, pool.limitBytes() / 16));
    }

    /** Returns how much may wait for an append now. */
    public long appendBytes() {
        return Math.min(limits.appendBytes(), Math.max(APPEND_BYTES_MIN, freeBytes / 2));
    }
}
