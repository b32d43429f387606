// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import io.varve.client.Delivery;
import io.varve.client.QueueConsumer;
import io.varve.client.Serde;
import io.varve.client.VarveClient;
import io.varve.tools.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** One process of dev/campaigns/queue-run, with five native workers and five share consumers. It ends with its standard input. */
final class Workers {
    static final int CRASH_STATUS = 77;

    private static final int EACH = 5;
    private static final int RECORDS = 100;
    private static final Duration WAIT = Duration.ofSeconds(1);

    /** The native consumer keeps a record that arrives between two calls for one second. Kafka's gets the same margin. */
    private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Kafka's consumer spins inside poll while its coordinator is down (KAFKA-20253), and 25 of them would starve the
     * nodes. It therefore polls briefly, and rests after a poll without records.
     */
    private static final Duration KAFKA_WAIT = Duration.ofMillis(50);

    private static final long KAFKA_REST_MILLIS = 450;

    private final Journal journal;

    private Workers(Journal journal) {
        this.journal = journal;
    }

    /** The arguments are the gRPC addresses, the Kafka addresses and the journal's file. */
    public static void main(String[] args) {
        Program.run(() -> {
            Workers workers = new Workers(new Journal(Path.of(args[2])));
            VarveClient client = VarveClient.builder().bootstrap(args[0]).build();
            for (int i = 0; i < EACH; i++) {
                Program.spawn(() -> workers.runNative(client));
                Program.spawn(() -> workers.runKafka(args[1]));
            }
            System.in.readAllBytes();
        });
    }

    private void runNative(VarveClient client) throws InterruptedException {
        QueueConsumer<String, String> consumer = client.queueConsumer(Serde.string(), Serde.string())
                .group(Job.QUEUE)
                .topics(Job.TOPIC)
                .prefetchRecords(0)
                .build();
        while (true) {
            long since = System.nanoTime() - KEPT_NANOS;
            List<Delivery<String, String>> deliveries = consumer.receive(RECORDS, WAIT);
            List<Integer> jobs = deliveries.stream()
                    .map(one -> Integer.parseInt(one.record().value()))
                    .toList();
            List<Job.Result> results = process(
                    jobs, deliveries.stream().map(Delivery::deliveryCount).toList(), since);
            Map<Integer, CompletableFuture<Void>> confirmations = new HashMap<>();
            for (int i = 0; i < jobs.size(); i++) {
                switch (results.get(i)) {
                    case RELEASE -> deliveries.get(i).release();
                    case REJECT ->
                        confirmations.put(jobs.get(i), deliveries.get(i).reject("the job is invalid"));
                    default -> confirmations.put(jobs.get(i), deliveries.get(i).ack());
                }
            }
            confirmations
                    .values()
                    .removeIf(one ->
                            one.handle((done, failure) -> failure != null).join());
            journal.write(Journal.Type.CONFIRMED, List.copyOf(confirmations.keySet()), 0);
        }
    }

    private void runKafka(String servers) throws InterruptedException {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                servers,
                "group.id",
                Job.QUEUE,
                "share.acknowledgement.mode",
                "explicit",
                "share.acquire.mode",
                "record_limit",
                "max.poll.records",
                RECORDS);
        var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(Job.TOPIC));
        long since = System.nanoTime();
        while (true) {
            long pollNanos = System.nanoTime() - KEPT_NANOS;
            List<ConsumerRecord<String, String>> records = new ArrayList<>();
            consumer.poll(KAFKA_WAIT).forEach(records::add);
            List<Integer> jobs =
                    records.stream().map(one -> Integer.parseInt(one.value())).toList();
            List<Integer> counts = records.stream()
                    .map(one -> (int) one.deliveryCount().orElseThrow())
                    .toList();
            List<Job.Result> results = process(jobs, counts, since);
            if (records.size() < RECORDS) { // Otherwise the client's buffer may still have records of an earlier poll.
                since = pollNanos;
            }
            if (records.isEmpty()) {
                Thread.sleep(KAFKA_REST_MILLIS);
            }
            Map<Integer, List<Integer>> settled = new HashMap<>();
            for (int i = 0; i < jobs.size(); i++) {
                AcknowledgeType type = switch (results.get(i)) {
                    case RELEASE -> AcknowledgeType.RELEASE;
                    case REJECT -> AcknowledgeType.REJECT;
                    default -> AcknowledgeType.ACCEPT;
                };
                consumer.acknowledge(records.get(i), type);
                if (type != AcknowledgeType.RELEASE) {
                    settled.computeIfAbsent(records.get(i).partition(), none -> new ArrayList<>())
                            .add(jobs.get(i));
                }
            }
            consumer.commitSync(Duration.ofSeconds(15)).forEach((partition, failure) -> {
                if (failure.isEmpty()) {
                    journal.write(Journal.Type.CONFIRMED, settled.getOrDefault(partition.partition(), List.of()), 0);
                }
            });
        }
    }

    private List<Job.Result> process(List<Integer> jobs, List<Integer> deliveryCounts, long sinceNanos)
            throws InterruptedException {
        journal.write(Journal.Type.DELIVERED, jobs, sinceNanos);
        List<Job.Result> results = new ArrayList<>();
        List<Integer> finished = new ArrayList<>();
        for (int i = 0; i < jobs.size(); i++) {
            Job.Result result = Job.result(jobs.get(i), deliveryCounts.get(i));
            if (result == Job.Result.CRASH) {
                Runtime.getRuntime().halt(CRASH_STATUS);
            } else if (result == Job.Result.HANG) {
                Thread.sleep(Job.LOCK_MILLIS + 500); // The lock ends, so the acknowledgement comes late.
            }
            if (result == Job.Result.ACCEPT || result == Job.Result.HANG) {
                finished.add(jobs.get(i));
            }
            results.add(result);
        }
        journal.write(Journal.Type.FINISHED, finished, 0);
        return results;
    }
}
