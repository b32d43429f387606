// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.ConsumerRecord;
import io.varve.client.Header;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.internal.DeliveryTime;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Writes failed records to the dead-letter topic, with headers that describe their origin and the failure. <i>Thread-safe.</i> */
final class DeadLetters implements AutoCloseable {
    private static final String PREFIX = "varve.dlq.";
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final String topic;
    private final String group;
    private final Supplier<Producer<byte[], byte[]>> producers;
    private @Nullable Producer<byte[], byte[]> producer; // guarded by this

    DeadLetters(String topic, String group, Supplier<Producer<byte[], byte[]>> producers) {
        this.topic = topic;
        this.group = group;
        this.producers = producers;
    }

    /** Blocks until the record is stored. */
    void store(ConsumerRecord<byte[], byte[]> record, int attempts, Throwable error) {
        // A dead-letter topic without delays would refuse a record that is not due yet.
        List<Header> headers = DeliveryTime.without(record.headers());
        headers.add(Header.of(PREFIX + "topic", record.topic()));
        headers.add(Header.of(PREFIX + "partition", Integer.toString(record.partition())));
        headers.add(Header.of(PREFIX + "offset", Long.toString(record.offset())));
        headers.add(Header.of(PREFIX + "timestamp", Long.toString(record.timestampMs())));
        headers.add(Header.of(PREFIX + "group", group));
        headers.add(Header.of(PREFIX + "attempts", Integer.toString(attempts)));
        headers.add(Header.of(PREFIX + "error", error.getClass().getName()));
        headers.add(Header.of(PREFIX + "message", String.valueOf(error.getMessage())));
        // The record gets a new timestamp, because retention could delete an old one at once.
        producer().sendSync(new ProducerRecord<>(topic, null, null, record.key(), record.value(), headers));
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
        if (producer != null) {
            producer.close(CLOSE_TIMEOUT);
        }
    }
}
