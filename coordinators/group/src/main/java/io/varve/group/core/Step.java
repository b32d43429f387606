// SPDX-License-Identifier: Apache-2.0
package io.varve.group.core;

import java.util.List;

/**
 * What an operation wants: records, and an answer for when they are committed.
 *
 * @param entries none if nothing is to change
 * @param replayed whether the state is still to be made from the entries; else the operation has done so, and {@code ending} takes it back
 * @param atomic whether the entries must be stored together or not at all
 * @param ending hears whether they were
 */
public record Step<A>(List<? extends Entry> entries, A answer, boolean replayed, boolean atomic, Ending ending) {
    /** Hears what became of the records of a step, once. */
    @FunctionalInterface
    public interface Ending {
        Ending NONE = committed -> {};

        void ended(boolean committed);
    }

    public static <A> Step<A> of(List<? extends Entry> entries, A answer) {
        return new Step<>(entries, answer, true, true, Ending.NONE);
    }
}
