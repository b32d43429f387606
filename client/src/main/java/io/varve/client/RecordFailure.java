// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Objects;

/** Names the record that has failed a call of a {@link BatchListener}. The retry policy and the dead letter see its cause. */
public final class RecordFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int index;

    /** @param index the record's index in the listener's list */
    public RecordFailure(int index, Throwable cause) {
        super("the record with index " + index + " of a batch has failed", Objects.requireNonNull(cause, "cause"));
        this.index = index;
    }

    /** Returns the record's index in the listener's list. */
    public int index() {
        return index;
    }
}
