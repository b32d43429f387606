// SPDX-License-Identifier: Apache-2.0
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's client in dev/interop/sso-providers. Arguments: a properties file and a topic. It writes a record, and prints what it reads back. */
final class KafkaRoundTrip {
    public static void main(String[] args) throws Exception {
        var settings = new Properties();
        settings.load(Files.newBufferedReader(Path.of(args[0])));
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            long offset = producer.send(new ProducerRecord<>(args[1], "through Kafka")).get().offset();
            var partition = new TopicPartition(args[1], 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, offset);
            consumer.poll(Duration.ofSeconds(60)).forEach(record -> System.out.println(record.value()));
        }
    }
}
