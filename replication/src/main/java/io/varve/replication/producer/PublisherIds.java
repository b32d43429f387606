// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

/**
 * The range of producer ids, from 2^60 to 2^61 - 1, under which nodes append the records of publishers (P70). It overlaps neither the controller's
 * ids, nor {@link InternalProducers}, nor those of copied batches (X7).
 */
public final class PublisherIds {
    private static final int HASH_BITS = 60;

    private PublisherIds() {}

    /** Returns the id for a hash of a publisher's identity. */
    public static long idFor(long hash) {
        return 1L << HASH_BITS | hash >>> (Long.SIZE - HASH_BITS);
    }

    public static boolean contains(long producerId) {
        return producerId >>> HASH_BITS == 1;
    }
}
