// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.varve.replication.port.NodePush;
import io.varve.replication.port.PushBudget;
import io.varve.replication.port.ReplicationCounters;
import io.varve.replication.port.ReplicationCounters.Reader;
import io.varve.replication.port.ReplicationCounters.Removal;
import java.util.Locale;

/** The metrics of the push budgets, of the tail cache's misses and of removals from ISRs. */
public final class PushMetrics {
    private PushMetrics() {}

    public static void bind(MeterRegistry registry, NodePush push) {
        bind(registry, "live", push.live());
        bind(registry, "catch_up", push.catchUp());
        FunctionCounter.builder("varve.push.frames", push.counters(), ReplicationCounters::frames)
                .description("Messages with batches that were sent to other nodes.")
                .register(registry);
        FunctionCounter.builder("varve.push.batches", push.counters(), ReplicationCounters::frameBatches)
                .description("Batches that were sent to other nodes, counted once for each follower.")
                .register(registry);
        for (Reader reader : Reader.values()) {
            FunctionCounter.builder("varve.tail.cache.missed.bytes", push.counters(), all -> all.missedBytes(reader))
                    .description("Bytes that were read from files because the tail cache did not have them.")
                    .tag("reader", label(reader))
                    .register(registry);
        }
        for (Removal reason : Removal.values()) {
            FunctionCounter.builder("varve.isr.removals", push.counters(), all -> all.removals(reason))
                    .description("Times that a leader on this node proposed to remove a follower from an ISR.")
                    .tag("reason", label(reason))
                    .register(registry);
        }
    }

    private static void bind(MeterRegistry registry, String name, PushBudget budget) {
        Gauge.builder("varve.push.used.bytes", budget::usedBytes)
                .description("Batches that were read or sent for followers and are not yet acknowledged.")
                .tag("budget", name)
                .register(registry);
        Gauge.builder("varve.push.limit.bytes", budget::limitBytes)
                .description("Size of the push budget. One follower node can use half of it, up to 64 MiB.")
                .tag("budget", name)
                .register(registry);
        Gauge.builder("varve.push.waiting.sessions", budget::waiting)
                .description("Followers of partitions that are waiting for the push budget.")
                .tag("budget", name)
                .register(registry);
    }

    private static String label(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
