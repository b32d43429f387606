// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.client.Delivery;
import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.QueueConsumer;
import io.varve.client.QueueDescription;
import io.varve.client.RecordMetadata;
import io.varve.client.VarveClient;
import io.varve.tools.Ledger;
import io.varve.tools.Program;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * The queue workloads of dev/bench/scale: {@code QueueBacklog delayed|retrying|limit RECORDS VARVE BOOTSTRAP PID PID PID}.
 * All records wait at the same time. Neighbours have different due times, so each is a run of its own, which is the
 * most that a record can cost. A workload fails unless every record arrives once it is due.
 */
final class QueueBacklog {
    private static final String NAME = "backlog";
    private static final int PARTITIONS = 6;
    private static final int VALUE_BYTES = 100;

    private final boolean isRetrying;
    private final int records;
    private final VarveClient client;
    private final Producer<byte[], byte[]> producer;
    private final Nodes nodes;
    /** The records, and after them one probe for each partition. */
    private final Ledger ledger = new Ledger(0);

    private final AtomicInteger confirmedRetries = new AtomicInteger();
    private long firstDueMillis;

    private QueueBacklog(String[] args) {
        isRetrying = args[0].equals("retrying");
        records = Integer.parseInt(args[1]);
        client = VarveClient.builder().bootstrap(args[3]).build();
        producer = client.producer().build();
        nodes = Nodes.of(Arrays.stream(args).skip(4));
    }

    public static void main(String[] args) {
        QueueBacklog backlog = new QueueBacklog(args);
        Program.run(args[0].equals("limit") ? () -> backlog.limit(args[2], args[3]) : backlog::failover);
    }

    private void failover() throws Exception {
        System.out.printf(Locale.ROOT, "%,d %s records%n", records, isRetrying ? "retrying" : "delayed");
        create(Map.of());
        nodes.printHeaps("before");
        start(Duration.ofSeconds(60 + records / 8000));
        awaitBeforeDue(
                "all records wait", () -> delayed() == records && (!isRetrying || confirmedRetries.get() >= records));
        nodes.printHeaps("while all wait");

        int leader =
                client.admin().describeTopic(NAME).join().partitions().get(0).leader();
        Nodes survivors = nodes.kill(leader);
        long beganNanos = System.nanoTime();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            producer.send(record(records + partition).partition(partition));
        }
        // A new leader reaches its probe only after it has loaded or read all earlier records.
        awaitBeforeDue(
                "every partition delivers a new record", () -> ledger.totals().finished() >= PARTITIONS);
        Nodes.print(
                "after kill -9 of a leader: every partition delivers", (System.nanoTime() - beganNanos) / 1e6, "ms");
        awaitBeforeDue("all records wait again", () -> delayed() == records);
        survivors.printHeaps("on the two survivors");
        awaitAll(records + PARTITIONS);
    }

    /** Q9: at the bound, reading stops and nothing is forgotten. */
    private void limit(String varve, String bootstrap) throws Exception {
        int limit = records / PARTITIONS / 3;
        System.out.printf(
                Locale.ROOT,
                "%,d delayed records in %d partitions, queue.max.pending=%d%n",
                records,
                PARTITIONS,
                limit);
        create(Map.of("queue.max.pending", Integer.toString(limit)));
        start(Duration.ofSeconds(20 + records / 8000));
        awaitBeforeDue(
                "every partition stops at the limit",
                () -> PARTITIONS
                        == describe().stream()
                                .filter(one -> one.stall().orElse(null) == QueueDescription.Stall.PENDING_LIMIT)
                                .count());
        Process why = new ProcessBuilder(varve, "why", "queue/" + NAME, "--bootstrap", bootstrap)
                .redirectErrorStream(true)
                .start();
        String explanation = new String(why.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        System.out.print(explanation.indent(4));
        if (why.waitFor() != 10 || !explanation.contains("queue.max.pending")) {
            throw new IllegalStateException(
                    "varve why must name queue.max.pending and exit with 10; it exited with " + why.exitValue());
        }
        long read = delayed();
        if (read != (long) limit * PARTITIONS) {
            throw new IllegalStateException(read + " records wait, but the limit allows exactly " + limit * PARTITIONS);
        }
        Nodes.print("reading has stopped at", read, "records");
        awaitAll(records);
    }

    private void create(Map<String, String> configs) {
        client.admin()
                .createTopic(NewTopic.of(NAME, PARTITIONS, 3).config("delayed.delivery", !isRetrying))
                .join();
        client.admin()
                .queues()
                .create(new NewQueue(NAME, List.of(NAME), configs, false))
                .join();
    }

    /** Starts the worker, without which the queue would not read, and sends the records. */
    private void start(Duration untilFirstDue) {
        firstDueMillis = System.currentTimeMillis() + untilFirstDue.toMillis();
        new Thread(this::work, "worker").start();
        List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
        for (int number = 0; number < records; number++) {
            ProducerRecord<byte[], byte[]> record = record(number).partition(number % PARTITIONS);
            sent.add(producer.send(isRetrying ? record : record.deliverAt(Instant.ofEpochMilli(dueMillis(number)))));
        }
        sent.forEach(CompletableFuture::join);
    }

    private static ProducerRecord<byte[], byte[]> record(int number) {
        return ProducerRecord.of(
                NAME, ByteBuffer.allocate(VALUE_BYTES).putInt(number).array());
    }

    /** About 10,000 records become due per second. */
    private long dueMillis(int number) {
        return firstDueMillis + number / PARTITIONS * 37L % (1000 + records / 10);
    }

    private void work() {
        QueueConsumer<byte[], byte[]> consumer =
                client.queueConsumer().group(NAME).topics(NAME).build();
        while (true) {
            for (Delivery<byte[], byte[]> delivery : consumer.receive(500, Duration.ofSeconds(1))) {
                int number = ByteBuffer.wrap(
                                Objects.requireNonNull(delivery.record().value()))
                        .getInt();
                long earlyMillis = number < records ? dueMillis(number) - System.currentTimeMillis() : 0;
                if (isRetrying
                        && earlyMillis > 0
                        && delivery.deliveryCount() == 1
                        && confirmedRetries.get() < records) {
                    delivery.retryAfter(Duration.ofMillis(earlyMillis)).thenRun(confirmedRetries::incrementAndGet);
                } else if (earlyMillis > 0) {
                    throw new IllegalStateException("record " + number + " was delivered " + earlyMillis + " ms early");
                } else {
                    ledger.finished(number, System.nanoTime());
                    delivery.ack();
                }
            }
        }
    }

    /** Returns no partitions while the queue cannot be described. */
    private List<QueueDescription.Partition> describe() {
        return client.admin().queues().describe(List.of(NAME)).join().get(0).partitions();
    }

    private long delayed() {
        return describe().stream().mapToLong(one -> one.records().delayed()).sum();
    }

    private void awaitBeforeDue(String what, BooleanSupplier condition) throws InterruptedException {
        while (true) {
            boolean holds = condition.getAsBoolean();
            if (System.currentTimeMillis() >= firstDueMillis) {
                throw new IllegalStateException("the first records became due before " + what + ": " + describe());
            }
            if (holds) {
                return;
            }
            Thread.sleep(20);
        }
    }

    private void awaitAll(int count) throws InterruptedException {
        Thread.sleep(Math.max(0, firstDueMillis - System.currentTimeMillis()));
        ledger.awaitFinished(count);
        ledger.acknowledgedBelow(count);
        ledger.requireNoFaults("records");
        Nodes.print(
                "every record has arrived, after the first was due",
                (System.currentTimeMillis() - firstDueMillis) / 1e3,
                "s");
    }
}
