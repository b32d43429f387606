// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.ConsumerRecord;
import io.varve.client.ErrorCode;
import io.varve.client.RecordListener;
import io.varve.client.Retry;
import io.varve.client.Serde;
import io.varve.client.SubscriptionStats;
import io.varve.client.Tracing;
import io.varve.client.VarveException;
import io.varve.client.errors.SchemaRegistryUnavailableException;
import io.varve.client.errors.SerializationException;
import io.varve.client.internal.Backoff;
import io.varve.client.internal.Errors;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes records to the application's listener, and applies its {@link Retry} policy. <i>Thread-safe.</i> */
public final class ListenerInvoker<K, V> {
    private static final Logger log = LoggerFactory.getLogger(ListenerInvoker.class);
    private static final long MAX_PAUSE_NANOS = 60_000_000_000L;
    private static final long DEAD_LETTER_PAUSE_NANOS = 1_000_000_000;
    private static final long REGISTRY_PAUSE_NANOS = 500_000_000;

    /** Even a final error may not recur, such as a lost sequence or an interrupt. */
    private static final int REFUSALS_MAX = 3;

    private final Serde<K> keySerde;
    private final Serde<V> valueSerde;
    private final RecordListener<K, V> listener;
    private final Retry retry;
    private final Backoff pauses;
    private final LongAdder done = new LongAdder();
    private final LongAdder retries = new LongAdder();
    private final LongAdder deadLettered = new LongAdder();
    private final LongAdder skipped = new LongAdder();

    public ListenerInvoker(Serde<K> keySerde, Serde<V> valueSerde, RecordListener<K, V> listener, Retry retry) {
        this.keySerde = keySerde;
        this.valueSerde = valueSerde;
        this.listener = listener;
        this.retry = retry;
        this.pauses = new Backoff(Math.min(retry.firstPause().toNanos(), MAX_PAUSE_NANOS), MAX_PAUSE_NANOS);
    }

    SubscriptionStats stats(int inFlight) {
        return new SubscriptionStats(done.sum(), retries.sum(), deadLettered.sum(), skipped.sum(), inFlight);
    }

    /** The subscription's callbacks, which run on the listener's threads. */
    interface Owner {
        /** Reports that a record is no longer in flight, whether or not it was processed. */
        void released();

        /** Reports a failure that ends the subscription. */
        void failed(Throwable failure);

        /** Starts the span of an attempt. */
        Tracing.ProcessSpan trace(ConsumerRecord<?, ?> record);
    }

    /**
     * @param finish lets commits pass the record
     * @param deadLetters null if there is no dead-letter topic
     */
    Lanes.Work work(
            ConsumerRecord<byte[], byte[]> record,
            RunningCalls calls,
            Runnable finish,
            @Nullable DeadLetters deadLetters,
            Owner owner) {
        return new Delivery(record, calls, finish, deadLetters, owner);
    }

    private final class Delivery implements Lanes.Work {
        private final ConsumerRecord<byte[], byte[]> record;
        private final RunningCalls calls;
        private final Runnable finish;
        private final @Nullable DeadLetters deadLetters;
        private final Owner owner;
        private int attempts;
        private int refusals;

        /** The failure of the last attempt, once no retry is left. */
        private @Nullable Throwable finalFailure;

        Delivery(
                ConsumerRecord<byte[], byte[]> record,
                RunningCalls calls,
                Runnable finish,
                @Nullable DeadLetters deadLetters,
                Owner owner) {
            this.record = record;
            this.calls = calls;
            this.finish = finish;
            this.deadLetters = deadLetters;
            this.owner = owner;
        }

        @Override
        public long attempt() {
            long pause = FINISHED;
            if (calls.begin()) {
                try {
                    pause = finalFailure == null ? handle() : giveUp(finalFailure);
                } finally {
                    calls.end();
                }
            }
            if (pause == FINISHED) {
                owner.released();
            }
            return pause;
        }

        /** The span includes the write of a dead letter, which thereby continues the trace of the last attempt. */
        private long handle() {
            try (Tracing.ProcessSpan span = owner.trace(record)) {
                return handle(span);
            }
        }

        private long handle(Tracing.ProcessSpan span) {
            try {
                ConsumerRecord<K, V> decoded = decoded(span);
                if (decoded == null) {
                    return REGISTRY_PAUSE_NANOS;
                }
                listener.onRecord(decoded);
                done.increment();
                finish.run();
                return FINISHED;
            } catch (Throwable e) { // The retry policy also applies to an Error from the listener.
                span.failed(e);
                attempts++;
                if (attempts <= retry.times() && !(e instanceof SerializationException)) {
                    retries.increment();
                    log.debug("the record at {} will be retried: {}", location(), e.toString());
                    return pauses.nanos(attempts);
                }
                return giveUp(e);
            }
        }

        private long giveUp(Throwable error) {
            finalFailure = error;
            if (calls.isAbandoned()) { // The partition's next owner reads the record again.
                return FINISHED;
            }
            DeadLetters letters = deadLetters;
            if (retry.then() == Retry.Then.STOP || (letters == null && retry.then() == Retry.Then.DEAD_LETTER)) {
                return stop(error);
            }
            if (letters == null) {
                log.warn("the record at {} was skipped after {} attempts", location(), attempts, error);
                skipped.increment();
            } else {
                try {
                    letters.store(record, attempts, error);
                } catch (RuntimeException e) {
                    if (e instanceof VarveException refusal && !refusal.isRetriable() && ++refusals == REFUSALS_MAX) {
                        VarveException failure = DeadLetters.explained(
                                "the record at " + location()
                                        + " failed, and could not be written to the dead-letter topic "
                                        + retry.deadLetterTopic(),
                                refusal);
                        failure.addSuppressed(error);
                        return stop(failure);
                    }
                    log.warn(
                            "the record at {} failed and could not be written to the dead-letter topic {};"
                                    + " the subscription keeps retrying: {}",
                            location(),
                            retry.deadLetterTopic(),
                            e.getMessage());
                    return DEAD_LETTER_PAUSE_NANOS;
                }
                log.warn(
                        "the record at {} was written to the dead-letter topic {} after {} attempts: {}",
                        location(),
                        retry.deadLetterTopic(),
                        attempts,
                        DeadLetters.shortened(error));
                deadLettered.increment();
            }
            finish.run();
            return FINISHED;
        }

        private long stop(Throwable failure) {
            calls.abandon(); // No later record may start while the subscription ends.
            owner.failed(failure);
            return FINISHED;
        }

        private String location() {
            return record.topicPartition() + " offset " + record.offset();
        }

        /** Returns null while the schema registry is unavailable, which does not count as an attempt. */
        private @Nullable ConsumerRecord<K, V> decoded(Tracing.ProcessSpan span) {
            byte[] key = record.key();
            byte[] value = record.value();
            try {
                return new ConsumerRecord<>(
                        record.topic(),
                        record.partition(),
                        record.offset(),
                        record.timestampMs(),
                        record.leaderEpoch(),
                        key == null ? null : keySerde.deserialize(record.topic(), key),
                        value == null ? null : valueSerde.deserialize(record.topic(), value),
                        record.headers());
            } catch (SchemaRegistryUnavailableException e) {
                log.warn("the record at {} waits for the schema registry: {}", location(), e.getMessage());
                span.failed(e);
                return null;
            } catch (RuntimeException e) {
                throw new SerializationException(Errors.local(
                        ErrorCode.INVALID_ARGUMENT,
                        "SERIALIZATION",
                        "the record at " + location() + " could not be deserialized: " + e,
                        "read it with Serde.bytes()"));
            }
        }
    }
}
