// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import org.jspecify.annotations.Nullable;

/** A record of the internal topic that has no offset yet. The runtime copies the arrays and does not modify them. *Immutable.* */
public interface Entry {
    byte[] key();

    /** Returns null for a tombstone, which deletes the key. */
    byte @Nullable [] value();
}
