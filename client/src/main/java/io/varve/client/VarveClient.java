// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.ClientContext;
import io.varve.client.internal.ClientSettings;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.NodeAddress;
import io.varve.client.internal.admin.GrpcAdmin;
import io.varve.client.internal.admin.GrpcSchemaRegistry;
import io.varve.client.internal.send.StreamProducer;
import io.varve.client.internal.table.FoldedEvents;
import io.varve.client.internal.table.LatestValues;
import io.varve.client.internal.table.TableSource;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of the Java client. It holds the connections and the metadata cache that its producers, consumers and
 * {@link Admin} share, so an application usually needs one instance per cluster.
 *
 * <pre>{@code
 * try (VarveClient client = VarveClient.builder().bootstrap("localhost:7171").build()) {
 *     client.admin().createTopic(NewTopic.of("orders", 3)).join();
 * }
 * }</pre>
 *
 * <p>Closing the client also closes its producers, consumers and subscriptions. <i>Thread-safe.</i>
 */
public final class VarveClient implements AutoCloseable {
    private final ClientContext context;
    private final Admin admin;

    private VarveClient(ClientSettings settings, @Nullable Tracing tracing) {
        this.context = new ClientContext(settings, tracing);
        this.admin = new GrpcAdmin(context);
    }

    /** Returns a builder for a client. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns a builder for a producer whose keys and values are byte arrays. */
    public ProducerBuilder<byte[], byte[]> producer() {
        return producer(Serde.bytes(), Serde.bytes());
    }

    /** Returns a builder for a producer that serializes keys and values with the given serdes. */
    public <K, V> ProducerBuilder<K, V> producer(Serde<K> keySerde, Serde<V> valueSerde) {
        return new ProducerBuilder<>((settings, transactions) ->
                new StreamProducer<>(context, settings, transactions, keySerde, valueSerde));
    }

    /** Returns a builder for a consumer whose keys and values are byte arrays. */
    public ConsumerBuilder<byte[], byte[]> consumer() {
        return consumer(Serde.bytes(), Serde.bytes());
    }

    /** Returns a builder for a consumer that deserializes keys and values with the given serdes. */
    public <K, V> ConsumerBuilder<K, V> consumer(Serde<K> keySerde, Serde<V> valueSerde) {
        return new ConsumerBuilder<>(
                context, keySerde, valueSerde, () -> producer().compression(Codec.GZIP));
    }

    /** Returns a builder for a worker of a queue whose keys and values are byte arrays. */
    public QueueConsumerBuilder<byte[], byte[]> queueConsumer() {
        return queueConsumer(Serde.bytes(), Serde.bytes());
    }

    /** Returns a builder for a worker of a queue that deserializes keys and values with the given serdes. */
    public <K, V> QueueConsumerBuilder<K, V> queueConsumer(Serde<K> keySerde, Serde<V> valueSerde) {
        return new QueueConsumerBuilder<>(context, keySerde, valueSerde);
    }

    /** Starts to load the latest value of each key of a topic. This method does not block. */
    public <K, V> Table<K, V> table(String topic, Serde<K> keySerde, Serde<V> valueSerde) {
        return table(topic, keySerde, valueSerde, TableOptions.DEFAULT);
    }

    /** As {@link #table(String, Serde, Serde)}, with options. */
    public <K, V> Table<K, V> table(String topic, Serde<K> keySerde, Serde<V> valueSerde, TableOptions options) {
        return new LatestValues<>(source(topic, options), keySerde, valueSerde);
    }

    /**
     * Starts to fold the events of each key of a topic. This method does not block.
     *
     * @param fold returns the state after an event. It must not change the state that it receives, which other threads may be reading
     */
    public <K, E, S> FoldedTable<K, E, S> fold(
            String topic, Serde<K> keySerde, Serde<E> eventSerde, S initial, BiFunction<S, E, S> fold) {
        return fold(topic, keySerde, eventSerde, initial, fold, TableOptions.DEFAULT);
    }

    /** As {@link #fold(String, Serde, Serde, Object, BiFunction)}, with options. */
    public <K, E, S> FoldedTable<K, E, S> fold(
            String topic,
            Serde<K> keySerde,
            Serde<E> eventSerde,
            S initial,
            BiFunction<S, E, S> fold,
            TableOptions options) {
        return new FoldedEvents<>(source(topic, options), keySerde, eventSerde, initial, fold);
    }

    TableSource source(String topic, TableOptions options) {
        ConsumerSettings reading = consumer()
                .startFrom(Start.EARLIEST)
                .onOutOfRange(OutOfRange.FAIL)
                .maxPollRecords(5_000)
                .settings();
        return new TableSource(
                context, topic, options, reading, () -> producer().build());
    }

