// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.json;

import io.varve.schemas.format.FormatException;

/** Counts work, and stops it at a limit (R11). */
final class Budget {
    private final String refusal;
    private long left;

    Budget(int limit, String refusal) {
        this.left = limit;
        this.refusal = refusal;
    }

    void spend(long amount) {
        left -= amount;
        if (left < 0) {
            throw new FormatException(refusal);
        }
    }
}
