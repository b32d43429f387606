// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.varve.memory.StateMemory;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.PartitionTable;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Selects the replicas that get their own series. A scrape takes more heap for a replica than the replica itself does. <i>Thread-safe.</i> */
public final class ScrapedPartitions {
    private static final Logger LOG = LoggerFactory.getLogger(ScrapedPartitions.class);

    /** The samples of one replica, and the copies of their text. */
    private static final long REPLICA_BYTES = 8 << 10;

    private static final long OTHER_HEAP_BYTES = 32 << 20;
    private static final long REPLICAS_MIN = 1000;

    private final PartitionTable table;
    private final StateMemory memory;
    private final AtomicBoolean wasCut = new AtomicBoolean();

    public ScrapedPartitions(PartitionTable table, StateMemory memory) {
        this.table = table;
        this.memory = memory;
    }

    /** Returns all replicas, or as many as a scrape can fit into the heap that stored state leaves free. */
    Collection<HostedPartition> all() {
        long freeBytes = Runtime.getRuntime().maxMemory() - memory.usedBytes() - OTHER_HEAP_BYTES;
        long limit = Math.max(REPLICAS_MIN, freeBytes / REPLICA_BYTES);
        Collection<HostedPartition> all = table.all();
        boolean isCut = all.size() > limit;
        if (wasCut.getAndSet(isCut) != isCut && isCut) {
            LOG.warn(
                    "the metrics have series for only {} of this node's {} replicas; give the node more memory with VARVE_MEMORY",
                    limit,
                    all.size());
        }
        return isCut ? all.stream().limit(limit).toList() : all;
    }
}
