// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.ConsumerRecord;
import io.varve.client.ErrorCode;
import io.varve.client.Producer;
import io.varve.client.Retry;
import io.varve.client.Serde;
import io.varve.client.SubscriptionStats;
import io.varve.client.VarveException;
import io.varve.client.errors.SchemaRegistryUnavailableException;
import io.varve.client.errors.SerializationException;
import io.varve.client.internal.Backoff;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Errors;
import io.varve.client.internal.consume.StreamConsumer;
import io.varve.client.internal.messages.RedriveTopic;
import io.varve.client.internal.messages.SchemaHeaders;
import io.varve.client.internal.schema.SchemaSerde;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies a {@link Retry} policy to the records of a listener or a transformer, and reads the dead letters that were redriven. <i>Thread-safe.</i> */
final class FailurePolicy implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(FailurePolicy.class);
    private static final long MAX_PAUSE_NANOS = 60_000_000_000L;
    private static final int CAUSES_MAX = 20;

    /** Even a final error may not recur, such as a lost sequence or an interrupt. */
    private static final int REFUSALS_MAX = 3;

    static final long DEAD_LETTER_PAUSE_NANOS = 1_000_000_000;
    static final long REGISTRY_PAUSE_NANOS = 500_000_000;

    /** What has become of a record that has no attempt left. */
    sealed interface Verdict {
        /** It is skipped or a dead letter, so commits may pass it. */
        record Settled() implements Verdict {}

        /** Its dead letter must be written again after {@link #DEAD_LETTER_PAUSE_NANOS}. */
        record Waiting(String problem) implements Verdict {}

        record Stop(Throwable failure) implements Verdict {}
    }

    /** The last failure of one record. */
    static final class Failure {
        final Throwable error;
        final int attempts;
        private int refusals;

        Failure(Throwable error, int attempts) {
            this.error = error;
            this.attempts = attempts;
        }
    }

    final Retry retry;
    private final ClientContext context;
    private final String group;
    private final String redriveTopic;
    private final Backoff pauses;
    private final @Nullable DeadLetters deadLetters;
    private final LongAdder retries = new LongAdder();
    private final LongAdder deadLettered = new LongAdder();
    private final LongAdder skipped = new LongAdder();

    FailurePolicy(ClientContext context, String group, Retry retry, Supplier<Producer<byte[], byte[]>> producers) {
        this.context = context;
        this.group = group;
        this.redriveTopic = RedriveTopic.of(group);
        this.retry = retry;
        this.pauses = new Backoff(Math.min(retry.firstPause().toNanos(), MAX_PAUSE_NANOS), MAX_PAUSE_NANOS);
        this.deadLetters = retry.then() != Retry.Then.DEAD_LETTER
                ? null
                : new DeadLetters(retry.deadLetterTopic(), group, () -> {
                    Producer<byte[], byte[]> producer = producers.get();
                    context.disown(producer); // Only the subscription closes it.
                    return producer;
                });
    }

    /** Subscribes the consumer, and with dead letters also prepares their topic. */
    void subscribe(StreamConsumer<?, ?> consumer, Collection<String> topics, PollingSubscription owner) {
        if (deadLetters == null || topics.isEmpty()) {
            consumer.subscribe(topics, owner);
        } else {
            deadLetters.start(context, owner::failed);
            consumer.subscribe(topics, redriveTopic, owner);
        }
    }

    /** Returns the record as the application and a dead letter know it. */
    ConsumerRecord<byte[], byte[]> original(ConsumerRecord<byte[], byte[]> polled) {
        return deadLetters != null && polled.topic().equals(redriveTopic)
                ? RedriveTopic.original(polled, group)
                : polled;
    }

    /** @throws SchemaRegistryUnavailableException which does not count as an attempt */
    static <K, V> ConsumerRecord<K, V> decode(
            ConsumerRecord<byte[], byte[]> record, Serde<K> keySerde, Serde<V> valueSerde) {
        byte[] key = record.key();
        byte[] value = record.value();
        try {
            return new ConsumerRecord<>(
                    record.topic(),
                    record.partition(),
                    record.offset(),
                    record.timestampMs(),
                    record.leaderEpoch(),
                    key == null
                            ? null
                            : SchemaSerde.deserialize(
                                    keySerde, record.topic(), key, record.headers(), SchemaHeaders.KEY),
                    value == null
                            ? null
                            : SchemaSerde.deserialize(
                                    valueSerde, record.topic(), value, record.headers(), SchemaHeaders.VALUE),
                    record.headers());
        } catch (SchemaRegistryUnavailableException e) {
            log.warn("the record at {} waits for the schema registry: {}", location(record), e.getMessage());
            throw e;
        } catch (RuntimeException e) {
            throw new SerializationException(Errors.local(
                    ErrorCode.INVALID_ARGUMENT,
                    "SERIALIZATION",
                    "the record at " + location(record) + " could not be deserialized: " + e,
                    "read it with Serde.bytes(), or set a retry policy with dead letters"));
        }
    }

    boolean mayRetry(Failure failure) {
        return failure.attempts <= retry.times()
                && !(failure.error instanceof SerializationException)
                && Stream.iterate(failure.error, Objects::nonNull, Throwable::getCause)
                        .limit(CAUSES_MAX)
                        .noneMatch(cause -> retry.notRetried().stream().anyMatch(type -> type.isInstance(cause)));
    }

    /** Counts a retry, and returns the pause before it. */
    long retryNanos(ConsumerRecord<?, ?> record, Failure failure) {
        retries.increment();
        log.debug("the record at {} will be retried: {}", location(record), failure.error.toString());
        return pauses.nanos(failure.attempts);
    }

    static String describe(ConsumerRecord<?, ?> record, Failure failure) {
        return "attempt " + failure.attempts + " of the record at " + location(record) + " has failed: "
                + DeadLetters.shortened(failure.error);
    }

    /** Blocks while it writes a dead letter. */
    Verdict giveUp(ConsumerRecord<byte[], byte[]> record, Failure failure) {
        if (retry.then() == Retry.Then.STOP) {
            return new Verdict.Stop(failure.error);
        }
        if (deadLetters == null) {
            log.warn(
                    "the record at {} was skipped after {} attempts",
                    location(record),
                    failure.attempts,
                    failure.error);
            skipped.increment();
            return new Verdict.Settled();
        }
        try {
            deadLetters.store(record, failure.attempts, failure.error);
        } catch (RuntimeException e) {
            String problem = "the record at " + location(record)
                    + " failed, and could not be written to the dead-letter topic " + retry.deadLetterTopic();
            if (e instanceof VarveException refusal && !refusal.isRetriable() && ++failure.refusals == REFUSALS_MAX) {
                VarveException explained = DeadLetters.explained(problem, refusal);
                explained.addSuppressed(failure.error);
                return new Verdict.Stop(explained);
            }
            log.warn("{}; the subscription keeps retrying: {}", problem, e.getMessage());
            return new Verdict.Waiting(problem + ": " + e.getMessage());
        }
        log.warn(
                "the record at {} was written to the dead-letter topic {} after {} attempts: {}",
                location(record),
                retry.deadLetterTopic(),
                failure.attempts,
                DeadLetters.shortened(failure.error));
        deadLettered.increment();
        return new Verdict.Settled();
    }

    static String location(ConsumerRecord<?, ?> record) {
        return record.topicPartition() + " offset " + record.offset();
    }

    SubscriptionStats stats(long done, long otherRetries, int inFlight) {
        return new SubscriptionStats(done, retries.sum() + otherRetries, deadLettered.sum(), skipped.sum(), inFlight);
    }

    @Override
    public void close() {
        if (deadLetters != null) {
            deadLetters.close();
        }
    }
}
