// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.errors.InvalidRequiredAcksException;
import io.varve.client.internal.BatchSize;
import io.varve.client.internal.BufferWaitPolicy;
import io.varve.client.internal.ProducerSettings;
import io.varve.client.internal.TransactionSettings;
import java.time.Duration;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Configures a {@link Producer}. Obtain a builder from {@link VarveClient#producer()}. Every setting is optional.
 * <i>Not thread-safe.</i>
 */
public final class ProducerBuilder<K, V> {
    private static final Duration TRANSACTION_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration MAX_BLOCK = Duration.ofSeconds(60);

    private final BiFunction<ProducerSettings, @Nullable TransactionSettings, Producer<K, V>> factory;
    private Acks acks = Acks.ALL;
    private @Nullable Boolean idempotent;
    private Duration linger = Duration.ofMillis(2);
    private @Nullable BatchSize batchSize;
    private Codec codec = Codec.NONE;
    private Duration deliveryTimeout = Duration.ofSeconds(30);
    private Duration metadataMaxIdle = Duration.ofMinutes(5);
    private long bufferMemoryBytes = 64L << 20;
    private @Nullable BufferFull bufferFull;
    private @Nullable Duration maxBlock;
    private @Nullable String transactionalId;
    private @Nullable Duration transactionTimeout;

    ProducerBuilder(BiFunction<ProducerSettings, @Nullable TransactionSettings, Producer<K, V>> factory) {
        this.factory = factory;
    }

    /**
     * Sets when the leader acknowledges a record. The default is {@link Acks#ALL}. Any other value disables
     * idempotence.
     */
    public ProducerBuilder<K, V> acks(Acks value) {
        acks = value;
        return this;
    }

    /**
     * Sets whether each record is stored once and in order regardless of retries, like Kafka's
     * {@code enable.idempotence}. Idempotence requires {@link Acks#ALL}, and with that value it is enabled by default.
     */
    public ProducerBuilder<K, V> idempotent(boolean value) {
        idempotent = value;
        return this;
    }

    /**
     * Sets how long a batch that is not full waits for more records, like Kafka's {@code linger.ms}. The default is 2
     * ms, the maximum is 60 seconds, and zero disables lingering. A batch keeps collecting records beyond this time
     * while the previous batch of its partition is unacknowledged, or while its node is busy. It can leave earlier
     * together with another batch for the same node.
     */
    public ProducerBuilder<K, V> linger(Duration value) {
        linger = value;
        return this;
    }

    /**
     * Sets the uncompressed size in bytes at which a batch is full, like Kafka's {@code batch.size}. The default is 64
     * KiB, and up to 256 KiB while a partition has a backlog of batches, or more if the round trip is long. The maximum
     * is 16 MiB.
     */
    public ProducerBuilder<K, V> batchSize(int bytes) {
        batchSize = BatchSize.fixed(bytes);
        return this;
    }

    /** Sets the compression codec, like Kafka's {@code compression.type}. The default is {@link Codec#NONE}. */
    public ProducerBuilder<K, V> compression(Codec value) {
        codec = value;
        return this;
    }

    /**
     * Sets the time within which a record succeeds or fails, including retries, like Kafka's
     * {@code delivery.timeout.ms}. The default is 30 seconds. The value must be at least the linger time and at most 24
     * hours. The time for which a send blocks on buffer memory is not included.
     *
     * <p>The first records of a topic must wait for its metadata beforehand. If no node answers, they fail with the
     * first metadata request that ends after this time.
     */
    public ProducerBuilder<K, V> deliveryTimeout(Duration value) {
        deliveryTimeout = value;
        return this;
    }

    /**
     * Sets the maximum number of bytes for buffered and in-flight records, like Kafka's {@code buffer.memory}. The
     * default is 64 MiB. The value must be at least the batch size.
     */
    public ProducerBuilder<K, V> bufferMemory(long bytes) {
        bufferMemoryBytes = bytes;
        return this;
    }

    /**
     * Sets how long a send blocks when the buffer memory is exhausted, like Kafka's {@code max.block.ms}. After that
     * time the record fails with {@link io.varve.client.errors.BufferExhaustedException}. The default is 60 seconds, or
     * the delivery timeout with {@link BufferFull#BLOCK}. The maximum is 24 hours. This setting cannot be combined with
     * {@link BufferFull#FAIL}.
     */
    public ProducerBuilder<K, V> maxBlock(Duration value) {
        maxBlock = value;
        return this;
    }

    /**
     * Sets what a send does when the buffer memory is exhausted. By default a send blocks for up to {@link #maxBlock},
     * except on the client's own threads, where callbacks run. On those threads it fails immediately.
     */
    public ProducerBuilder<K, V> onBufferFull(BufferFull value) {
        bufferFull = value;
        return this;
    }

    /**
     * Sets how long the producer keeps the metadata and buffers of a topic to which it sends nothing, like Kafka's
     * {@code metadata.max.idle.ms}. It forgets the topic within twice this time, and the next record for it waits for
     * one metadata request. The default is 5 minutes, and the maximum is 24 hours.
     */
    public ProducerBuilder<K, V> metadataMaxIdle(Duration value) {
        metadataMaxIdle = value;
        return this;
    }

    /**
     * Makes the producer transactional, like Kafka's {@code transactional.id}. It then sends only through
     * {@link Producer#begin}. The id has 1 to 1,024 characters. A producer fences all earlier ones with the same id, so
     * each running instance needs its own, and should keep it across restarts.
     */
    public ProducerBuilder<K, V> transactionalId(String id) {
        transactionalId = id;
        return this;
    }

    /**
     * Sets how long a transaction may stay open after its first write before the coordinator aborts it, like Kafka's
     * {@code transaction.timeout.ms}. That is also how long a crashed producer can delay committed readers. The default
     * is 10 seconds, and the maximum is the node setting {@code transaction.max.timeout.ms}.
     */
    public ProducerBuilder<K, V> transactionTimeout(Duration value) {
        transactionTimeout = value;
        return this;
    }

    /**
     * Creates and starts the producer. This method does not contact the cluster.
     *
     * @throws InvalidRequiredAcksException if idempotence is enabled explicitly and acks is not {@link Acks#ALL}
     * @throws IllegalArgumentException if a setting is out of range or conflicts with another
     */
    public Producer<K, V> build() {
        if (transactionalId == null && transactionTimeout != null) {
            throw new IllegalArgumentException(
                    "transactionTimeout requires a transactional id: set transactionalId(...)");
        }
        return build(transactionalId == null ? null : transactions(transactionalId));
    }

    Producer<K, V> build(@Nullable TransactionSettings transactions) {
        ProducerSettings settings = settings();
        if (transactions != null && !settings.idempotent()) {
            throw new IllegalArgumentException(
                    "transactions require an idempotent producer with acks=all, but this one has "
                            + (acks == Acks.ALL ? "idempotent(false)" : "acks=" + acks) + ": remove that setting");
        }
        return factory.apply(settings, transactions);
    }

    /** @param defaultId the id to use if none has been set */
    TransactionSettings transactions(String defaultId) {
        return new TransactionSettings(
                transactionalId == null ? defaultId : transactionalId,
                transactionTimeout == null ? TRANSACTION_TIMEOUT : transactionTimeout);
    }

    ProducerSettings settings() {
        if (Boolean.TRUE.equals(idempotent) && acks != Acks.ALL) {
            throw new InvalidRequiredAcksException(new ErrorDetails(
                    ErrorCode.INVALID_ARGUMENT,
                    "INVALID_REQUIRED_ACKS",
                    "an idempotent producer requires acks=all, but has acks=" + acks,
                    "use acks=all, or disable idempotence",
                    false,
                    Outcome.NOT_APPLIED,
                    Map.of("acks", acks.toString()),
                    null));
        }
        boolean effective = idempotent == null ? acks == Acks.ALL : idempotent;
        BatchSize size = batchSize != null ? batchSize : BatchSize.defaultFor(bufferMemoryBytes);
        return new ProducerSettings(
                acks,
                effective,
                linger,
                size,
                codec,
                deliveryTimeout,
                metadataMaxIdle,
                bufferMemoryBytes,
                waitPolicy());
    }

    private BufferWaitPolicy waitPolicy() {
        if (bufferFull == BufferFull.FAIL) {
            if (maxBlock != null) {
                throw new IllegalArgumentException("maxBlock is " + maxBlock
                        + ", but a producer with BufferFull.FAIL never blocks: set only one of the two");
            }
            return BufferWaitPolicy.NONE;
        }
        return bufferFull == BufferFull.BLOCK
                ? new BufferWaitPolicy(maxBlock == null ? deliveryTimeout : maxBlock, true)
                : new BufferWaitPolicy(maxBlock == null ? MAX_BLOCK : maxBlock, false);
    }
}
