// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.Admin;
import io.varve.client.ConsumerRecord;
import io.varve.client.ErrorDetails;
import io.varve.client.Header;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.VarveException;
import io.varve.client.errors.BufferExhaustedException;
import io.varve.client.errors.InvalidRecordException;
import io.varve.client.errors.RecordTooLargeException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Cluster;
import io.varve.client.internal.DeliveryTime;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.admin.GrpcAdmin;
import io.varve.client.internal.messages.RedriveTopic;
import io.varve.record.KeyCondition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes failed records to the dead-letter topic, with headers that describe their origin and the failure. <i>Thread-safe.</i> */
final class DeadLetters implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(DeadLetters.class);
    private static final String PREFIX = RedriveTopic.HEADER_PREFIX;
    private static final String OMITTED = PREFIX + "omitted";
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
    private static final int MESSAGE_CHARS = 1_000;
    private static final int SHORT_MESSAGE_CHARS = 100;

    /** Half of a producer's default buffer memory. */
    private static final int HUGE_BYTES = 32 << 20;

    /** No node has a lower {@code max.batch.bytes}. */
    private static final int BATCH_BYTES_MIN = 64 << 10;

    private final String topic;
    private final String group;
    private final Supplier<Producer<byte[], byte[]>> producers;

    /** A refusal fails a whole batch, so only a record that was sent alone, under the write lock, can be blamed for it. */
    private final ReadWriteLock sending = new ReentrantReadWriteLock();

    private @Nullable Producer<byte[], byte[]> producer; // guarded by this
    private volatile @Nullable ClientContext context; // volatile: set by start, read by the listener's threads
    private volatile boolean closed; // volatile: read by the client's threads

    DeadLetters(String topic, String group, Supplier<Producer<byte[], byte[]>> producers) {
        this.topic = topic;
        this.group = group;
        this.producers = producers;
    }

    /** Creates the topic if it is missing, and reports a refusal. It does not block. */
    void start(ClientContext client, Consumer<Throwable> onFailure) {
        context = client;
        check(client, onFailure, false);
    }

    /** A refusal counts the second time, because a node may not know a new topic yet. */
    private void check(ClientContext client, Consumer<Throwable> onFailure, boolean wasRefused) {
        var unused = createIfMissing(client).exceptionally(failure -> {
            VarveException error = ClientContext.asVarveException(failure);
            if (wasRefused && !error.isRetriable()) {
                onFailure.accept(explained("the dead-letter topic " + topic + " cannot be found or created", error));
            } else if (!closed) {
                client.timer()
                        .after(
                                Cluster.UNKNOWN_TOPIC_GRACE.toNanos(),
                                () -> check(client, onFailure, !error.isRetriable()));
            }
            return null;
        });
    }

    private CompletableFuture<Void> createIfMissing(ClientContext client) {
        Admin admin = new GrpcAdmin(client);
        return client.cluster()
                .refresh(topic)
                .thenCompose(metadata -> metadata.hasError() && !closed
                        ? admin.serverInfo()
                                .thenCompose(info -> create(admin, info.limits().maxBatchBytes()))
                        : CompletableFuture.completedFuture(null));
    }

    /** The topic takes the largest batches that every node does, which may be smaller than those of the one that answered. */
    private CompletableFuture<Void> create(Admin admin, int batchBytes) {
        return admin.createTopic(NewTopic.of(topic, 1).config("max.message.bytes", batchBytes))
                .thenRun(() -> log.info("group {}: created the dead-letter topic {}", group, topic))
                .exceptionallyCompose(failure -> {
                    String reason = ClientContext.asVarveException(failure).reason();
                    if (reason.equals("INVALID_CONFIG") && batchBytes > BATCH_BYTES_MIN) {
                        return create(admin, batchBytes / 2);
                    }
                    return reason.equals("TOPIC_ALREADY_EXISTS")
                            ? CompletableFuture.completedFuture(null)
                            : CompletableFuture.failedFuture(failure);
                });
    }

    /** Returns the same error, with its consequence before the message and its hint after it. */
    static VarveException explained(String consequence, VarveException error) {
        ErrorDetails details = error.details();
        return Exceptions.of(details.withMessage(consequence + ": " + Errors.withHint(details)));
    }

    /** Blocks until the dead letter is stored. If the topic refuses the whole record, it stores as much as the topic takes. */
    void store(ConsumerRecord<byte[], byte[]> record, int attempts, Throwable error) {
        Letter letter = new Letter(record, attempts, error);
        try {
            send(letter, sending.readLock());
            return;
        } catch (VarveException e) {
            if (!letter.mayHaveCaused(e)) {
                ClientContext client = context;
                if (client != null) { // The topic may have been deleted.
                    ClientContext.await(createIfMissing(client));
                }
                throw e;
            }
        }
        while (true) {
            try {
                send(letter, sending.writeLock());
                return;
            } catch (VarveException e) {
                if (!letter.mayHaveCaused(e) || !letter.adaptTo(e)) {
                    throw e;
                }
            }
        }
    }

    private void send(Letter letter, Lock lock) {
        lock.lock();
        try {
            producer().sendSync(letter.toRecord());
        } finally {
            lock.unlock();
        }
    }

    private static long length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }

    /** Cuts a text, because the message of an exception may quote a whole record. */
    private static String shortened(String text, int chars) {
        return text.length() <= chars ? text : text.substring(0, chars) + "...";
    }

    static String shortened(Throwable error) {
        return shortened(error.toString(), MESSAGE_CHARS);
    }

    /** A dead letter, which gives up one thing after another while the topic refuses it. */
    private final class Letter {
        private final ConsumerRecord<byte[], byte[]> record;
        private final int attempts;
        private final Throwable error;
        private int messageChars = MESSAGE_CHARS;
        private boolean needsKey;
        private @Nullable String omitted;

        Letter(ConsumerRecord<byte[], byte[]> record, int attempts, Throwable error) {
            this.record = record;
            this.attempts = attempts;
            this.error = error;
        }

        /** A record that was compressed can exceed the producer's whole buffer. */
        boolean mayHaveCaused(VarveException failure) {
            return failure instanceof RecordTooLargeException
                    || failure instanceof InvalidRecordException
                    || (failure instanceof BufferExhaustedException && omitted == null && sizeBytes() > HUGE_BYTES);
        }

        private long sizeBytes() {
            return length(record.key())
                    + length(record.value())
                    + record.headers().stream()
                            .mapToLong(header -> header.key().length() + length(header.value()))
                            .sum();
        }

        /** Returns false if nothing is left to change. */
        boolean adaptTo(VarveException refusal) {
            boolean isInvalid = refusal instanceof InvalidRecordException;
            if (isInvalid && !needsKey && (record.key() == null || omitted != null)) {
                needsKey = true;
            } else if (!isInvalid && messageChars > SHORT_MESSAGE_CHARS) {
                messageChars = SHORT_MESSAGE_CHARS;
            } else if (omitted == null) {
                omitted = isInvalid ? "refused" : "oversized";
                needsKey = false;
                log.warn(
                        "the dead letter of {} offset {} omits the record's key, value and headers: {}",
                        record.topicPartition(),
                        record.offset(),
                        Errors.withHint(refusal.details()));
            } else {
                return false;
            }
            return true;
        }

        ProducerRecord<byte[], byte[]> toRecord() {
            String why = omitted;
            // A dead-letter topic without delays would refuse a record that is not due yet.
            List<Header> headers = why == null ? DeliveryTime.without(record.headers()) : new ArrayList<>();
            headers.removeIf(header -> header.key().equals(OMITTED)); // It would describe this copy.
            headers.removeIf(header -> header.key().equals(KeyCondition.HEADER)); // T39
            headers.add(Header.of(PREFIX + "topic", record.topic()));
            headers.add(Header.of(PREFIX + "partition", Integer.toString(record.partition())));
            headers.add(Header.of(PREFIX + "offset", Long.toString(record.offset())));
            headers.add(Header.of(PREFIX + "timestamp", Long.toString(record.timestampMs())));
            headers.add(Header.of(PREFIX + "group", group));
            headers.add(Header.of(PREFIX + "attempts", Integer.toString(attempts)));
            headers.add(Header.of(PREFIX + "error", error.getClass().getName()));
            headers.add(Header.of(PREFIX + "message", shortened(String.valueOf(error.getMessage()), messageChars)));
            byte[] key = record.key();
            byte[] value = record.value();
            if (why != null) {
                headers.add(Header.of(OMITTED, why));
                key = null;
                value = needsKey ? new byte[0] : null; // Compaction would remove a tombstone.
            }
            if (needsKey) { // The key is unique, so that compaction removes no other dead letter for it.
                key = RedriveTopic.substituteKey(group, record);
            }
            // The record gets a new timestamp, because retention could delete an old one at once.
            return new ProducerRecord<>(topic, null, null, key, value, headers);
        }
    }

    private synchronized Producer<byte[], byte[]> producer() {
        Producer<byte[], byte[]> open = producer;
        if (open == null) {
            open = producers.get();
            producer = open;
        }
        return open;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (producer != null) {
            producer.close(CLOSE_TIMEOUT);
        }
    }
}
