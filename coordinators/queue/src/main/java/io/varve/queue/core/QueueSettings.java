// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import org.jspecify.annotations.Nullable;

/**
 * The configs of a queue that a core uses. <i>Immutable.</i>
 *
 * @param deliveryLimit the number of failures after which a record is dead; 0 for no limit
 * @param maxLocks bounds acquired records and unstored acknowledgements together (Q9)
 * @param maxPending bounds the runs of unfinished records (Q9)
 * @param deadLetterTopic null if dead records are discarded
 */
public record QueueSettings(
        int lockMillis,
        int deliveryLimit,
        int maxLocks,
        int maxPending,
        Backoff backoff,
        @Nullable String deadLetterTopic,
        Mode mode) {
    /** The delay after the first failure, which doubles with each further one up to the maximum (Q7). */
    public record Backoff(long firstMillis, long maxMillis) {
        public static final Backoff NONE = new Backoff(0, 0);
    }

    /**
     * The configs that cannot change while a core is open.
     *
     * @param hasDelays whether the topic has delayed delivery (Q14)
     */
    public record Mode(boolean readsCommitted, boolean hasDelays, boolean isOrdered, boolean storesLocks) {
        public static final Mode PLAIN = new Mode(false, false, false, false);

        public Mode {
            storesLocks |= isOrdered; // Q15
        }
    }
}
