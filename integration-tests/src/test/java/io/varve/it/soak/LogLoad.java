// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import static io.varve.it.soak.Clients.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewTopic;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.OutOfRange;
import io.varve.client.ProducerRecord;
import io.varve.client.Start;
import io.varve.client.TopicConfigChange;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.process.Pauses;
import io.varve.it.soak.Ledger.Guarantee;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The workloads on plain, compacted and tiered topics. Each protocol's consumers read what the other's producers write. */
final class LogLoad {
    private static final Duration TICK = Duration.ofSeconds(2);
    private static final int KEYS = 100_000;
    private static final int TURNOVER_PARTITIONS = 12;
    private static final int TRANSACTIONS_PER_ID = 5;
    private static final TopicPartition COMPACTED = TopicPartition.of("compacted", 0);
    private static final int COMPACTED_KEYS = 500;
    private static final String TIERING = "remote.storage.enable";

    private final Clients clients;
    private final Workloads workloads;
    private final int rate;

    /** The highest acknowledged sequence of each key of the compacted topic. */
    private final Map<Long, Long> latest = new ConcurrentHashMap<>();

    LogLoad(Clients clients, int rate) {
        this.clients = clients;
        this.workloads = clients.workloads();
        this.rate = rate;
    }

    void start() {
        startKeyed();
        startCompacted();
        startTiered();
        startTransactions();
        startShortLivedProducers();
        startConfigChanges();
        workloads.every(Duration.ofSeconds(4), "new-groups", (round, random) -> commitOnce(round));
        Ledger temporary = workloads.ledger("temporary", Guarantee.EXACTLY_ONCE, 100);
        workloads.every(Duration.ofSeconds(30), "new-topics", (round, random) -> useTopicOnce(temporary, round));
    }

    private Ledger topic(String name, int partitions, Guarantee guarantee, int valueBytes) {
        clients.create(NewTopic.of(name, partitions, 3));
        return workloads.ledger(name, guarantee, valueBytes);
    }

    private void startKeyed() {
        Ledger grpc = topic("grpc", 6, Guarantee.IN_ORDER, 1024);
        Ledger kafka = topic("kafka", 6, Guarantee.IN_ORDER, 1024);
        var producer = clients.producer().build();
        var kafkaProducer = clients.kafkaProducer(Map.of());
        workloads.every(TICK, "grpc", (round, random) -> {
            for (long left = Workloads.due(rate / 2.0, TICK, round); left > 0; left--) {
                byte[] value = grpc.next();
                producer.send(
                        ProducerRecord.of("grpc", key(random.nextInt(KEYS)), value),
                        (stored, failure) -> clients.sent(grpc, value, failure));
            }
            producer.flush();
        });
        workloads.every(TICK, "kafka", (round, random) -> {
            for (long left = Workloads.due(rate / 2.0, TICK, round); left > 0; left--) {
                byte[] value = kafka.next();
                var unused = kafkaProducer.send(
                        kafkaRecord("kafka", random, value), (stored, failure) -> clients.sent(kafka, value, failure));
            }
            kafkaProducer.flush();
        });
        for (int member = 1; member <= 2; member++) {
            clients.consumeWithKafka(grpc, member, "classic");
            clients.consume(kafka, member);
        }
    }

    private static org.apache.kafka.clients.producer.ProducerRecord<byte[], byte[]> kafkaRecord(
            String topic, Random random, byte[] value) {
        return new org.apache.kafka.clients.producer.ProducerRecord<>(topic, key(random.nextInt(KEYS)), value);
    }

    private void startCompacted() {
        clients.create(NewTopic.of(COMPACTED.topic(), 1, 3)
                .config("cleanup.policy", "compact")
                .config(TIERING, true)
                .config("min.compaction.lag.ms", Ledger.DEADLINE.toMillis()));
        Ledger ledger = workloads.ledger(COMPACTED.topic(), Guarantee.IN_ORDER, 100);
        var producer = clients.producer().build();
        Duration period = Duration.ofSeconds(5);
        workloads.every(period, "compacted", (round, random) -> {
            for (long left = Workloads.due(rate / 10.0, period, round); left > 0; left--) {
                byte[] value = ledger.next();
                long sequence = Ledger.sequenceOf(value);
                producer.send(ProducerRecord.of(ledger.name(), key(keyOf(sequence)), value), (stored, failure) -> {
                    clients.sent(ledger, value, failure);
                    if (failure == null) {
                        latest.merge(keyOf(sequence), sequence, Math::max);
                    }
                });
            }
            producer.flush();
        });
        clients.consume(ledger, 1);
        workloads.reader("compacted-scan", (round, random) -> {
            Pauses.of(Duration.ofMinutes(1));
            checkCompacted();
        });
    }

