// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

/** Receives what happens to the records of one core, on the queue loop, before it is stored. Ranges include their last offset. */
public interface QueueObserver {
    QueueObserver NONE = new QueueObserver() {};

    enum Outcome {
        /** The records are done. */
        ACCEPTED,
        /** A failure (Q7). */
        RELEASED,
        /** A failure (Q7). */
        LOCK_EXPIRED,
        /** A failure (Q7). */
        CONNECTION_LOST,
        /** The lock has ended without a failure. */
        RETURNED,
        /** The records are dead. */
        REJECTED,
        /** The records are dead, after the failure that was reported just before. */
        LIMIT_REACHED,
        /** The records are dead (Q10). */
        UNREADABLE,
        /** Dead records are done, because they have their copies. */
        COPIED,
        /** Dead records are done, because the queue has no dead-letter topic. */
        DISCARDED,
        /** The records are done, because retention has deleted them (Q16). */
        EXPIRED,
        /** The records are done, because compaction has removed them (Q17). */
        VANISHED,
        /** The records are available again (Q13). */
        REDRIVEN
    }

    /** Records were acquired. They are delivered later if the state must be stored first. */
    default void acquired(Grant grant) {}

    default void outcome(long firstOffset, long lastOffset, Outcome outcome) {}

    /** Acknowledgements were confirmed this long after they arrived. */
    default void confirmed(long millis) {}
}
