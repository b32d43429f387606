// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.time.Duration;

/** The validated settings of a transactional producer. <i>Immutable.</i> */
public record TransactionSettings(String id, Duration timeout) {
    private static final int ID_LENGTH_MAX = 1024;

    public TransactionSettings {
        Checks.range("transactionalId (characters)", id.length(), 1, ID_LENGTH_MAX);
        Checks.range("transactionTimeout (ms)", timeout.toMillis(), 1, Integer.MAX_VALUE);
    }
}
