// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The checked settings of a queue's worker. <i>Immutable.</i>
 *
 * @param maxProcessingTime for how long the worker renews a lock; null if it renews none
 */
public record QueueConsumerSettings(
        String queue,
        List<String> topics,
        int concurrency,
        int prefetchRecords,
        long prefetchBytes,
        @Nullable Duration maxProcessingTime) {
    public QueueConsumerSettings {
        if (queue.isEmpty()) {
            throw new IllegalArgumentException("a worker requires the name of its queue: set group(...)");
        }
        if (topics.isEmpty()) {
            throw new IllegalArgumentException(
                    "a worker requires at least one topic: set topics(...), or pass one to listen");
        }
        Checks.range("concurrency", concurrency, 1, 10_000);
        Checks.range("prefetchRecords", prefetchRecords, 0, 1_000_000);
        Checks.range("prefetch (bytes)", prefetchBytes, 1, 1L << 40);
        if (maxProcessingTime != null) {
            long year = Duration.ofDays(365).toSeconds();
            Checks.range("maxProcessingTime (seconds)", maxProcessingTime.toSeconds(), 1, year);
        }
        topics = List.copyOf(topics);
    }
}
