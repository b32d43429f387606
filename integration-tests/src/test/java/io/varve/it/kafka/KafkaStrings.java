// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's producer, for keys and values that are strings. */
public final class KafkaStrings {
    private KafkaStrings() {}

    public static KafkaProducer<String, String> producer(String servers) {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer());
    }

    /** Sends one record with a new producer, and returns its offset. */
    public static long send(String servers, String topic, String value)
            throws ExecutionException, InterruptedException {
        try (var producer = producer(servers)) {
            return producer.send(new ProducerRecord<>(topic, value)).get().offset();
        }
    }
}
