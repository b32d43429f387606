// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Instant;

/** A position in a partition: the beginning, the end, a timestamp or an offset. <i>Immutable.</i> */
public sealed interface Start {
    /** The log start offset, which is the oldest record that still exists. */
    Start EARLIEST = new Earliest();

    /** The high watermark. The consumer reads only records that are committed after the position was looked up. */
    Start LATEST = new Latest();

    /**
     * No position. {@link Consumer#poll} throws {@link io.varve.client.errors.NoOffsetForPartitionException} until the
     * application seeks.
     */
    Start NONE = new None();

    /**
     * Returns the position of the first record whose timestamp is at or after the given time, or the end of the
     * partition if there is no such record.
     */
    static Start at(Instant time) {
        return new At(time);
    }

    /**
     * Returns the position at the given offset.
     *
     * @throws IllegalArgumentException if the offset is negative
     */
    static Start offset(long offset) {
        return new Offset(offset);
    }

    /** See {@link #EARLIEST}. */
    record Earliest() implements Start {}

    /** See {@link #LATEST}. */
    record Latest() implements Start {}

    /** See {@link #NONE}. */
    record None() implements Start {}

    /** See {@link #at}. */
    record At(Instant time) implements Start {}

    /** See {@link #offset(long)}. */
    record Offset(long offset) implements Start {
        public Offset {
            if (offset < 0) {
                throw new IllegalArgumentException("offset " + offset + " is negative");
            }
        }
    }
}
