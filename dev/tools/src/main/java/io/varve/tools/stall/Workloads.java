// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.stall;

import io.varve.client.Isolation;
import io.varve.client.NewQueue;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicConfigChange;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.tools.Program;
import java.time.Duration;
import java.time.LocalTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * Clients with default settings. Each method starts a workload's consumer, and returns its sender. The topic and the
 * group have the workload's name.
 */
record Workloads(VarveClient client, int partitions) {
    /** It makes each record larger than an Ethernet frame. */
    private static final String PADDING = ".".repeat(2_000);

    private static final Duration POLL = Duration.ofMillis(200);
    private static final int ABORT_EVERY = 7;

    interface Sender {
        void send(int number) throws Exception;

        /** Returns a task that makes the next record due even while this sender blocks, so the figures include that wait. */
        default Runnable ticker(Timeline timeline) {
            Executor sending = Executors.newSingleThreadExecutor();
            return () -> {
                int number = timeline.next();
                sending.execute(() -> {
                    try {
                        send(number);
                    } catch (Exception e) {
                        timeline.completed(number, e);
                    }
                });
            };
        }
    }

    static String value(Timeline timeline, int number) {
        return timeline.name + " " + number + " " + PADDING;
    }

    static int number(@Nullable String value) {
        return Integer.parseInt(Objects.requireNonNull(value).split(" ", 3)[1]);
    }

    Sender varve(Timeline timeline) {
        consume(timeline, Isolation.READ_UNCOMMITTED);
        return produce(timeline);
    }

    static Sender kafka(Timeline timeline, int partitions, Map<String, String> connection) {
        Map<String, Object> settings = new HashMap<>(connection);
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        settings.putAll(Map.of("group.id", timeline.name, "auto.offset.reset", "earliest"));
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(timeline.name));
        keepPolling(timeline, () -> consumer.poll(POLL).forEach(one -> timeline.delivered(number(one.value()))));
        return number -> producer.send(
                new org.apache.kafka.clients.producer.ProducerRecord<>(
                        timeline.name, number % partitions, null, value(timeline, number)),
                (stored, failure) -> timeline.completed(number, failure));
    }

    /** Changes a topic's config. A change counts as delivered when it is acknowledged. */
    Sender metadata(Timeline timeline, String topic) {
        return number -> client.admin()
                .configs()
                .alterTopicConfigs(TopicConfigChange.of(topic).set("retention.ms", 1_000_000_000 + number))
                .whenComplete((result, failure) -> {
                    timeline.completed(number, failure);
                    if (failure == null) {
                        timeline.delivered(number);
                    }
                });
    }

    /** Some records are aborted before they are committed, so an abort that has no effect shows as a duplicate. */
    Sender transactions(Timeline timeline) {
        consume(timeline, Isolation.READ_COMMITTED);
        var producer = client.producer(Serde.string(), Serde.string())
                .transactionalId(timeline.name)
                .build();
        return number -> {
            if (number % ABORT_EVERY == 0) {
                try (var aborted = producer.begin()) {
                    aborted.send(record(timeline, number)).join();
                }
            }
            try (var transaction = producer.begin()) {
                transaction.send(record(timeline, number));
                transaction.commit();
            }
            timeline.completed(number, null);
        };
    }

    Sender queue(Timeline timeline) {
        var queue = new NewQueue(timeline.name, List.of(timeline.name), Map.of(), false);
        client.admin().queues().create(queue).join();
        var worker = client.queueConsumer(Serde.string(), Serde.string())
                .group(timeline.name)
                .topics(timeline.name)
                .build();
        keepPolling(timeline, () -> {
            for (var delivery : worker.receive(100, POLL)) {
                timeline.delivered(number(delivery.record().value()));
                delivery.ack();
            }
        });
        return produce(timeline);
    }

    private ProducerRecord<String, String> record(Timeline timeline, int number) {
        return new ProducerRecord<>(timeline.name, number % partitions, null, null, value(timeline, number), List.of());
    }

    private Sender produce(Timeline timeline) {
        var producer = client.producer(Serde.string(), Serde.string()).build();
        return number ->
                producer.send(record(timeline, number), (stored, failure) -> timeline.completed(number, failure));
    }

    private void consume(Timeline timeline, Isolation isolation) {
        var consumer = client.consumer(Serde.string(), Serde.string())
                .group(timeline.name)
                .startFrom(Start.EARLIEST)
                .isolation(isolation)
                .autoCommit(true)
                .build();
        consumer.subscribe(List.of(timeline.name));
        keepPolling(timeline, () -> consumer.poll(POLL).forEach(one -> timeline.delivered(number(one.value()))));
    }

    private static void keepPolling(Timeline timeline, Runnable poll) {
        Program.spawn(() -> {
            while (true) {
                try {
                    poll.run();
                } catch (VarveException | KafkaException e) {
                    System.err.println(LocalTime.now() + " " + timeline.name + " could not poll: " + e);
                    Thread.sleep(POLL.toMillis());
                }
            }
        });
    }
}
