// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import java.util.List;

/**
 * The result of a write operation: the records to append, and the answer to give once they are committed. Only a step that has records proves that this
 * node is still the leader.
 *
 * @param entries empty if nothing changes; the answer then waits for the earlier records, because the operation may have seen them
 * @param replayed true if the runtime replays the entries into the machine; false if the operation has already applied them and {@code ending} undoes that
 * @param atomic whether the entries must be stored in one batch
 * @param ending starts the effects outside the log
 */
public record Step<A>(List<? extends Entry> entries, A answer, boolean replayed, boolean atomic, Ending ending) {
    /** Receives the outcome of a step once, on the coordinator's loop, just before the operation is answered. */
    @FunctionalInterface
    public interface Ending {
        Ending NONE = committed -> {};

        /** @param committed false if the records were rejected or their outcome is unknown */
        void ended(boolean committed);
    }

    /** Returns an atomic step that the runtime replays. */
    public static <A> Step<A> of(List<? extends Entry> entries, A answer) {
        return new Step<>(entries, answer, true, true, Ending.NONE);
    }
}
