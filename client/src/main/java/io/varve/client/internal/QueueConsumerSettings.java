// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.time.Duration;
import java.util.List;

/** The checked settings of a queue's worker. <i>Immutable.</i> */
public record QueueConsumerSettings(
        String queue,
        List<String> topics,
        int concurrency,
        int prefetchRecords,
        long prefetchBytes,
        Duration maxProcessingTime) {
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
        Checks.range(
                "maxProcessingTime (seconds)",
                maxProcessingTime.toSeconds(),
                1,
                Duration.ofDays(365).toSeconds());
        topics = List.copyOf(topics);
    }
}
