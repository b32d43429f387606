// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/** The state of a transactional id. The names follow Kafka's. */
public enum TransactionState {
    /** A state that this version of the client does not know. */
    UNKNOWN,
    /** The producer has not begun a transaction yet. */
    EMPTY,
    /** A transaction is open. */
    ONGOING,
    /** The transaction is committed, and its markers are being written. */
    PREPARE_COMMIT,
    /** The transaction is aborted, and its markers are being written. */
    PREPARE_ABORT,
    /** The transaction is committed, and all its partitions have their markers. */
    COMPLETE_COMMIT,
    /** The transaction is aborted, and all its partitions have their markers. */
    COMPLETE_ABORT
}
