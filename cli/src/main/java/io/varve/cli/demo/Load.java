// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import io.varve.client.Acks;
import io.varve.client.BufferFull;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordMetadata;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the records at a fixed rate on its own thread, and records each outcome. The second half waits for {@link #releaseSecondHalf}, so that a
 * slow machine still has load during the failover. Thread-safe.
 */
final class Load implements Runnable {
    /** The delivery timeout is long because a failover takes longer on a busy machine. */
    private static final Duration DELIVERY = Duration.ofMinutes(2);

    private final String topic;
    private final Supplier<Producer<byte[], byte[]>> producers;
    private final RecordValues values;
    private final double perSecond;
    private final SentRecords ledger;
    private final Pauses pauses;
    private final CountDownLatch secondHalf = new CountDownLatch(1);
    private volatile boolean ended;
    private volatile @Nullable Producer<byte[], byte[]> open; // volatile: a shutdown hook reads it

    Load(
            Supplier<Producer<byte[], byte[]>> producers,
            String topic,
            RecordValues values,
            double perSecond,
            SentRecords ledger,
            Pauses pauses) {
        this.topic = topic;
        this.producers = producers;
        this.values = values;
        this.perSecond = perSecond;
        this.ledger = ledger;
        this.pauses = pauses;
    }

    static Producer<byte[], byte[]> producer(VarveClient client) {
        return client.producer()
                .acks(Acks.ALL)
                .idempotent(true)
                .onBufferFull(BufferFull.BLOCK)
                .deliveryTimeout(DELIVERY)
                .build();
    }

    void releaseSecondHalf() {
        secondHalf.countDown();
    }

    /** Fails the pending sends. The JVM would otherwise wait for their delivery timeout before it exits. */
    void abandon() {
        Producer<byte[], byte[]> producer = open;
        try {
            if (producer != null) {
                producer.close(Duration.ZERO);
            }
        } catch (VarveException e) {
            ledger.failed(e);
        }
    }

    /** Returns whether the producer has finished or failed. */
    boolean hasEnded() {
        return ended;
    }

    @Override
    public void run() {
        try (Producer<byte[], byte[]> producer = producers.get()) {
            open = producer;
            int half = Math.max(1, ledger.records() / 2);
            send(producer, 0, half);
            secondHalf.await();
            send(producer, half, ledger.records());
            producer.flush();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            ledger.failed(e);
        } catch (IOException | RuntimeException e) {
            ledger.failed(e);
        } finally {
            ended = true;
        }
    }

    private void send(Producer<byte[], byte[]> producer, int from, int to) throws IOException {
        long begin = System.nanoTime();
        for (int number = from; number < to; number++) {
            awaitTurn(begin + (long) ((number - from) / perSecond * 1e9));
            sendOne(producer, number, values.next());
        }
    }

    private static void awaitTurn(long dueNanos) {
        for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    private void sendOne(Producer<byte[], byte[]> producer, int number, byte[] value) {
        ledger.sent(number, value, System.nanoTime());
        producer.send(
                ProducerRecord.of(topic, ObservedRecords.key(number), value),
                (stored, error) -> completed(number, stored, error));
    }

    private void completed(int number, @Nullable RecordMetadata stored, @Nullable VarveException error) {
        if (stored == null) {
            ledger.failed(error == null ? new IllegalStateException("neither stored nor failed") : error);
            return;
        }
        long now = System.nanoTime();
        ledger.acknowledged(
                number, stored.partition(), stored.hasOffset() ? stored.offset() : SentRecords.UNKNOWN, now);
        pauses.acknowledged(stored.partition(), ledger.sentNanos(number), now);
    }
}
