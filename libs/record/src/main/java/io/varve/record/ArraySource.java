// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

/** Provides the arrays in which a {@link BatchBuilder} works. */
public interface ArraySource {
    /** Allocates every array, and leaves it to the garbage collector. */
    ArraySource HEAP = byte[]::new;

    /** Returns an array of at least this length, with any content. */
    byte[] take(int minBytes);

    /** Takes back an array from {@link #take} that is no longer read or written. */
    default void recycle(byte[] array) {}
}
