// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** How durable a record must be on a replica before that replica counts towards its commit (P14). */
public enum Durability {
    /** {@code fdatasync} has returned: the record survives a power loss of this node. */
    FLUSHED,
    /** {@code write} has returned: the record survives a crash of this process, but not a power loss. */
    WRITTEN;

    /** Returns the value of the topic setting {@code durability}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static Optional<Durability> ofWord(String word) {
        return Arrays.stream(values()).filter(d -> d.word().equals(word)).findFirst();
    }
}
