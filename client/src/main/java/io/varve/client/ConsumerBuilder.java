// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.ClientContext;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.consume.StreamConsumer;
import io.varve.client.internal.listen.ListenerInvoker;
import io.varve.client.internal.listen.ListeningSubscription;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Settings of a {@link Consumer} or a {@link Subscription}; all have defaults. <i>Not thread-safe.</i> */
public final class ConsumerBuilder<K, V> {
    private final ClientContext context;
    private final Serde<K> keySerde;
    private final Serde<V> valueSerde;
    private final Supplier<ProducerBuilder<byte[], byte[]>> producers;
    private Start start = Start.NONE;
    private OutOfRange outOfRange = OutOfRange.NEAREST_AND_REPORT;
    private int maxPollRecords = 500;
    private long prefetchBytes = 8L << 20;
    private @Nullable String group;
    private String instanceId = "";
    private boolean autoCommit;
    private Duration maxPollInterval = Duration.ofMinutes(5);

    /** @param producers for what cannot be handled */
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
     * Makes the consumer one of a group, which keeps positions for it: {@link Consumer#subscribe} shares out the partitions
     * of topics among the group's members, {@link Consumer#commit()} stores how far reading has got. Reading goes on where
     * the group has got to; {@link #startFrom} counts for partitions without a position.
     */
    public ConsumerBuilder<K, V> group(String id) {
        group = id;
        return this;
    }

    /**
     * Makes the consumer a static member of its group, which keeps its partitions over a restart: they wait for it, as long
     * as it is back within the session's time. Each running member needs a name of its own.
     */
    public ConsumerBuilder<K, V> instanceId(String name) {
        instanceId = name;
        return this;
    }

    /**
     * Whether poll commits, about once a second, what was handed out before it was called; so do a rebalance and
     * {@link Consumer#close}. Off unless set: then the program calls {@link Consumer#commit()} when it is done with records.
     */
    public ConsumerBuilder<K, V> autoCommit(boolean value) {
        autoCommit = value;
        return this;
    }

    /**
     * How long the program may take between two polls; 5 minutes unless set. After that the consumer leaves its group, so
     * that others go on with its partitions, and the next poll joins anew.
     */
    public ConsumerBuilder<K, V> maxPollInterval(Duration value) {
        maxPollInterval = value;
        return this;
    }

    /**
     * Where a partition begins that is assigned without a seek, and for which the group has no position;
     * {@link Start#NONE} unless set.
     */
    public ConsumerBuilder<K, V> startFrom(Start value) {
        start = value;
        return this;
    }

    /** What happens when a position does not exist; {@link OutOfRange#NEAREST_AND_REPORT} unless set. */
    public ConsumerBuilder<K, V> onOutOfRange(OutOfRange value) {
        outOfRange = value;
        return this;
    }

    /** Records that one poll returns at most; 500 unless set. */
    public ConsumerBuilder<K, V> maxPollRecords(int value) {
        maxPollRecords = value;
        return this;
    }

    /** Bytes of batches that nodes may send ahead of poll, all partitions together; 8 MiB unless set. */
    public ConsumerBuilder<K, V> prefetch(long bytes) {
        prefetchBytes = bytes;
        return this;
    }

    /**
     * Makes the consumer, without talking to a node yet.
     *
     * @throws IllegalArgumentException for a setting out of range
     */
    public Consumer<K, V> build() {
        return new StreamConsumer<>(context, settings(), keySerde, valueSerde);
    }

    /** As {@link #listen(Collection, RecordListener, Listen)}, with one thread, ended by the first exception. */
    public Subscription listen(String topic, RecordListener<K, V> listener) {
        return listen(topic, listener, Listen.concurrency(1));
    }

    /** As {@link #listen(Collection, RecordListener, Listen)}. */
    public Subscription listen(String topic, RecordListener<K, V> listener, Listen how) {
        return listen(List.of(topic), listener, how);
    }

    /**
     * Hands the records of topics to a listener, on threads of its own, from now until the subscription is closed: the
     * client polls, retries and commits. Beside what is prefetched there are {@link #maxPollRecords} records in memory at
     * most. The listener's threads also use the serdes; a record that these cannot read is not tried again.
     *
     * @throws IllegalArgumentException without a group, or for a setting out of range
     */
    public Subscription listen(Collection<String> topics, RecordListener<K, V> listener, Listen how) {
        ConsumerSettings settings = settings();
        if (settings.group() == null) {
            throw new IllegalArgumentException("listen needs a group, which keeps its positions: set group");
        }
        ListenerInvoker<K, V> handler = new ListenerInvoker<>(keySerde, valueSerde, listener, how.onError());
        return new ListeningSubscription(
                context, settings, topics, how, handler, () -> producers.get().build());
    }

    ConsumerSettings settings() {
        String id = group;
        if (id == null && (autoCommit || !instanceId.isEmpty())) {
            throw new IllegalArgumentException(
                    (autoCommit ? "autoCommit" : "instanceId") + " means nothing without a group: set group, too");
        }
        return new ConsumerSettings(
                start,
                outOfRange,
                maxPollRecords,
                prefetchBytes,
                id == null ? null : new MembershipSettings(id, instanceId, autoCommit, maxPollInterval));
    }
}