    /** The reader returns only once a minute, when most of its records have left the disks. */
    private void startTiered() {
        clients.create(NewTopic.of("tiered", 3, 3)
                .config(TIERING, true)
                .config("local.retention.bytes", 1)
                .config("segment.bytes", 64 << 10));
        // At the default rate, records of this size fill a node's cache of remote records within a quarter of an hour.
        Ledger ledger = workloads.ledger("tiered", Guarantee.IN_ORDER, 3 << 10);
        var producer = clients.producer().build();
        workloads.every(TICK, "tiered", (round, random) -> {
            for (long left = Workloads.due(rate / 10.0, TICK, round); left > 0; left--) {
                byte[] value = ledger.next();
                producer.send(
                        ProducerRecord.of(ledger.name(), key(random.nextInt(KEYS)), value),
                        (stored, failure) -> clients.sent(ledger, value, failure));
            }
            producer.flush();
        });
        List<TopicPartition> partitions = IntStream.range(0, 3)
                .mapToObj(partition -> TopicPartition.of(ledger.name(), partition))
                .toList();
        long[] positions = new long[partitions.size()];
        workloads.reader("tiered-reader", (round, random) -> {
            Pauses.of(Duration.ofMinutes(1));
            try (var consumer =
                    clients.varve().consumer().onOutOfRange(OutOfRange.FAIL).build()) {
                consumer.assign(partitions);
                partitions.forEach(partition -> consumer.seek(partition, positions[partition.partition()]));
                Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
                while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                    consumer.poll(Clients.POLL).forEach(record -> {
                        ledger.consumed(record.partition(), record.offset(), record.value());
                        positions[record.partition()] = record.offset() + 1;
                    });
                }
            }
        });
    }

    /** The first keys are written only once, so their records must survive every compaction. */
    private static long keyOf(long sequence) {
        return sequence < COMPACTED_KEYS ? sequence : COMPACTED_KEYS + sequence % COMPACTED_KEYS;
    }

    /** Reads the compacted topic from its start, and checks that each key has its latest value or a later one. */
    void checkCompacted() {
        Map<Long, Long> missing = new HashMap<>(latest);
        try (var consumer = clients.varve().consumer().startFrom(Start.EARLIEST).build()) {
            consumer.assign(List.of(COMPACTED));
            long deadline = System.nanoTime() + Clients.TIMEOUT.toNanos();
            while (!missing.isEmpty() && System.nanoTime() - deadline < 0) {
                consumer.poll(Clients.POLL).forEach(record -> {
                    long sequence = Ledger.sequenceOf(record.value());
                    missing.computeIfPresent(keyOf(sequence), (key, wanted) -> sequence >= wanted ? null : wanted);
                });
            }
        }
        assertThat(missing)
                .as("the keys of the compacted topic that lack their latest value")
                .isEmpty();
    }

    /** Each transactional id runs a few transactions, of which a quarter abort after their records are stored. */
    private void startTransactions() {
        Duration period = Duration.ofSeconds(30);
        Duration pause = period.dividedBy(TRANSACTIONS_PER_ID + 1);
        Ledger grpc = topic("grpc-txn", 3, Guarantee.EXACTLY_ONCE, 100);
        workloads.every(period, "grpc-txn", (round, random) -> {
            try (var producer =
                    clients.producer().transactionalId("grpc-" + round).build()) {
                for (int i = 0; i < TRANSACTIONS_PER_ID; i++, Pauses.of(pause)) {
                    boolean commits = random.nextInt(4) > 0;
                    List<byte[]> values = transactionValues(grpc, commits);
                    try (var transaction = producer.begin()) {
                        values.stream()
                                .map(value -> transaction.send(
                                        ProducerRecord.of(grpc.name(), key(random.nextInt(KEYS)), value)))
                                .toList()
                                .forEach(CompletableFuture::join);
                        if (commits) {
                            transaction.commit();
                            values.forEach(grpc::acknowledged);
                        }
                    }
                }
            }
        });
        Ledger kafka = topic("kafka-txn", 3, Guarantee.EXACTLY_ONCE, 100);
        workloads.every(period, "kafka-txn", (round, random) -> {
            try (var producer = clients.kafkaProducer(Map.of("transactional.id", "kafka-" + round))) {
                producer.initTransactions();
                for (int i = 0; i < TRANSACTIONS_PER_ID; i++, Pauses.of(pause)) {
                    boolean commits = random.nextInt(4) > 0;
                    List<byte[]> values = transactionValues(kafka, commits);
                    producer.beginTransaction();
                    values.forEach(value -> producer.send(kafkaRecord(kafka.name(), random, value)));
                    producer.flush();
                    if (commits) {
                        producer.commitTransaction();
                        values.forEach(kafka::acknowledged);
                    } else {
                        producer.abortTransaction();
                    }
                }
            }
        });
        clients.consumeWithKafka(grpc, 1, "consumer");
        clients.consume(kafka, 1);
    }

    private List<byte[]> transactionValues(Ledger ledger, boolean commits) {
        return Stream.generate(commits ? ledger::next : ledger::nextAborted)
                .limit(1 + rate / 10)
                .toList();
    }

    /** Each producer leaves its state in every partition of the topic. */
    private void startShortLivedProducers() {
        Ledger ledger = topic("turnover", TURNOVER_PARTITIONS, Guarantee.EXACTLY_ONCE, 100);
        VarveClient client = Clients.connect(clients.bootstrap(), "turnover");
        workloads.every(Duration.ofMillis(1_500), "new-producers", (round, random) -> {
            try (var producer =
                    client.producer().deliveryTimeout(Clients.TIMEOUT).build()) {
                List<CompletableFuture<Void>> sends = new ArrayList<>();
                for (int partition = 0; partition < TURNOVER_PARTITIONS; partition++) {
                    byte[] value = ledger.next();
                    sends.add(producer.send(ProducerRecord.<byte[], byte[]>of(ledger.name(), value)
                                    .partition(partition))
                            .thenRun(() -> ledger.acknowledged(value)));
                }
                sends.forEach(CompletableFuture::join);
            }
        });
        workloads.every(Duration.ofSeconds(15), "new-kafka-producers", (round, random) -> {
            try (var producer = clients.kafkaProducer(Map.of())) {
                byte[] value = ledger.next();
                producer.send(kafkaRecord(ledger.name(), random, value)).get();
                ledger.acknowledged(value);
            }
        });
        clients.consume(ledger, 1);
    }

    /** At the default rate, these changes fill the metadata history and the retained Raft log in about half an hour. */
    private void startConfigChanges() {
        clients.create(NewTopic.of("reconfigured", 1, 3));
        var configs = clients.varve().admin().configs();
        workloads.every(TICK, "config-changes", (round, random) -> {
            List<CompletableFuture<?>> changes = new ArrayList<>();
            for (long left = Workloads.due(rate / 40.0, TICK, round); left > 0; left--) {
                changes.add(configs.alterTopicConfigs(
                        TopicConfigChange.of("reconfigured").set("retention.ms", random.nextInt(60_000, 600_000))));
            }
            changes.forEach(CompletableFuture::join);
        });
    }

    private void commitOnce(long round) {
        Map<TopicPartition, OffsetAndMetadata> offsets = Map.of(COMPACTED, OffsetAndMetadata.of(round));
        try (var consumer = clients.varve()
                .consumer()
                .group("once-" + round)
                .startFrom(Start.LATEST)
                .build()) {
            consumer.commit(offsets);
            assertThat(consumer.committed(offsets.keySet()).get(COMPACTED))
                    .as("the committed offset of the group once-%d", round)
                    .extracting(OffsetAndMetadata::offset)
                    .isEqualTo(round);
        }
    }

    /** Creates, writes, reads and deletes a tiered topic, over new connections. */
    private void useTopicOnce(Ledger ledger, long round) {
        String topic = "temporary-" + round;
        try (VarveClient client = Clients.connect(clients.bootstrap(), topic)) {
            client.admin()
                    .createTopic(NewTopic.of(topic, 3, 3).config(TIERING, true))
                    .join();
            try (var producer =
                            client.producer().deliveryTimeout(Clients.TIMEOUT).build();
                    var consumer = client.consumer().startFrom(Start.EARLIEST).build()) {
                byte[] value = ledger.next();
                consumer.assign(List.of(
                        producer.sendSync(ProducerRecord.of(topic, value)).topicPartition()));
                ledger.acknowledged(value);
                consumer.poll(Clients.TIMEOUT).forEach(record -> ledger.delivered(record.value()));
            } finally {
                client.admin().deleteTopic(topic).join();
            }
        }
    }
}
