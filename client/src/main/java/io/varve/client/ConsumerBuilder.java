// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.ClientContext;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.TransactionSettings;
import io.varve.client.internal.consume.StreamConsumer;
import io.varve.client.internal.listen.ListenerInvoker;
import io.varve.client.internal.listen.ListeningSubscription;
import io.varve.client.internal.listen.TransformerInvoker;
import io.varve.client.internal.listen.TransformingSubscription;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Configures a {@link Consumer} or a {@link Subscription}. Obtain a builder from {@link VarveClient#consumer()}. Every
 * setting is optional, except that a subscription requires a {@link #group}. <i>Not thread-safe.</i>
 */
public final class ConsumerBuilder<K, V> {
    private final ClientContext context;
    private final Serde<K> keySerde;
    private final Serde<V> valueSerde;
    private final Supplier<ProducerBuilder<byte[], byte[]>> producers;
    private Start start = Start.NONE;
    private OutOfRange outOfRange = OutOfRange.FAIL_IF_DELETED;
    private Isolation isolation = Isolation.READ_COMMITTED;
    private int maxPollRecords = 500;
    private long prefetchBytes = 8L << 20;
    private @Nullable String group;
    private String instanceId = "";
    private boolean autoCommit;
    private Duration maxPollInterval = Duration.ofMinutes(5);

    /** @param producers supplies the builder of a subscription's dead-letter producer */
    ConsumerBuilder(
            ClientContext context,
            Serde<K> keySerde,
            Serde<V> valueSerde,
            Supplier<ProducerBuilder<byte[], byte[]>> producers) {
        this.context = context;
        this.keySerde = keySerde;
        this.valueSerde = valueSerde;
        this.producers = producers;
    }

    /**
     * Sets the consumer group, like Kafka's {@code group.id}. By default a consumer has no group. A group is required
     * for {@link Consumer#subscribe}, which distributes partitions among the members, and for
     * {@link Consumer#commit()}. The consumer resumes at the group's committed offsets; {@link #startFrom} applies to
     * partitions without one.
     */
    public ConsumerBuilder<K, V> group(String id) {
        group = id;
        return this;
    }

    /**
     * Makes the consumer a static member of its group, like Kafka's {@code group.instance.id}. A static member keeps
     * its partitions across a restart if it returns within the session timeout. Each running member needs a unique
     * instance id. Requires a {@link #group}.
     */
    public ConsumerBuilder<K, V> instanceId(String name) {
        instanceId = name;
        return this;
    }

    /**
     * Enables automatic offset commits. The default is false, which means that the application calls
     * {@link Consumer#commit()} after it has processed records. If enabled, {@link Consumer#poll} commits the records
     * that earlier polls returned, about once per second. The consumer also commits when partitions are revoked.
     * {@link Consumer#close} commits the records of the last poll only as far as a loop or {@code forEach} has passed
     * them, so that an exception skips nothing. Commit manually if a loop only collects records for later. Requires a
     * {@link #group}.
     */
    public ConsumerBuilder<K, V> autoCommit(boolean value) {
        autoCommit = value;
        return this;
    }

    /**
     * Sets the maximum time between two polls, like Kafka's {@code max.poll.interval.ms}. The default is 5 minutes. A
     * consumer that exceeds it leaves its group, so that other members take over its partitions. The next poll rejoins
     * the group. With {@link #transform} it limits one call of the transformer. With {@link #listen} it limits how long a
     * rebalance waits for running calls of the listener.
     */
    public ConsumerBuilder<K, V> maxPollInterval(Duration value) {
        maxPollInterval = value;
        return this;
    }

    /**
     * Sets where the consumer starts in a partition that has no committed offset and no position from a seek. This is
     * similar to Kafka's {@code auto.offset.reset}. The default is {@link Start#NONE}, with which {@link Consumer#poll}
     * throws an exception for such a partition.
     *
     * <p>A member of a group commits this start before it reads, so it applies only once. A partition that appears while
     * the group reads its topic starts at its beginning.
     */
    public ConsumerBuilder<K, V> startFrom(Start value) {
        start = value;
        return this;
    }

    /**
     * Sets what the consumer does when a position is out of range. The default is
     * {@link OutOfRange#FAIL_IF_DELETED}. With {@link OutOfRange#NEAREST_AND_REPORT}, it skips deleted records.
     */
    public ConsumerBuilder<K, V> onOutOfRange(OutOfRange value) {
        outOfRange = value;
        return this;
    }

    /**
     * Sets which records of transactions the consumer reads, like Kafka's {@code isolation.level}. The default is
     * {@link Isolation#READ_COMMITTED}, with which offset lookups end at the last stable offset,
     * and the consumer waits for an open transaction that holds an offset of its group before it resumes there.
     */
    public ConsumerBuilder<K, V> isolation(Isolation value) {
        isolation = value;
        return this;
    }

    /** Sets the maximum number of records that one poll returns. The default is 500. */
    public ConsumerBuilder<K, V> maxPollRecords(int value) {
        maxPollRecords = value;
        return this;
    }

    /**
     * Sets how many bytes of batches the leaders may send ahead of the polls, in total for all partitions. The default
     * is 8 MiB.
     */
    public ConsumerBuilder<K, V> prefetch(long bytes) {
        prefetchBytes = bytes;
        return this;
    }

    /**
     * Creates the consumer. This method does not contact the cluster.
     *
     * @throws IllegalArgumentException if a setting is out of range, or requires a group and none is set
     */
    public Consumer<K, V> build() {
        return new StreamConsumer<>(context, settings(), keySerde, valueSerde);
    }

    /**
     * Starts a subscription to one topic with one listener thread. The first exception from the listener ends the
     * subscription. See {@link #listen(Collection, RecordListener, Listen)}.
     */
    public Subscription listen(String topic, RecordListener<K, V> listener) {
        return listen(topic, listener, Listen.concurrency(1));
    }

    /** Starts a subscription to one topic. See {@link #listen(Collection, RecordListener, Listen)}. */
    public Subscription listen(String topic, RecordListener<K, V> listener, Listen how) {
        return listen(List.of(topic), listener, how);
    }

    /**
     * Starts a subscription that passes the records of the topics to a listener until it is closed. The subscription
     * polls, retries and commits, and calls the listener on its own threads. In addition to the prefetched batches, it
     * holds at most {@link #maxPollRecords} records in memory.
     *
     * <p>The serdes run on the listener threads. A record that cannot be deserialized is not retried; the final action
     * of the {@link Retry} policy applies to it immediately.
     *
     * @throws IllegalArgumentException if no group is set, or a setting is out of range
     */
    public Subscription listen(Collection<String> topics, RecordListener<K, V> listener, Listen how) {
        return listenInBatches(
                topics, records -> listener.onRecord(records.get(0)), new Batching(1, Duration.ZERO), how);
    }

    /**
     * Starts a subscription like {@link #listen(Collection, RecordListener, Listen)} that passes several records to each call. A record that
     * cannot be deserialized fails alone. The subscription holds up to two batches for each thread in memory, in addition to one poll.
     */
    public Subscription listenInBatches(
            Collection<String> topics, BatchListener<K, V> listener, Batching batching, Listen how) {
        ConsumerSettings settings = settings();
        if (settings.group() == null) {
            throw new IllegalArgumentException(
                    "listen requires a consumer group to store its committed offsets: set group(...)");
        }
        ListenerInvoker<K, V> handler = new ListenerInvoker<>(keySerde, valueSerde, listener, batching);
        return new ListeningSubscription(
                context, settings, topics, how, handler, () -> producers.get().build());
    }

    /**
     * Starts an exactly-once transformation of one topic that commits every 100 ms. See
     * {@link #transform(Collection, ProducerBuilder, Transformer, Duration)}.
     */
    public <OK, OV> Subscription transform(
            String topic, ProducerBuilder<OK, OV> output, Transformer<K, V, OK, OV> transformer) {
        return transform(List.of(topic), output, transformer, Duration.ofMillis(100));
    }

    /**
     * Starts a subscription that passes each record to a transformer, and commits its output together with the group's
     * offsets in transactions. A reader with {@link Isolation#READ_COMMITTED} sees the output of each input record
     * exactly once, regardless of crashes and rebalances.
     *
     * <p>The subscription reads committed records, whatever {@link #isolation} says, and calls the transformer on one
     * thread. It commits periodically, before it gives up partitions, and when it is closed. After an abort it rewinds
     * to the first uncommitted records. It ends if the transformer throws an exception, a record cannot be
     * deserialized, or a failure would recur, such as an output record that is too large. After a transaction has
     * timed out, its records are repeated with a transaction each; it ends if one of them alone exceeds the timeout.
     *
     * @param output the settings of the subscription's own producer. Without a transactional id it uses the group id, a
     *     hyphen and a random suffix. With a fixed id, a restarted instance aborts its predecessor's transaction at
     *     once, instead of waiting for its timeout
     * @param commitInterval how long a transaction collects output; it must be below the transaction timeout
     * @throws IllegalArgumentException if no group or topic is set, automatic commits are enabled, or a setting is out
     *     of range
     */
    public <OK, OV> Subscription transform(
            Collection<String> topics,
            ProducerBuilder<OK, OV> output,
            Transformer<K, V, OK, OV> transformer,
            Duration commitInterval) {
        return transform(topics, output, transformer, commitInterval, Retry.NONE);
    }

    /** Starts a transformation of one topic that commits every 100 ms, and applies a policy to the records that fail. */
    public <OK, OV> Subscription transform(
            String topic, ProducerBuilder<OK, OV> output, Transformer<K, V, OK, OV> transformer, Retry onError) {
        return transform(List.of(topic), output, transformer, Duration.ofMillis(100), onError);
    }

    /**
     * Starts a transformation like {@link #transform(Collection, ProducerBuilder, Transformer, Duration)}, but applies a policy to a record for
     * which the transformer throws, or which cannot be deserialized. The output of a failed call is discarded, and all partitions wait during a
     * retry. A dead letter is written outside the transaction, so a crash can repeat it.
     */
    public <OK, OV> Subscription transform(
            Collection<String> topics,
            ProducerBuilder<OK, OV> output,
            Transformer<K, V, OK, OV> transformer,
            Duration commitInterval,
            Retry onError) {
        String id = group;
        if (id == null) {
            throw new IllegalArgumentException(
                    "transform requires a consumer group to store its committed offsets: set group(...)");
        }
        if (topics.isEmpty()) {
            throw new IllegalArgumentException("transform requires at least one topic");
        }
        if (autoCommit) {
            throw new IllegalArgumentException(
                    "transform commits offsets in its transactions: remove autoCommit(true)");
        }
        TransactionSettings transactions = output.transactions(id + "-" + UUID.randomUUID());
        if (commitInterval.isNegative() || commitInterval.compareTo(transactions.timeout()) >= 0) {
            throw new IllegalArgumentException("commitInterval is " + commitInterval.toMillis()
                    + " ms, but must be at least 0 and below the transaction timeout of "
                    + transactions.timeout().toMillis() + " ms");
        }
        ConsumerSettings settings = settings(Isolation.READ_COMMITTED);
        Producer<OK, OV> producer = output.build(transactions);
        return new TransformingSubscription<>(
                context,
                id,
                topics,
                new StreamConsumer<>(context, settings, Serde.bytes(), Serde.bytes()),
                producer,
                new TransformerInvoker<>(
                        context,
                        id,
                        keySerde,
                        valueSerde,
                        transformer,
                        onError,
                        () -> producers.get().build()),
                commitInterval,
                transactions.timeout());
    }

    ConsumerSettings settings() {
        return settings(isolation);
    }

    private ConsumerSettings settings(Isolation level) {
        String id = group;
        if (id == null && (autoCommit || !instanceId.isEmpty())) {
            throw new IllegalArgumentException(
                    (autoCommit ? "autoCommit" : "instanceId") + " requires a consumer group: set group(...)");
        }
        return new ConsumerSettings(
                start,
                outOfRange,
                maxPollRecords,
                prefetchBytes,
                level,
                id == null
                        ? null
                        : new MembershipSettings(
                                id, instanceId, autoCommit ? Duration.ofSeconds(1) : null, maxPollInterval));
    }
}
