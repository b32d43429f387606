// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.record.BatchHeader;
import org.jspecify.annotations.Nullable;

/** A record of the internal topic that has no offset yet. The runtime copies the arrays and does not modify them. *Immutable.* */
public interface Entry {
    byte[] key();

    /** Returns null for a tombstone, which deletes the key. */
    byte @Nullable [] value();

    /** Returns the producer whose transaction the record is part of, if any. All entries of an atomic step must have the same producer. */
    default long producerId() {
        return BatchHeader.NO_PRODUCER_ID;
    }

    default short producerEpoch() {
        return BatchHeader.NO_PRODUCER_EPOCH;
    }
}
