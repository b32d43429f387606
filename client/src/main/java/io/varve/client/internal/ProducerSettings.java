// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.Acks;
import io.varve.client.Codec;
import java.time.Duration;

/** The validated settings of a producer. <i>Immutable.</i> */
public record ProducerSettings(
        Acks acks,
        boolean idempotent,
        Duration linger,
        BatchSize batchSize,
        Codec codec,
        Duration deliveryTimeout,
        Duration metadataMaxIdle,
        long bufferMemoryBytes,
        BufferWaitPolicy waitPolicy) {
    public ProducerSettings {
        Checks.range("linger (ms)", linger.toMillis(), 0, 60_000);
        Checks.range("batchSize (bytes)", batchSize.bytes(), 1, 16 << 20);
        Checks.range("deliveryTimeout (ms)", deliveryTimeout.toMillis(), 1, 24 * 3_600_000L);
        Checks.range("metadataMaxIdle (ms)", metadataMaxIdle.toMillis(), 1, 24 * 3_600_000L);
        Checks.range("bufferMemory (bytes)", bufferMemoryBytes, batchSize.bytes(), 1L << 40);
        if (deliveryTimeout.compareTo(linger) < 0) {
            throw new IllegalArgumentException(
                    "deliveryTimeout " + deliveryTimeout + " is shorter than linger " + linger);
        }
    }
}
