// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

/**
 * The sizes of the node's thread pools, each at least 1. <i>Immutable.</i>
 *
 * @param io the threads that write and flush logs, one task per log at a time
 * @param coldReads the threads that read records that are not in the tail cache
 * @param partitionLoops the loops that own the state of partitions
 * @param coordinatorLoops the loops of each coordinator, each on its own thread
 * @param network the threads that serve connections and run the partition loops
 */
public record ThreadsConfig(int io, int coldReads, int partitionLoops, int coordinatorLoops, int network) {}
