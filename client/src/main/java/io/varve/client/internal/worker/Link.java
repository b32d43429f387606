// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

/** A node that leads some of the worker's partitions, and the stream to it. */
final class Link {
    final int node;

    /** 0 while there is no stream. */
    int stream;

    int failures;
    long openAtNanos;

    /** The number of partitions that the node leads. */
    int led;

    /** The number of those that are attached. */
    int attached;

    /** The credit that was sent, less the records that have arrived. It is negative after a withdrawal came too late. */
    int credit;

    /** Whether the node has left its credit unused, or has sent no grant yet. */
    boolean isIdle = true;

    /** Since when the node has had credit and sent no grant. */
    long unusedSinceNanos;

    /** When the node's excess credit is withdrawn. */
    long withdrawAtNanos = WorkerCore.NEVER;

    Link(int node) {
        this.node = node;
    }

    /** Forgets the stream and its credit. */
    void reset() {
        stream = 0;
        credit = 0;
        isIdle = true;
        withdrawAtNanos = WorkerCore.NEVER;
    }
}
