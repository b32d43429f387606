// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes to each partition of a topic with Kafka's producer, in a container. The arguments are BOOTSTRAP TOPIC CA_FILE. */
final class OutsideKafkaClient {
    private OutsideKafkaClient() {}

    public static void main(String[] arguments) throws InterruptedException, ExecutionException {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                arguments[0],
                "security.protocol",
                "SASL_SSL",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=admin password=\"%s\";"
                        .formatted(System.getenv("VARVE_PASSWORD")),
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                arguments[2]);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (PartitionInfo partition : producer.partitionsFor(arguments[1])) {
                var leader = partition.leader();
                String value =
                        "node %d at %s:%d in %s".formatted(leader.id(), leader.host(), leader.port(), leader.rack());
                producer.send(new ProducerRecord<>(arguments[1], partition.partition(), "", value))
                        .get();
            }
        }
    }
}
