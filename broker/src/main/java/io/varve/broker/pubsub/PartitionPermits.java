// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import java.util.concurrent.Semaphore;

/**
 * One stream's part of the node's limit of consumed partitions. A read is not cancelled with its partition, because the peer port limits
 * cancellations, so it keeps a permit until it returns. <i>Thread-safe.</i>
 */
final class PartitionPermits {
    private final Semaphore node;
    private int partitions;
    private int reads;
    private int held;

    PartitionPermits(Semaphore node) {
        this.node = node;
    }

    /** Adds partitions, or removes them if the number is negative. Returns false if the node has no room for them. */
    synchronized boolean reserve(int more) {
        int missing = Math.max(0, partitions + more - held);
        if (!node.tryAcquire(missing)) {
            return false;
        }
        held += missing;
        partitions += more;
        releaseUnused();
        return true;
    }

    synchronized void readStarted() {
        reads++;
    }

    synchronized void readEnded() {
        reads--;
        releaseUnused();
    }

    private void releaseUnused() {
        int unused = Math.max(0, held - Math.max(partitions, reads));
        held -= unused;
        node.release(unused);
    }
}
