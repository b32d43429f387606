// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** What must have happened to a record's bytes before its replica may count it (P14). */
public enum Durability {
    /** {@code fdatasync} has returned: the record survives a power loss of this node. */
    FLUSHED,
    /** {@code write} has returned: the record survives the end of this process, not a power loss. */
    WRITTEN;

    /** Returns the value of the topic setting {@code durability}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static Optional<Durability> ofWord(String word) {
        return Arrays.stream(values()).filter(d -> d.word().equals(word)).findFirst();
    }
}
