// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import org.jspecify.annotations.Nullable;

/**
 * The end of a transaction, which the runtime stores as a control batch. It has no key or value of the state machine's. <i>Immutable.</i>
 *
 * @param position of the coordinator's decision; it is not stored
 */
public record MarkerEntry(TransactionMarker marker, CoordinatorPosition position) implements Entry {
    @Override
    public byte[] key() {
        return new byte[0];
    }

    @Override
    public byte @Nullable [] value() {
        return null;
    }
}
