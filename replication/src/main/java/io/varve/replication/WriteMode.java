// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/** Who may write to a partition (X4). It changes only together with the leader epoch. Consumers can read in every mode. */
public enum WriteMode {
    WRITABLE,
    /** Only the markers of open transactions are appended. */
    READ_ONLY,
    /** Only a link appends and trims, and retention does not apply (X5, X12). */
    MIRROR
}
