// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.varve.client.Consumer;
import io.varve.client.Producer;
import io.varve.client.Subscription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The meters of one client in one Micrometer registry. A meter is the sum over the components of one kind and group, so
 * short-lived producers and consumers add no time series. {@link Components} serializes the calls of this class.
 */
public final class ClientMeters implements Components.Observer {
    private static final String PREFIX = "varve.client.";
    private static final String CLIENT_ID = "client.id";

    private final MeterRegistry registry;
    private final Tags tags;
    private final Series<Producer<?, ?>> producers;
    private final Map<String, Series<Consumer<?, ?>>> consumers = new HashMap<>();
    private final Map<String, Series<Subscription>> subscriptions = new HashMap<>();
    private final Map<AutoCloseable, String> groups = new HashMap<>();

    public ClientMeters(MeterRegistry registry, String clientId, Tags common) {
        this.registry = registry;
        // A registry would ignore the meters of a second client with the same tags.
        synchronized (ClientMeters.class) {
            Tags unique = common.and(CLIENT_ID, clientId);
            for (int n = 2; registry.find(PREFIX + "producer.open").tags(unique).meter() != null; n++) {
                unique = common.and(CLIENT_ID, clientId + "-" + n);
            }
            this.tags = unique;
            this.producers = producerSeries();
        }
    }

    private Series<Producer<?, ?>> producerSeries() {
        return new Series<Producer<?, ?>>("producer.", tags)
                .gauge("open", "Open producers", p -> 1)
                .counter(
                        "records.sent", "Acknowledged records", p -> p.metrics().recordsSent())
                .counter("records.failed", "Failed records", p -> p.metrics().recordsFailed())
                .counter(
                        "batches.sent",
                        "Batches sent, including retries",
                        p -> p.metrics().batchesSent())
                .counter(
                        "batches.retried",
                        "Batches that were sent again",
                        p -> p.metrics().batchesRetried())
                .counter(
                        "sent.bytes",
                        "Size of the sent batches after compression",
                        p -> p.metrics().bytesSent())
                .gauge(
                        "buffered.bytes",
                        "Buffer memory in use",
                        p -> p.metrics().bufferedBytes());
    }

    private Series<Consumer<?, ?>> consumerSeries(String group) {
        return new Series<Consumer<?, ?>>("consumer.", tags.and("group", group))
                .gauge("open", "Open consumers", c -> 1)
                .counter(
                        "records.consumed",
                        "Records that polls returned",
                        c -> c.metrics().recordsConsumed())
                .counter(
                        "received.bytes",
                        "Size of the received batches",
                        c -> c.metrics().bytesReceived())
                .counter(
                        "reconnects",
                        "Streams that failed and were reopened",
                        c -> c.metrics().reconnects())
                .gauge(
                        "buffered.bytes",
                        "Received bytes that wait for a poll",
                        c -> c.metrics().bufferedBytes());
    }

    private Series<Subscription> subscriptionSeries(String group) {
        return new Series<Subscription>("subscription.", tags.and("group", group))
                .gauge("open", "Running subscriptions", s -> 1)
                .counter(
                        "records.processed",
                        "Records processed successfully",
                        s -> s.stats().done())
                .counter("records.retried", "Retries of records", s -> s.stats().retries())
                .counter(
                        "records.dead.lettered",
                        "Dead-lettered or rejected records",
                        s -> s.stats().deadLettered())
                .counter(
                        "records.skipped",
                        "Records skipped after their last attempt",
                        s -> s.stats().skipped())
                .gauge(
                        "records.in.flight",
                        "Records that are being processed or waiting",
                        s -> s.stats().inFlight());
    }

    @Override
    public void opened(AutoCloseable component, String group) {
        groups.put(component, group);
        if (component instanceof Producer<?, ?> producer) {
            producers.add(producer);
        } else if (component instanceof Consumer<?, ?> consumer) {
            consumers.computeIfAbsent(group, this::consumerSeries).add(consumer);
        } else if (component instanceof Subscription subscription) {
            subscriptions.computeIfAbsent(group, this::subscriptionSeries).add(subscription);
        }
    }

    @Override
    public void closed(AutoCloseable component) {
        String group = groups.remove(component);
        if (component instanceof Producer<?, ?> producer) {
            producers.retire(producer);
        } else if (component instanceof Consumer<?, ?> consumer) {
            retire(consumers, group, consumer);
        } else if (component instanceof Subscription subscription) {
            retire(subscriptions, group, subscription);
        }
    }

    /** A group's meters go with its last component, because an application may use any number of groups over time. */
    private <T> void retire(Map<String, Series<T>> byGroup, @Nullable String group, T component) {
        Series<T> series = byGroup.get(group);
        if (series != null && series.retire(component) == 0 && !"".equals(group)) {
            byGroup.remove(group);
            series.unregister();
        }
    }

    @Override
    public void removed() {
        producers.unregister();
        consumers.values().forEach(Series::unregister);
        subscriptions.values().forEach(Series::unregister);
    }

    /** The meters of one kind and group. The registry's threads read them, so a lock guards the sums. */
    private final class Series<T> {
        private final String prefix;
        private final Tags seriesTags;
        private final List<Meter> meters = new ArrayList<>();
        private final Set<T> open = new HashSet<>();

        /** The final values of the closed components, without which a counter would fall. */
        private final Map<ToLongFunction<T>, Long> retired = new HashMap<>();

        Series(String kind, Tags seriesTags) {
            this.prefix = PREFIX + kind;
            this.seriesTags = seriesTags;
        }

        Series<T> counter(String name, String description, ToLongFunction<T> value) {
            synchronized (this) {
                retired.put(value, 0L);
            }
            meters.add(FunctionCounter.builder(prefix + name, this, series -> series.sum(value))
                    .description(description)
                    .tags(seriesTags)
                    .register(registry));
            return this;
        }

        Series<T> gauge(String name, String description, ToLongFunction<T> value) {
            meters.add(Gauge.builder(prefix + name, this, series -> series.sum(value))
                    .description(description)
                    .tags(seriesTags)
                    .register(registry));
            return this;
        }

        synchronized void add(T component) {
            open.add(component);
        }

        /** Returns the number of components that remain open. */
        synchronized int retire(T component) {
            open.remove(component);
            retired.replaceAll((value, sum) -> sum + value.applyAsLong(component));
            return open.size();
        }

        private synchronized double sum(ToLongFunction<T> value) {
            return (double) (retired.getOrDefault(value, 0L)
                    + open.stream().mapToLong(value).sum());
        }

        void unregister() {
            meters.forEach(registry::remove);
        }
    }
}
