// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/** Which records of transactions a consumer reads. Records that were sent outside a transaction are always read. */
public enum Isolation {
    /** Reads up to the high watermark, including the records of open and aborted transactions. */
    READ_UNCOMMITTED,
    /**
     * Reads up to the last stable offset, and leaves out the records of aborted transactions. An open transaction
     * delays all later records of its partitions until it ends.
     */
    READ_COMMITTED
}
