// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.keys;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.Serde;
import io.varve.client.TableOptions;
import io.varve.client.VarveClient;
import io.varve.tools.Program;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Increments 100 counters in the topic {@code counters} from four threads, each counter equally often.
 *
 * <pre>KeyCounters varve|kafka BOOTSTRAP INCREMENTS_PER_THREAD</pre>
 */
public final class KeyCounters {
    private static final String TOPIC = "counters";
    private static final int THREADS = 4;
    private static final int COUNTERS = 100;

    private interface Counters {
        void increment(String key) throws Exception;
    }

    private KeyCounters() {}

    public static void main(String[] arguments) {
        Program.run(() -> {
            Counters counters = arguments[0].equals("kafka") ? new KafkaCounters(arguments[1]) : table(arguments[1]);
            List<Thread> threads = new ArrayList<>();
            for (int thread = 0; thread < THREADS; thread++) {
                List<Integer> order = new ArrayList<>(IntStream.range(0, Integer.parseInt(arguments[2]))
                        .map(i -> i % COUNTERS)
                        .boxed()
                        .toList());
                Collections.shuffle(order);
                threads.add(Program.spawn(() -> {
                    for (int counter : order) {
                        counters.increment("counter-" + counter);
                    }
                }));
            }
            for (Thread thread : threads) {
                thread.join();
            }
        });
    }

    private static String plusOne(@Nullable String count) {
        return Long.toString(count == null ? 1 : Long.parseLong(count) + 1);
    }

    private static Counters table(String bootstrap) {
        var client = VarveClient.builder()
                .bootstrap(bootstrap)
                .requestTimeout(Duration.ofMinutes(1))
                .build();
        var table = client.table(
                TOPIC, Serde.string(), Serde.string(), TableOptions.DEFAULT.timeout(Duration.ofMinutes(5)));
        return key -> table.update(key, KeyCounters::plusOne);
    }

    /** What an application with Kafka's unchanged clients does. */
    private static final class KafkaCounters implements Counters {
        private final KafkaProducer<String, String> producer;
        private final String topicId;
        private final int partitions;
        private final Map<String, Object> turns = new ConcurrentHashMap<>();
        private final Map<String, String> counts = new HashMap<>(); // guarded by this
        private final Map<Integer, OffsetAndMetadata> positions = new HashMap<>(); // guarded by this

        KafkaCounters(String bootstrap) throws Exception {
            Map<String, Object> servers = Map.of("bootstrap.servers", bootstrap);
            try (Admin admin = Admin.create(servers)) {
                TopicDescription topic = admin.describeTopics(List.of(TOPIC))
                        .allTopicNames()
                        .get()
                        .values()
                        .iterator()
                        .next();
                topicId = topic.topicId().toString();
                partitions = topic.partitions().size();
            }
            producer = new KafkaProducer<>(servers, new StringSerializer(), new StringSerializer());
            var unused = Program.spawn(
                    () -> follow(new KafkaConsumer<>(servers, new StringDeserializer(), new StringDeserializer())));
        }

        private void follow(KafkaConsumer<String, String> consumer) {
            consumer.assign(IntStream.range(0, partitions)
                    .mapToObj(number -> new TopicPartition(TOPIC, number))
                    .toList());
            consumer.seekToBeginning(consumer.assignment());
            while (true) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
                synchronized (this) {
                    records.forEach(record -> counts.put(record.key(), record.value()));
                    records.nextOffsets().forEach((partition, next) -> positions.put(partition.partition(), next));
                }
            }
        }

        /** Two records of one key would fail their batch, and meet again in the next one. */
        @Override
        public void increment(String key) throws Exception {
            synchronized (turns.computeIfAbsent(key, _ -> new Object())) {
                incrementAlone(key);
            }
        }

        private void incrementAlone(String key) throws Exception {
            int partition = Utils.toPositive(Utils.murmur2(key.getBytes(UTF_8))) % partitions;
            while (true) {
                ProducerRecord<String, String> record;
                synchronized (this) {
                    OffsetAndMetadata read = positions.getOrDefault(partition, new OffsetAndMetadata(0));
                    String position = TOPIC + ":" + topicId + ":" + partition + ":" + read.offset() + ":"
                            + read.leaderEpoch().orElse(0);
                    record = new ProducerRecord<>(TOPIC, key, plusOne(counts.get(key)));
                    record.headers().add("varve.if.unchanged", position.getBytes(UTF_8));
                }
                try {
                    producer.send(record).get();
                    return;
                } catch (ExecutionException e) {
                    if (!(e.getCause() instanceof PolicyViolationException)) {
                        throw e;
                    }
                }
            }
        }
    }
}
