// SPDX-License-Identifier: Apache-2.0
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Suppressed;
import org.apache.kafka.streams.kstream.TimeWindows;

// needs: org.apache.kafka:kafka-streams:4.4.0

/**
 * Windowed aggregation with unmodified Kafka Streams: prints the latency of each service's slowest request per minute,
 * once the window has closed. Streams stores its state in Varve topics. The code contains nothing specific to Varve.
 */
public class MetricWindows {
    /** The name is unique to this run, because a second run would find the same windows already closed. */
    static final String NAME = "example-latencies-" + System.currentTimeMillis();

    static final Instant BEGIN = Instant.now().truncatedTo(ChronoUnit.MINUTES).minus(Duration.ofMinutes(3));

    record Request(int second, String service, long millis) {}

    static final List<Request> REQUESTS = List.of(
            new Request(5, "cart", 40),
            new Request(20, "search", 120),
            new Request(65, "cart", 35),
            new Request(58, "cart", 900), // late, but within the grace period of its window
            new Request(90, "search", 80),
            new Request(100, "search", 95),
            new Request(150, "cart", 30)); // advances stream time, which closes the second window

    public static void main(String[] args) throws Exception {
        String bootstrap = System.getenv().getOrDefault("KAFKA_BOOTSTRAP", "localhost:9092");
        CountDownLatch emitted = new CountDownLatch(4);
        StreamsBuilder topology = new StreamsBuilder();
        topology.stream(NAME, Consumed.with(Serdes.String(), Serdes.Long()))
                .groupByKey()
                .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMinutes(1), Duration.ofSeconds(10)))
                .reduce(Math::max)
                .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()))
                .toStream()
                .foreach((minute, millis) -> {
                    System.out.println(
                            minute.window().startTime() + " " + minute.key() + ": at most " + millis + " ms");
                    emitted.countDown();
                });

        Properties cluster = new Properties();
        cluster.putAll(Map.of("bootstrap.servers", bootstrap, "application.id", NAME, "commit.interval.ms", "200"));
        try (Admin admin = Admin.create(cluster);
                var producer = new KafkaProducer<>(cluster, new StringSerializer(), new LongSerializer())) {
            admin.createTopics(List.of(new NewTopic(NAME, Optional.of(1), Optional.empty())))
                    .all()
                    .get();
            for (Request request : REQUESTS) {
                long time = BEGIN.plusSeconds(request.second()).toEpochMilli();
                producer.send(new ProducerRecord<>(NAME, null, time, request.service(), request.millis()))
                        .get();
            }
            KafkaStreams streams = new KafkaStreams(topology.build(), cluster);
            try (streams) {
                streams.start();
                if (!emitted.await(2, TimeUnit.MINUTES)) {
                    throw new IllegalStateException(
                            "Streams is " + streams.state() + " and has not emitted all windows");
                }
            }
            streams.cleanUp();
            admin.deleteTopics(admin.listTopics().names().get().stream()
                            .filter(topic -> topic.startsWith(NAME))
                            .toList())
                    .all()
                    .get();
        }
    }
}
