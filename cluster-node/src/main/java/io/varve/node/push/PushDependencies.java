// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.varve.replication.LoopGroup;
import io.varve.replication.Partition;
import io.varve.storage.LogId;
import org.jspecify.annotations.Nullable;

/**
 * The parts of the node that push replication uses. <i>Thread-safe.</i>
 *
 * @param loops the node's partition loops
 */
public record PushDependencies(LoopGroup loops, Replicas replicas, Metadata metadata) {

    /** The open replicas of this node. */
    @FunctionalInterface
    public interface Replicas {

        @Nullable
        Partition find(LogId id);
    }

    /** This node's progress through the metadata log. */
    public interface Metadata {

        /** Returns the index that every replica of this node has applied. */
        long appliedIndex();

        /** Asks for the metadata up to this index, which another node already acts on (P2). Does not block. */
        void wanted(long index);
    }
}
