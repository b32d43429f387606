// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

/** Which records of a batch a queue delivers (Q10, Q17, Q19). <i>Immutable.</i> */
public sealed interface BatchContents {
    /** The contents of a batch whose records need no description. */
    enum Whole implements BatchContents {
        /** Every offset has a record, and neither keys nor due times matter. */
        ALL,
        /** The batch is a control batch, is empty, or belongs to an aborted transaction. */
        NONE,
        /** The batch had to be parsed, and could not be. */
        UNREADABLE
    }

    /**
     * The records that a scan has found, in offset order. The three arrays have the same length.
     *
     * @param keyHashes 0 for a record without a key, and for all records if the queue is not ordered
     * @param dueMillis 0 for a record without a due time
     */
    @SuppressWarnings("ArrayRecordComponent") // There must be no object for each record.
    record Scanned(int[] offsetDeltas, long[] keyHashes, long[] dueMillis) implements BatchContents {}
}
