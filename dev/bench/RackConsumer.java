// SPDX-License-Identifier: Apache-2.0
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Prints the partition, offset and key of every record, for dev/bench/racks. The arguments are SERVERS, TOPIC and RACK. */
public final class RackConsumer {
    public static void main(String[] args) {
        // Without a reset policy, a false OFFSET_OUT_OF_RANGE ends the program.
        Map<String, Object> settings =
                Map.of("bootstrap.servers", args[0], "client.rack", args[2], "auto.offset.reset", "none");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> partitions = consumer.partitionsFor(args[1]).stream()
                    .map(found -> new TopicPartition(found.topic(), found.partition()))
                    .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            while (true) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    System.out.println(record.partition() + " " + record.offset() + " " + record.key());
                }
            }
        }
    }
}
