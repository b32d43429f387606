// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.proto.v1.ErrorReason;
import org.jspecify.annotations.Nullable;

/**
 * Receives the latencies of appends and reads, once per batch or delivery. The node implements this interface for its
 * metrics. Its methods are called on loops, and must not block. <i>Thread-safe.</i>
 */
public interface DataTimes {
    /** Records the time from the arrival of a batch until the producer's {@code acks} level was met. */
    void appended(long nanos);

    /** Records the time that it took to read committed batches from memory or from the disk. */
    void read(long nanos);

    /**
     * Counts the result of a conditional append.
     *
     * @param failure null if the batch was appended
     */
    default void conditionalAppend(@Nullable ErrorReason failure) {}
}
