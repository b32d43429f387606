// SPDX-License-Identifier: Apache-2.0
package io.varve.it.load;

import static org.awaitility.Awaitility.await;

import io.varve.client.NewTopic;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.VarveClient;
import io.varve.it.process.Pauses;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's producer counts into a topic; a group of Kafka's consumer and one of ours must each get every number. Confined to one thread. */
public final class MixedGroups {

    private static final Duration POLL = Duration.ofMillis(20);

    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final Set<String> readByKafka = ConcurrentHashMap.newKeySet();
    private final Set<String> readByVarve = ConcurrentHashMap.newKeySet();
    private final List<CompletableFuture<Void>> programs;
    private volatile boolean writing = true;
    private volatile boolean reading = true;

    /** @param kafka how Kafka's clients come in */
    public MixedGroups(VarveClient client, Map<String, Object> kafka, String topic) {
        client.admin().createTopic(NewTopic.of(topic, 3, 3)).join();
        programs = Stream.<Runnable>of(() -> write(kafka, topic), () -> read(kafka, topic), () -> read(client, topic))
                .map(program -> CompletableFuture.runAsync(program, task -> new Thread(task, topic).start()))
                .toList();
    }

    private void write(Map<String, Object> settings, String topic) {
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int n = 0; writing; n++) {
                String number = Integer.toString(n);
                producer.send(new ProducerRecord<>(topic, number, number)).get();
                acknowledged.add(number);
                Pauses.of(POLL);
            }
        } catch (InterruptedException | ExecutionException e) {
            throw new CompletionException(e);
        }
    }

    private void read(Map<String, Object> way, String topic) {
        Map<String, Object> settings = new HashMap<>(way);
        settings.putAll(Map.of("group.id", topic + "-kafka", "auto.offset.reset", "earliest"));
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (reading) {
                consumer.poll(POLL).forEach(record -> readByKafka.add(record.value()));
            }
        }
    }

    private void read(VarveClient client, String topic) {
        try (var consumer = client.consumer(Serde.string(), Serde.string())
                .group(topic + "-varve")
                .startFrom(Start.EARLIEST)
                .autoCommit(true)
                .build()) {
            consumer.subscribe(List.of(topic));
            while (reading) {
                consumer.poll(POLL).forEach(record -> readByVarve.add(record.value()));
            }
        }
    }

    /** Returns how many numbers there were; throws what any of the programs saw, or if one is missing. */
    public int judge() {
        writing = false;
        programs.get(0).join();
        await().atMost(Duration.ofMinutes(2))
                .until(() -> programs.stream().anyMatch(CompletableFuture::isCompletedExceptionally)
                        || (readByKafka.containsAll(acknowledged) && readByVarve.containsAll(acknowledged)));
        reading = false;
        programs.forEach(CompletableFuture::join);
        return acknowledged.size();
    }
}
