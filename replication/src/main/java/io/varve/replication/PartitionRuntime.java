// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBufAllocator;
import io.varve.storage.ReadCache;
import java.util.concurrent.Executor;

/**
 * The resources that the partitions of a node share. <i>Thread-safe.</i>
 *
 * @param coldReads runs blocking file I/O: reads for followers and coordinators behind the tail cache, lookups by time, and producer
 *     replays
 * @param allocator allocates the buffers of cold reads
 */
public record PartitionRuntime(
        LoopGroup loops,
        Executor coldReads,
        ByteBufAllocator allocator,
        PartitionEvents events,
        NodeFacts node,
        PeerPort peers,
        ReplicaProbe probe,
        BacklogReads backlog) {
    /** Consumers share the threads for cold reads, and have no cache. */
    public PartitionRuntime(
            LoopGroup loops,
            Executor coldReads,
            ByteBufAllocator allocator,
            PartitionEvents events,
            NodeFacts node,
            PeerPort peers,
            ReplicaProbe probe) {
        this(loops, coldReads, allocator, events, node, peers, probe, new BacklogReads(coldReads, ReadCache.NONE));
    }

    public PartitionRuntime(
            LoopGroup loops,
            Executor coldReads,
            ByteBufAllocator allocator,
            PartitionEvents events,
            NodeFacts node,
            PeerPort peers) {
        this(loops, coldReads, allocator, events, node, peers, ReplicaProbe.NONE);
    }

    /** Creates the runtime of a node without peers. */
    public PartitionRuntime(
            LoopGroup loops, Executor coldReads, ByteBufAllocator allocator, PartitionEvents events, NodeFacts node) {
        this(loops, coldReads, allocator, events, node, PeerPort.NONE);
    }
}
