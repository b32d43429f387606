// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.ProducerRecord;
import io.varve.it.soak.Ledger.Guarantee;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/** A queue with a worker of each protocol. Some jobs are delayed, some fail once, and some always fail. */
final class QueueLoad {
    private static final String QUEUE = "jobs";
    private static final Duration PERIOD = Duration.ofSeconds(4);
    private static final Duration DELAY = Duration.ofSeconds(10);
    private static final int CLOCK_TOLERANCE_MS = 1_000;
    private static final int JOB_BYTES = 100;

    /** The size of its value marks a job that always fails. */
    private static final int POISON_BYTES = 50;

    private final Clients clients;
    private final Workloads workloads;
    private final Ledger jobs;
    private final Ledger poison;

    QueueLoad(Clients clients) {
        this.clients = clients;
        workloads = clients.workloads();
        jobs = workloads.ledger(QUEUE, Guarantee.AT_LEAST_ONCE, JOB_BYTES);
        poison = workloads.ledger("dead-letters", Guarantee.EXACTLY_ONCE, POISON_BYTES);
    }

    void start(int rate) {
        clients.create(NewTopic.of(QUEUE, 3, 3).config("delayed.delivery", true));
        clients.varve()
                .admin()
                .queues()
                .create(NewQueue.of(QUEUE, QUEUE).config("queue.backoff.ms", "500"))
                .join();
        var producer = clients.producer().build();
        workloads.every(PERIOD, QUEUE, (round, random) -> {
            for (long left = Workloads.due(rate / 20.0, PERIOD, round); left > 0; left--) {
                Ledger ledger = random.nextInt(50) == 0 ? poison : jobs;
                byte[] value = ledger.next();
                // The key is the time before which no worker may get the job.
                Instant due = Instant.now().plus(DELAY);
                ProducerRecord<byte[], byte[]> job = random.nextInt(10) == 0
                        ? ProducerRecord.of(QUEUE, Clients.key(due.toEpochMilli()), value)
                                .deliverAt(due)
                        : ProducerRecord.of(QUEUE, value);
                producer.send(job, (stored, failure) -> clients.sent(ledger, value, failure));
            }
            producer.flush();
        });
        workloads.reader("grpc-worker", (round, random) -> work(Workloads.endOfLife(random)));
        workloads.reader("kafka-worker", (round, random) -> workWithKafka(Workloads.endOfLife(random)));
        // A lost connection counts as a failure, so any job can become a dead letter.
        clients.consume(
                "dlq." + QUEUE,
                1,
                record -> (isPoison(record.value()) ? poison : jobs)
                        .consumed(record.partition(), record.offset(), record.value()));
    }

    private void work(long endNanos) {
        try (var worker =
                clients.varve().queueConsumer().group(QUEUE).topics(QUEUE).build()) {
            while (System.nanoTime() - endNanos < 0) {
                for (var job : worker.receive(500, Clients.POLL)) {
                    var unused = succeeds(job.record().key(), job.record().value(), job.deliveryCount())
                            ? job.ack()
                            : job.release("the job failed");
                }
            }
        }
    }

    private void workWithKafka(long endNanos) {
        var settings = clients.kafka(Map.of("group.id", QUEUE, "share.acknowledgement.mode", "explicit"));
        try (var worker =
                new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            worker.subscribe(List.of(QUEUE));
            while (System.nanoTime() - endNanos < 0) {
                for (var job : worker.poll(Clients.POLL)) {
                    boolean done =
                            succeeds(job.key(), job.value(), job.deliveryCount().orElseThrow());
                    worker.acknowledge(job, done ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
                }
            }
        }
    }

    private boolean succeeds(byte @Nullable [] key, byte @Nullable [] value, int deliveryCount) {
        long earlyMs =
                key == null ? 0 : Long.parseLong(new String(key, StandardCharsets.UTF_8)) - System.currentTimeMillis();
        if (earlyMs > CLOCK_TOLERANCE_MS) {
            workloads.violation("a delayed job was delivered " + earlyMs + " ms early");
        }
        if (isPoison(value) || (deliveryCount == 1 && Ledger.sequenceOf(value) % 10 == 0)) {
            return false;
        }
        jobs.delivered(value);
        return true;
    }

    private static boolean isPoison(byte @Nullable [] value) {
        return value != null && value.length == POISON_BYTES;
    }
}
