// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.ClientContext;
import io.varve.client.internal.QueueConsumerSettings;
import io.varve.client.internal.queue.QueueListener;
import io.varve.client.internal.queue.QueueReceiver;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Configures a worker of a queue. Obtain a builder from {@link VarveClient#queueConsumer()}. Only {@link #group} is
 * required.
 *
 * <pre>{@code
 * client.queueConsumer(Serde.string(), Serde.string()).group("mailers").concurrency(8)
 *         .listen("mails", delivery -> send(delivery.record().value()))
 *         .ended().join();
 * }</pre>
 *
 * <p>Any number of workers can share a partition. The lock duration, the back-off, the delivery limit and the
 * dead-letter topic are configs of the queue; see {@link AdminQueues}. <i>Not thread-safe.</i>
 */
public final class QueueConsumerBuilder<K, V> {
    private final ClientContext context;
    private final Serde<K> keySerde;
    private final Serde<V> valueSerde;
    private String group = "";
    private List<String> topics = List.of();
    private int concurrency = 1;
    private int prefetchRecords = 10_000;
    private long prefetchBytes = 16L << 20;
    private @Nullable Duration maxProcessingTime;

    QueueConsumerBuilder(ClientContext context, Serde<K> keySerde, Serde<V> valueSerde) {
        this.context = context;
        this.keySerde = keySerde;
        this.valueSerde = valueSerde;
    }

    /**
     * Sets the name of the queue, which is a share group in Kafka's terms. The first worker creates a queue that does
     * not exist, with the default configs. A consumer group cannot have the same name.
     */
    public QueueConsumerBuilder<K, V> group(String name) {
        group = name;
        return this;
    }

    /** Sets the topics that {@link #build} reads. */
    public QueueConsumerBuilder<K, V> topics(String... names) {
        return topics(List.of(names));
    }

    /** Sets the topics that {@link #build} reads. */
    public QueueConsumerBuilder<K, V> topics(Collection<String> names) {
        topics = List.copyOf(names);
        return this;
    }

    /** Sets the number of threads on which {@link #listen} calls the handler. The default is 1. */
    public QueueConsumerBuilder<K, V> concurrency(int threads) {
        concurrency = threads;
        return this;
    }

    /**
     * Sets the maximum number of records that are requested before the application is ready for them. The default is
     * 10,000. Within this limit, a worker requests about as many as it has lately processed in 200 ms. With 0, it
     * requests records only while a handler thread is idle or {@link QueueConsumer#receive} waits.
     */
    public QueueConsumerBuilder<K, V> prefetchRecords(int records) {
        prefetchRecords = records;
        return this;
    }

    /**
     * Sets how many bytes of batches the worker requests ahead of the application, in total. The default is 16 MiB. The
     * worker estimates the size of the next records, and returns what arrives while it holds twice this amount.
     */
    public QueueConsumerBuilder<K, V> prefetch(long bytes) {
        prefetchBytes = bytes;
        return this;
    }

    /**
     * Sets for how long the worker renews the lock of a delivery that is not settled. After that the lock expires, and
     * the queue counts a failure. A handler is not interrupted. The default is 15 minutes for {@link #listen}, and no
     * renewal for {@link #build}.
     */
    public QueueConsumerBuilder<K, V> maxProcessingTime(Duration value) {
        maxProcessingTime = value;
        return this;
    }

    /**
     * Creates a consumer of the {@link #topics}. This method does not block, and no record is locked before the first
     * {@link QueueConsumer#receive}.
     *
     * @throws IllegalArgumentException if no group or topic is set, or a setting is out of range
     */
    public QueueConsumer<K, V> build() {
        return new QueueReceiver<>(context, settings(topics, maxProcessingTime), keySerde, valueSerde);
    }

    /** Starts a worker on one topic. See {@link #listen(Collection, DeliveryHandler)}. */
    public Subscription listen(String topic, DeliveryHandler<K, V> handler) {
        return listen(List.of(topic), handler);
    }

    /**
     * Starts a worker that passes records to the handler until it is closed. Returning from the handler accepts a
     * record, and throwing releases it. The serdes run on the handler's threads, and a record that cannot be
     * deserialized is released too. One in a damaged batch is rejected. The worker ends only on a failure that would
     * recur, such as a missing permission, a compression codec that cannot be loaded, or an {@link Error} from the
     * handler, whose record is released first.
     *
     * <p>In {@link Subscription#stats}, {@code done} counts accepted records, {@code retries} released ones and
     * {@code deadLettered} rejected ones, each when it is confirmed. {@link Subscription#pause} and
     * {@link Subscription#close} return the records that have not started to the queue, without counting a failure.
     *
     * @throws IllegalArgumentException if no group or topic is set, or a setting is out of range
     */
    public Subscription listen(Collection<String> names, DeliveryHandler<K, V> handler) {
        Duration renewal = Objects.requireNonNullElse(maxProcessingTime, Duration.ofMinutes(15));
        return new QueueListener<>(context, settings(names, renewal), keySerde, valueSerde, handler);
    }

    private QueueConsumerSettings settings(Collection<String> names, @Nullable Duration renewal) {
        return new QueueConsumerSettings(
                group, List.copyOf(names), concurrency, prefetchRecords, prefetchBytes, renewal);
    }
}
