// SPDX-License-Identifier: Apache-2.0
package io.varve.group.core;

import org.jspecify.annotations.Nullable;

/** A record of the internal topic, before it has an offset. *Immutable.* */
public interface Entry {
    byte[] key();

    /** Null to forget what the key has. */
    byte @Nullable [] value();

    /** The group whose members may have something new to hear from it; null if none has. */
    @Nullable
    String group();
}
