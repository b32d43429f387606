// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

/**
 * One stored batch that was read for a core. The core never looks at its bytes. It is reference-counted, and {@link #retain} and {@link #release} are
 * thread-safe.
 */
public interface QueueBatch {
    long baseOffset();

    long lastOffset();

    int leaderEpoch();

    int sizeBytes();

    BatchContents contents();

    void retain();

    void release();
}
