// SPDX-License-Identifier: Apache-2.0
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Reads all partitions of the topic {@code output} from offset 0. It throws if a log loses records that it has read. */
final class TopicReader implements AutoCloseable {
    static final int PARTITIONS = 3;

    private final KafkaConsumer<String, String> consumer;
    private final Consumer<ConsumerRecord<String, String>> receiver;

    TopicReader(String servers, String isolation, Consumer<ConsumerRecord<String, String>> receiver) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", servers,
                "isolation.level", isolation,
                "auto.offset.reset", "none",
                "default.api.timeout.ms", 300_000);
        this.consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        this.receiver = receiver;
        consumer.assign(partitionsOf("output"));
        consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
    }

    static List<TopicPartition> partitionsOf(String topic) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
    }

    /** Returns the high watermarks, which are beyond the records of open transactions too. */
    static Map<TopicPartition, Long> highWatermarks(String servers) {
        try (TopicReader reader = new TopicReader(servers, "read_uncommitted", record -> {})) {
            return reader.consumer.endOffsets(partitionsOf("output"));
        }
    }

    void poll() {
        consumer.poll(Duration.ofMillis(50)).forEach(receiver);
    }

    /** Polls once, and returns whether the reader has reached these offsets. */
    boolean pollTowards(Map<TopicPartition, Long> ends) {
        poll();
        return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
    }

    @Override
    public void close() {
        consumer.close();
    }
}
