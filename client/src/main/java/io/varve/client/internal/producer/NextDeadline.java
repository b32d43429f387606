// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

/** The earliest pending deadline. <i>Confined to the core's thread.</i> */
final class NextDeadline {
    private long atNanos = PartitionQueue.NEVER;

    long atNanos() {
        return atNanos;
    }

    void at(long nanos) {
        atNanos = Math.min(atNanos, nanos);
    }

    void clear() {
        atNanos = PartitionQueue.NEVER;
    }
}
