// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.nio.ByteBuffer;

/** Receives the headers of consecutive batches, in offset order. */
@FunctionalInterface
public interface BatchVisitor {
    /**
     * Receives one batch header, which starts at index {@code at} of {@code headers}. Read it with the accessors of
     * {@code BatchHeader}; the batch's records are not available, except that a control batch is whole and has
     * passed its CRC check (T17). The buffer is valid only during the call.
     */
    void visit(ByteBuffer headers, int at);
}
