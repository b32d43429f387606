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

// needs: org.apache.kafka:kafka-streams:4.3.1

/**
 * Metrics with windows, by Kafka Streams as it is: the slowest request of each service in each minute, told once when the
 * minute is over. Streams keeps its state in topics of Varve's. Nothing here knows that it is not Kafka.
 */
public class MetricWindows {
    /** Of this run alone: the same minutes would be closed already for the next. */
    static final String NAME = "example-latencies-" + System.currentTimeMillis();

    static final Instant BEGIN = Instant.now().truncatedTo(ChronoUnit.MINUTES).minus(Duration.ofMinutes(3));

    record Request(int second, String service, long millis) {}

    static final List<Request> REQUESTS = List.of(
            new Request(5, "cart", 40),
            new Request(20, "search", 120),
            new Request(65, "cart", 35),
            new Request(58, "cart", 900), // late, but within the grace: it counts for its own minute
            new Request(90, "search", 80),
            new Request(100, "search", 95),
            new Request(150, "cart", 30)); // time goes on with the records: this one closes the second minute

    public static void main(String[] args) throws Exception {
        String bootstrap = System.getenv().getOrDefault("KAFKA_BOOTSTRAP", "localhost:9092");
        CountDownLatch told = new CountDownLatch(4);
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
                    told.countDown();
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
                if (!told.await(2, TimeUnit.MINUTES)) {
                    throw new IllegalStateException("Streams is " + streams.state() + " and has not told all minutes");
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
