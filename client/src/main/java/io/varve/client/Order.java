// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/** Which records a {@link Subscription} with several listener threads processes in order. */
public enum Order {
    /**
     * Records of the same partition are processed one at a time, in order. Concurrency is limited to the number of
     * assigned partitions.
     */
    PARTITION,
    /** Records with the same key are processed one at a time, in order. Records without a key are not ordered. */
    KEY,
    /** Records are processed concurrently, in any order. */
    NONE
}
