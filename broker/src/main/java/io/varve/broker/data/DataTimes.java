// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

/** Records latencies once per batch or delivery. It is called on loops and must not block. <i>Thread-safe.</i> */
public interface DataTimes {
    /** The time from the arrival of a batch until it met its producer's acks. */
    void appended(long nanos);

    /** The time that it took to get committed batches from memory or from the disk. */
    void read(long nanos);
}