    /** Returns the administrative client. Every call returns the same instance. */
    public Admin admin() {
        return admin;
    }

    /** Returns the cluster's schema registry, which uses this client's connections and credentials. */
    public SchemaRegistry schemaRegistry() {
        return new GrpcSchemaRegistry(context);
    }

    /**
     * Continues the trace of a record that the application has polled or received itself. Subscriptions do this for
     * their records. Without {@link Builder#tracing}, the method has no effect.
     *
     * <pre>{@code
     * try (var span = client.traceProcessing("billing", record)) {
     *     bill(record);
     * }
     * }</pre>
     *
     * @param group the consumer group or queue, or empty if there is none
     * @return a span that is this thread's current span until it is closed
     */
    public Tracing.ProcessSpan traceProcessing(String group, ConsumerRecord<?, ?> record) {
        return context.spans().process(group, record);
    }

    ClientContext context() {
        return context;
    }

    /**
     * Closes the producers, consumers and subscriptions of this client, and then its connections and threads. Closing a
     * closed client has no effect. An interrupt does not cut the closing short, and the thread stays interrupted. Inside
     * a listener, handler or transformer, the method returns early, and the client closes once that call has returned.
     *
     * @throws VarveException after closing everything, if {@link Producer#close()} has thrown it
     */
    @Override
    public void close() {
        context.close();
    }

    /** Configures a {@link VarveClient}. Only {@link #bootstrap} is required. <i>Not thread-safe.</i> */
    public static final class Builder {
        private List<NodeAddress> bootstrap = List.of();
        private String clientId = "varve-client";
        private String rack = "";
        private Duration requestTimeout = Duration.ofSeconds(10);
        private @Nullable Tls tls;
        private @Nullable Credentials credentials;
        private @Nullable Tracing tracing;

        private Builder() {}

        /**
         * Sets the addresses from which the client discovers the cluster, like Kafka's {@code bootstrap.servers}.
         *
         * @param addresses a comma-separated list of {@code host:port} addresses of gRPC listeners; enclose an IPv6
         *     address in brackets
         * @throws IllegalArgumentException if an address is malformed
         */
        public Builder bootstrap(String addresses) {
            bootstrap = Arrays.stream(addresses.split(",", -1))
                    .map(NodeAddress::parse)
                    .toList();
            return this;
        }

        /**
         * Sets the client id, which appears in the nodes' logs and metrics and in the names of the client's threads.
         * The default is {@code varve-client}.
         */
        public Builder clientId(String value) {
            clientId = value;
            return this;
        }

        /**
         * Sets the rack or availability zone in which this client runs. The default is empty, which means no rack.
         * If the nodes have {@code replica.selector: rack}, consumers read from an in-sync replica whose
         * {@code node.rack} is equal to it, and from the leader while there is none.
         */
        public Builder rack(String value) {
            rack = value;
            return this;
        }

        /**
         * Sets the maximum duration of a request, including retries and the time during which the cluster is
         * unreachable. The default is 10 seconds and the maximum is 1 hour. Sends are limited by
         * {@link ProducerBuilder#deliveryTimeout} instead.
         */
        public Builder requestTimeout(Duration value) {
            requestTimeout = value;
            return this;
        }

        /** Enables TLS, which the nodes' listeners must also use. By default connections are not encrypted. */
        public Builder tls(Tls value) {
            tls = value;
            return this;
        }

        /**
         * Sets the credentials for a cluster that requires authentication. Credentials require {@link #tls} unless all
         * bootstrap addresses are loopback addresses.
         */
        public Builder credentials(Credentials value) {
            credentials = value;
            return this;
        }

        /**
         * Traces every send, and every call of a listener, queue handler or transformer. Records then carry the trace
         * context in their headers. By default nothing is traced. See {@link OpenTelemetryTracing}.
         */
        public Builder tracing(Tracing value) {
            tracing = value;
            return this;
        }

        /**
         * Creates the client. This method does not block or contact the cluster.
         *
         * @throws IllegalArgumentException if there is no bootstrap address, the request timeout is out of range, or
         *     credentials would be sent to another machine without TLS
         */
        public VarveClient build() {
            if (credentials != null && tls == null && !bootstrap.stream().allMatch(NodeAddress::isThisMachine)) {
                throw new IllegalArgumentException(
                        "credentials require TLS, because an unencrypted session could be hijacked: set tls(...) and"
                                + " connect to a TLS listener");
            }
            ClientSettings settings = new ClientSettings(
                    bootstrap,
                    clientId,
                    rack,
                    requestTimeout,
                    new ClientSettings.Access(
                            tls == null ? null : tls.trust(),
                            tls != null && tls.reloads(),
                            credentials == null ? null : credentials.login()));
            return new VarveClient(settings, tracing);
        }
    }
}
