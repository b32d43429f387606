// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

/**
 * One worker's attachment to one core, compared by identity. The core calls it on the queue loop. An implementation must not call the core from these
 * methods, except for {@link QueueCore#wake}.
 */
public interface Worker {
    /**
     * What a worker can take now.
     *
     * @param records 0 for nothing; the core then asks again only after {@link QueueCore#wake}
     * @param bytes only the first batch of a grant that is sent alone may exceed this size
     * @param finishesBatch whether the grant may exceed {@code records} to include the rest of its last batch
     * @param isAlone false if the grant would be combined with others, so that a record could not be sent alone (Q7)
     * @param lockMillis 0 for the queue's lock duration
     */
    record Demand(int records, long bytes, boolean finishesBatch, boolean isAlone, int lockMillis) {
        public static final Demand NONE = new Demand(0, 0, false, false, 0);
    }

    Demand demand();

    /**
     * The core has acquired records, and the demand must shrink accordingly. Either {@link #deliver} or {@link #cancel} follows with the same grant's
     * receipt, in the same turn unless the core must first store its state (Q7, Q8).
     *
     * @param isSuspect whether the grant has records that failed repeatedly, and must not be combined with other grants
     */
    void reserve(Grant grant, boolean isSuspect);

    /** Hands over reserved records. The worker takes the references to the batches. */
    void deliver(Grant grant);

    /** Reserved records will not be delivered. The core releases the batches. */
    void cancel(Grant grant);
}
