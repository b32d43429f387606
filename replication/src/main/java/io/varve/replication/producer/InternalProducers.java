// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

/**
 * The range of producer ids that the cluster uses for itself. Its producers retry without a time limit (Q12), so they are never evicted or refused
 * (P57). The id is the only part of a batch by which a follower or a replay can tell.
 */
public final class InternalProducers {
    private static final int ALLOCATED_BITS = 48;
    private static final long PREFIX = 0x5652;

    private InternalProducers() {}

    /** Returns the internal id that corresponds to an id from the controller. */
    public static long idFor(long allocatedId) {
        return PREFIX << ALLOCATED_BITS | allocatedId;
    }

    public static boolean contains(long producerId) {
        return producerId >>> ALLOCATED_BITS == PREFIX;
    }
}
