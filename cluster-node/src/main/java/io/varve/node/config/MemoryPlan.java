// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.netty.util.internal.PlatformDependent;
import io.varve.broker.admin.BatchLimit;
import io.varve.record.Sizes;
import io.varve.replication.port.PushBudget;

/**
 * Divides the JVM's two limits into the default sizes of a node's budgets (ADR 15). The direct memory that it leaves is for unread frames, Raft,
 * heartbeats and the buffer pool's fragmentation; the heap that it leaves is for code, requests, compaction and the garbage collector.
 * <i>Immutable.</i>
 */
public record MemoryPlan(long heapBytes, long directBytes) {
    private static final long MIB = 1 << 20;

    /** The highest {@code max.batch.bytes}. Every node accepts this much from its peers, because a larger node may have stored such a batch. */
    public static final int BATCH_BYTES_MAX = 64 << 20;

    /** The plan of this process. */
    public static final MemoryPlan CURRENT =
            new MemoryPlan(Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory());

    long produceBytes() {
        return directBytes / 32 * 5;
    }

    /**
     * The default of {@code max.batch.bytes}, in whole MiB; {@link BatchLimit#memoryMib} inverts it. A batch is held twice while it arrives, on several
     * streams at once, and compaction and recompression copy it to the heap.
     *
     * @param produceBudgetBytes which an operator may have lowered
     */
    long batchBytes(long produceBudgetBytes) {
        long bytes = Math.min(Math.min(directBytes / 32, heapBytes / 24), produceBudgetBytes / 2);
        return Math.max(BatchLimit.BASE_BYTES, Math.min(bytes / MIB * MIB, BATCH_BYTES_MAX));
    }

    /** Says what the node needs for the largest batch that it has received, or returns an empty string if it has that much. */
    public String shortfall(long receivedBatchBytes) {
        return receivedBatchBytes <= batchBytes(produceBytes())
                ? ""
                : "it has received batches of up to %s, which need a VARVE_MEMORY of %dm"
                        .formatted(Sizes.of(receivedBatchBytes), BatchLimit.memoryMib(receivedBatchBytes));
    }

    long readBytes() {
        return directBytes / 32 * 5;
    }

    /** Each cached batch also takes heap, which limits the cache of a node that has much more direct memory than heap. */
    long tailBytes() {
        return Math.min(directBytes / 16 * 3, heapBytes / 4);
    }

    /** Returns the budget for live replication. It counts a batch once per follower; most are in the produce budget or the tail cache anyway. */
    public long livePushBytes() {
        return directBytes / 4;
    }

    public long catchUpPushBytes() {
        return directBytes / 8;
    }

    /** Returns the bytes that one stream may make a follower hold. The value is capped because the follower may be a smaller node. */
    public long streamInFlightBytes() {
        return Math.min(directBytes / 16, 32 * MIB);
    }

    /** With several links, only the sender's push budget limits what a peer makes this node hold. */
    public boolean hasRoomForSeveralLinks() {
        return directBytes / 16 >= PushBudget.PEER_BYTES_MAX;
    }

    /** Returns the direct memory that a node with two peers holds for replication beyond its other budgets. */
    public long replicationBytes() {
        return catchUpPushBytes() + 2 * (hasRoomForSeveralLinks() ? PushBudget.PEER_BYTES_MAX : streamInFlightBytes());
    }

    /** Returns the heap for the responses of all mirror links' sources (X25). It is used only while there are links. */
    public long mirrorResponseBytes() {
        return Math.min(heapBytes / 16, 256 * MIB);
    }

    /** Returns the heap for the objects that are being uploaded (O12). It is used only while the node leads a tiered partition. */
    public long uploadBytes() {
        return Math.min(heapBytes / 16, 256 * MIB);
    }

    /** Returns the heap usage at which the schema registry refuses new versions. It is a part of the heap for stored state. */
    public long schemaBytes() {
        return heapBytes / 10;
    }

    long stateBytes() {
        return Math.max(heapBytes / 4, heapBytes / 8 * 7 - 48 * MIB);
    }
}
