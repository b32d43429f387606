// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

/** Hears of every request by its name, on the event loop: count and return. Bytes are those of record batches. *Thread-safe.* */
public interface Traffic {
    /** Hears nothing. */
    Traffic NONE = new Traffic() {};

    default void begun(String request, int batchBytes) {}

    /** @param told whether the client was still there */
    default void ended(String request, int batchBytes, boolean told) {}
}
