// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.ConsumerRecord;
import io.varve.client.Delivery;
import io.varve.client.DeliveryHandler;
import io.varve.client.ErrorCode;
import io.varve.client.Header;
import io.varve.client.ProducerRecord;
import io.varve.client.QueueConsumer;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.client.errors.InterruptException;
import io.varve.client.errors.InvalidRecordStateException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@link QueueConsumer} for unit tests, which delivers the records that the test {@linkplain #add adds}.
 * {@link #process} tests a {@link DeliveryHandler} in the same way.
 *
 * <pre>{@code
 * MockQueueConsumer<String, String> queue = new MockQueueConsumer<>();
 * queue.add("mails", "ann", "Welcome!");
 * queue.process(mailer);
 * assertEquals(1, queue.accepted().size());
 * }</pre>
 *
 * <p>Time passes only in {@link #advance}, so delays and the 30-second locks end only there. A failed record waits for
 * its {@link #backoff}, and is dead at the {@link #deliveryLimit}, which is 5 by default. Decisions are confirmed
 * immediately. As on a node, an accept after its lock has expired succeeds unless another delivery holds the record. The
 * mock does not keep the order per key. <i>Thread-safe.</i>
 */
public final class MockQueueConsumer<K, V> implements QueueConsumer<K, V> {
    private static final long LOCK_MS = 30_000;
    private static final long BACKOFF_MAX_MS = 300_000;

    /** A listening worker renews a lock for 15 minutes. */
    private static final long HANDLER_LOCK_MS = 900_000 + LOCK_MS;

    /**
     * A record that was rejected or has reached the delivery limit.
     *
     * @param <K> the type of the key
     * @param <V> the type of the value
     * @param reason the reason of the last failure; may be empty
     */
    public record DeadLetter<K, V>(ConsumerRecord<K, V> record, int deliveryCount, String reason) {}

    // All guarded by this.
    private final List<Pending> unfinished = new ArrayList<>();
    private final List<ConsumerRecord<K, V>> accepted = new ArrayList<>();
    private final List<DeadLetter<K, V>> deadLetters = new ArrayList<>();
    private final Map<TopicPartition, Long> endOffsets = new HashMap<>();
    private final Queue<VarveException> receiveFailures = new ArrayDeque<>();
    private final Queue<VarveException> ackFailures = new ArrayDeque<>();
    private int deliveryLimit = 5;
    private long backoffMs = 1_000;
    private long advancedMs;
    private boolean closed;

    /** Appends a record to partition 0 of the topic. */
    public void add(String topic, @Nullable K key, @Nullable V value) {
        add(ProducerRecord.of(topic, key, value));
    }

    /**
     * Appends a record to the partition that it specifies, or else to partition 0. If {@link ProducerRecord#deliverAt}
     * is in the future, the record is due when {@link #advance} has covered the time from now until then.
     */
    public synchronized void add(ProducerRecord<K, V> record) {
        int partition = Objects.requireNonNullElse(record.partition(), 0);
        long offset = endOffsets.merge(TopicPartition.of(record.topic(), partition), 1L, Long::sum) - 1;
        long nowMs = System.currentTimeMillis();
        long timestampMs = Objects.requireNonNullElse(record.timestampMs(), nowMs);
        Pending pending = new Pending(new ConsumerRecord<>(
                record.topic(), partition, offset, timestampMs, 1, record.key(), record.value(), record.headers()));
        // The header is rounded up, so the clock must be too, or advancing by exactly the delay could fall short.
        pending.dueMs = advancedMs + Math.max(deliveryTimeMs(record.headers()) - (nowMs + 1), 0);
        unfinished.add(pending);
        notifyAll();
    }

    private static long deliveryTimeMs(List<Header> headers) {
        long timeMs = 0;
        for (Header header : headers) {
            byte[] value = header.value();
            if (header.key().equals("varve.deliver.at") && value != null) {
                String text = new String(value, UTF_8).strip();
                timeMs = text.matches("\\d{1,18}") ? Long.parseLong(text) : 0;
            }
        }
        return timeMs;
    }

    /** Sets the number of failed deliveries after which a record is dead, like {@code share.delivery.count.limit}. */
    public synchronized MockQueueConsumer<K, V> deliveryLimit(int deliveries) {
        if (deliveries < 1) {
            throw new IllegalArgumentException("the delivery limit is " + deliveries + ", but must be at least 1");
        }
        deliveryLimit = deliveries;
        return this;
    }

    /**
     * Sets the delay after a record's first failure, like {@code queue.backoff.ms}. It is 1 second by default, and
     * doubles with each further failure, up to 5 minutes. The mock adds no jitter.
     */
    public synchronized MockQueueConsumer<K, V> backoff(Duration delay) {
        if (delay.isNegative()) {
            throw new IllegalArgumentException("the back-off is " + delay + ", but must not be negative");
        }
        backoffMs = delay.toMillis();
        return this;
    }

    /** Lets time pass. Delayed records become due, and locks expire, which counts as a failure. */
    public synchronized void advance(Duration time) {
        if (time.isNegative()) {
            throw new IllegalArgumentException("the time to advance is " + time + ", but must not be negative");
        }
        advancedMs += time.toMillis();
        for (Pending pending : List.copyOf(unfinished)) {
            if (pending.holder != null && pending.dueMs <= advancedMs) {
                pending.fail(pending.dueMs + pending.backoffMs() - advancedMs, "the lock expired");
            }
        }
        notifyAll();
    }

    /**
     * Passes records to a handler on the calling thread, as a listening worker does, until none is available. Returning
     * accepts a record, and throwing releases it. An {@link Error} also ends the call.
     *
     * @return the number of deliveries
     */
    public int process(DeliveryHandler<K, V> handler) {
        int deliveries = 0;
        for (var next = acquire(1, HANDLER_LOCK_MS); !next.isEmpty(); next = acquire(1, HANDLER_LOCK_MS)) {
            MockDelivery delivery = next.get(0);
            deliveries++;
            try {
                handler.onDelivery(delivery);
                delivery.settleByDefault(delivery::ack);
            } catch (Throwable e) {
                delivery.settleByDefault(() -> delivery.release(e.toString()));
                if (e instanceof Error error) {
                    throw error;
                }
            }
        }
        return deliveries;
    }

    /** Returns the accepted records, in the order of their acceptance. */
    public synchronized List<ConsumerRecord<K, V>> accepted() {
        return List.copyOf(accepted);
    }

    /** Returns the dead records, in the order in which they died. */
    public synchronized List<DeadLetter<K, V>> deadLetters() {
        return List.copyOf(deadLetters);
    }

    /** Returns the records that are neither accepted nor dead, in the order in which they were added. */
    public synchronized List<ConsumerRecord<K, V>> unfinished() {
        return unfinished.stream().map(pending -> pending.record).toList();
    }

    /** Makes a blocked receive, or else the next one, throw the given exception. See {@link MockErrors}. */
    public synchronized void failNextReceive(VarveException error) {
        receiveFailures.add(error);
        notifyAll();
    }

    /** Makes the next decision about a delivery fail with the given exception. The record stays locked. */
    public synchronized void failNextAcknowledgement(VarveException error) {
        ackFailures.add(error);
    }

    /** Returns true if the consumer has been closed. */
    public synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public synchronized List<Delivery<K, V>> receive(int max, Duration wait) {
        if (max < 1 || wait.isNegative()) {
            throw new IllegalArgumentException("receive was given max " + max + " and the wait " + wait
                    + ", but max must be at least 1 and the wait must not be negative");
        }
        long start = System.nanoTime();
        do {
            if (!receiveFailures.isEmpty()) {
                throw receiveFailures.remove();
            }
            List<Delivery<K, V>> deliveries = List.copyOf(acquire(max, LOCK_MS));
            long left = TimeUnit.NANOSECONDS.convert(wait) - (System.nanoTime() - start);
            if (!deliveries.isEmpty() || left <= 0) {
                return deliveries;
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptException(MockErrors.refusal(
                        ErrorCode.CANCELLED, "INTERRUPTED", "interrupted while waiting for records"));
            }
        } while (!closed);
        return List.of();
    }

    private synchronized List<MockDelivery> acquire(int max, long lockMs) {
        if (closed) {
            throw new IllegalStateException("the consumer is closed");
        }
        List<MockDelivery> deliveries = new ArrayList<>();
        for (int i = 0; i < unfinished.size() && deliveries.size() < max; i++) {
            Pending pending = unfinished.get(i);
            if (pending.holder == null && pending.dueMs <= advancedMs) {
                MockDelivery delivery = new MockDelivery(pending);
                pending.holder = delivery;
                pending.dueMs = advancedMs + lockMs;
                deliveries.add(delivery);
            }
        }
        return deliveries;
    }

    @Override
    public synchronized void close() {
        closed = true;
        unfinished.forEach(pending -> pending.holder = null);
        notifyAll();
    }

    private final class Pending {
        final ConsumerRecord<K, V> record;
        int failures;
        boolean isDone;

        /** When the delay ends, or the lock if there is a holder. */
        long dueMs;

        @Nullable
        MockDelivery holder;

        Pending(ConsumerRecord<K, V> record) {
            this.record = record;
        }

        long backoffMs() {
            return Math.max(backoffMs, (long) Math.min(BACKOFF_MAX_MS, Math.scalb((double) backoffMs, failures)));
        }

        void fail(long delayMs, String reason) {
            if (failures + 1 >= deliveryLimit) {
                die(reason);
            } else {
                failures++;
                holder = null;
                dueMs = advancedMs + delayMs;
            }
        }

        void die(String reason) {
            finish();
            deadLetters.add(new DeadLetter<>(record, failures + 1, reason));
        }

        void finish() {
            holder = null;
            isDone = true;
            unfinished.remove(this);
        }
    }

    private final class MockDelivery implements Delivery<K, V> {
        private final Pending pending;
        private final int deliveryCount;
        private String decision = "";
        private @Nullable CompletableFuture<Void> settled;

        MockDelivery(Pending pending) {
            this.pending = pending;
            this.deliveryCount = pending.failures + 1;
        }

        @Override
        public ConsumerRecord<K, V> record() {
            return pending.record;
        }

        @Override
        public int deliveryCount() {
            return deliveryCount;
        }

        @Override
        public CompletableFuture<Void> ack() {
            return decide("accept", () -> {
                pending.finish();
                accepted.add(pending.record);
            });
        }

        @Override
        public CompletableFuture<Void> retryAfter(Duration delay) {
            if (delay.isNegative()) {
                throw new IllegalArgumentException("the delay is " + delay + ", but must not be negative");
            }
            return decide("release", () -> pending.fail(delay.toMillis(), ""));
        }

        @Override
        public CompletableFuture<Void> release(String reason) {
            return decide("release", () -> pending.fail(pending.backoffMs(), reason));
        }

        @Override
        public CompletableFuture<Void> reject(String reason) {
            return decide("reject", () -> pending.die(reason));
        }

        @Override
        public CompletableFuture<Void> renew() {
            return decide("renew", () -> pending.dueMs = advancedMs + LOCK_MS);
        }

        void settleByDefault(Runnable settle) {
            synchronized (MockQueueConsumer.this) {
                if (settled == null) {
                    settle.run();
                }
            }
        }

        private CompletableFuture<Void> decide(String action, Runnable effect) {
            synchronized (MockQueueConsumer.this) {
                if (settled != null && !decision.equals(action)) {
                    throw new IllegalStateException(
                            subject() + " is already settled with " + decision + ", so it cannot take " + action);
                }
                if (settled != null) {
                    return settled;
                }
                CompletableFuture<Void> result = apply(action, effect);
                decision = action;
                settled = action.equals("renew") ? null : result;
                return result;
            }
        }

        private CompletableFuture<Void> apply(String action, Runnable effect) {
            if (!ackFailures.isEmpty()) {
                return CompletableFuture.failedFuture(ackFailures.remove());
            }
            if (closed) {
                return CompletableFuture.failedFuture(new VarveException(MockErrors.refusal(
                        ErrorCode.CANCELLED,
                        "CLOSED",
                        "the worker was closed before the acknowledgement was confirmed")));
            }
            if (pending.isDone && (action.equals("accept") || action.equals("reject"))) { // Q5
                return CompletableFuture.completedFuture(null);
            }
            boolean isLateAccept = pending.holder == null && action.equals("accept"); // Q8
            if (pending.holder != this && !isLateAccept) {
                return CompletableFuture.failedFuture(new InvalidRecordStateException(MockErrors.refusal(
                        ErrorCode.FAILED_PRECONDITION,
                        "INVALID_RECORD_STATE",
                        "the lock of " + subject() + " is lost")));
            }
            effect.run();
            MockQueueConsumer.this.notifyAll();
            return CompletableFuture.completedFuture(null);
        }

        private String subject() {
            return "offset " + pending.record.offset() + " of " + pending.record.topicPartition();
        }
    }
}
