// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import io.varve.proto.v1.EndCause;

/** Receives the coordinator's events for metrics and logs, on its loop. Methods must not block. */
public interface TransactionObserver {
    TransactionObserver NONE = new TransactionObserver() {};

    /** The outcome of a transaction is committed. */
    default void decided(String transactionalId, boolean commit, EndCause cause) {}

    /** A commit request was acknowledged this long after it arrived. */
    default void commitAcknowledged(long nanos) {}
}
