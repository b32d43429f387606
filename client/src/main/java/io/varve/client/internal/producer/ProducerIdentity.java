// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

/**
 * The id and the epochs under which sequences are assigned. An epoch is <i>spent</i> when a sequence has a gap that will
 * never be filled. Each partition replaces its own epoch, so that it never waits for another partition's leader (P40).
 * Only a transaction has one epoch for all partitions. <i>Confined to the core's thread.</i>
 */
final class ProducerIdentity {
    static final long NONE = -1;

    private final boolean transactional;
    private long id = NONE;
    private short epoch;
    private boolean transactionSpent;
    private boolean requesting;
    private int failures;
    private long retryAtNanos;

    /** @param transactional whether each identity comes from the transaction coordinator, and is never renewed here */
    ProducerIdentity(boolean transactional) {
        this.transactional = transactional;
    }

    boolean transactional() {
        return transactional;
    }

    /** Gives up the identity of a transaction that ends. */
    void revoke() {
        id = NONE;
        transactionSpent = false;
    }

    boolean present() {
        return id != NONE;
    }

    boolean isTransactionSpent() {
        return transactionSpent;
    }

    boolean isSpent(PartitionQueue queue) {
        return transactionSpent || queue.epochSpent || (queue.producerId != NONE && queue.producerId != id);
    }

    long id() {
        return id;
    }

    /** Returns the epoch in which a partition starts. */
    short epoch() {
        return epoch;
    }

    void spend(PartitionQueue queue) {
        if (transactional) {
            transactionSpent = true;
        } else {
            queue.epochSpent = true;
        }
    }

    /** Spends the partition's producer id on all partitions. */
    void spendId(PartitionQueue queue) {
        spend(queue);
        if (!transactional && queue.producerId == id) {
            id = NONE;
        }
    }

    /** Replaces a spent epoch, unless the partition has a batch whose outcome is unknown (P40). */
    void renewIfSpent(PartitionQueue queue) {
        if (transactional || !isSpent(queue) || queue.holdsEpoch()) {
            return;
        }
        if (queue.producerEpoch == Short.MAX_VALUE) {
            spendId(queue);
        }
        if (queue.producerId == id) {
            queue.producerEpoch++;
        } else {
            queue.producerId = NONE;
        }
        queue.epochSpent = false;
        queue.unadmit();
    }

    /**
     * Notes that a partition's sequence is forgotten. Its leader still knows that sequence, and would take a batch that
     * starts at 0 for a duplicate, so partitions start in a higher epoch from now on.
     */
    void forget(PartitionQueue queue) {
        if (!transactional && present() && queue.producerId == id) {
            if (queue.producerEpoch == Short.MAX_VALUE) {
                spendId(queue);
            } else {
                epoch = (short) Math.max(epoch, queue.producerEpoch + 1);
            }
        }
    }

    /** Returns whether to request a producer id now, and if so, marks the request as in flight. */
    boolean ask(long nowNanos) {
        if (transactional || present() || requesting || nowNanos < retryAtNanos) {
            return false;
        }
        requesting = true;
        return true;
    }

    /** Returns when to retry a failed request for an id, or {@link PartitionQueue#NEVER} if no backoff is running. */
    long nextAskNanos(long nowNanos) {
        return present() || requesting || retryAtNanos <= nowNanos ? PartitionQueue.NEVER : retryAtNanos;
    }

    void granted(long newId, short newEpoch) {
        requesting = false;
        failures = 0;
        id = newId;
        epoch = newEpoch;
    }

    /** Notes a failed request for an id, and returns when to retry. */
    long refused(long nowNanos) {
        requesting = false;
        failures++;
        retryAtNanos = nowNanos + ProducerCore.BACKOFF.nanos(failures, nowNanos);
        return retryAtNanos;
    }
}
