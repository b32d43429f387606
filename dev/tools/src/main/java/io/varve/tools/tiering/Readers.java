// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.tiering;

import io.varve.client.Isolation;
import io.varve.client.OutOfRange;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.tools.Program;
import io.varve.tools.TopicReader;
import io.varve.tools.tiering.Written.Content;
import io.varve.tools.tiering.Written.Seen;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;

/** Reads a topic with Kafka's clients and with Varve's, and compares it with what the load has written. */
record Readers(String kafkaServers, Admin admin, VarveClient client, AuditedLoad load) {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int LOOKUPS = 10;

    /**
     * Reads from offset 0 with both consumers and both isolation levels, and returns the numbers of records as JSON.
     *
     * @param source the topic that the load wrote; {@code topic} differs from it after a restore under another name
     * @param untilMs records that were acknowledged at this time or later may be missing
     */
    String verify(String source, String topic, long untilMs) {
        int partitions = partitions(topic);
        Map<String, Integer> counts = new TreeMap<>();
        for (Isolation isolation : List.of(Isolation.READ_UNCOMMITTED, Isolation.READ_COMMITTED)) {
            boolean committedOnly = isolation == Isolation.READ_COMMITTED;
            List<List<Seen>> byKafka = emptyLists(partitions);
            TopicReader.readText(
                    kafkaServers,
                    topic,
                    committedOnly ? TopicReader.COMMITTED : Map.of(),
                    record -> byKafka.get(record.partition())
                            .add(new Seen(
                                    record.offset(), Content.of(record.key(), record.value(), record.timestamp()))));
            List<List<Seen>> byVarve = readNatively(topic, partitions, isolation);
            for (int partition = 0; partition < partitions; partition++) {
                Written written = load.written(source, partition);
                for (var read : List.of(byKafka, byVarve)) {
                    written.check(read.get(partition), committedOnly, source.equals(AuditedLoad.COMPACTED), untilMs);
                }
                counts.merge(
                        committedOnly ? "committed" : "all",
                        byKafka.get(partition).size(),
                        Integer::sum);
            }
        }
        return Program.json(counts);
    }

    private int partitions(String topic) {
        return client.admin().describeTopic(topic).join().partitions().size();
    }

    private static List<List<Seen>> emptyLists(int count) {
        return Stream.<List<Seen>>generate(ArrayList::new).limit(count).toList();
    }

    private List<List<Seen>> readNatively(String topic, int partitions, Isolation isolation) {
        List<List<Seen>> read = emptyLists(partitions);
        var all = IntStream.range(0, partitions)
                .mapToObj(partition -> TopicPartition.of(topic, partition))
                .toList();
        try (var consumer = client.consumer(Serde.string(), Serde.string())
                .isolation(isolation)
                .onOutOfRange(OutOfRange.FAIL)
                .build()) {
            consumer.assign(all);
            all.forEach(partition -> consumer.seek(partition, 0));
            var ends = consumer.endOffsets(all);
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IllegalStateException("Varve's consumer did not reach " + ends);
                }
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    var content = Content.of(record.key(), record.value(), record.timestampMs());
                    read.get(record.partition()).add(new Seen(record.offset(), content));
                }
            }
        }
        return read;
    }

    /** Looks up times from the whole history of the plain topic in both protocols, and returns how many. */
    int lookUpTimes() throws Exception {
        int lookups = 0;
        try (var consumer = client.consumer().build()) {
            for (int partition = partitions(AuditedLoad.PLAIN) - 1; partition >= 0; partition--) {
                List<Seen> all = load.written(AuditedLoad.PLAIN, partition).all();
                var id = TopicPartition.of(AuditedLoad.PLAIN, partition);
                var kafkaId = new org.apache.kafka.common.TopicPartition(AuditedLoad.PLAIN, partition);
                for (int step = 0; step <= LOOKUPS; step++, lookups++) {
                    long time =
                            all.get((all.size() - 1) * step / LOOKUPS).content().timestampMs();
                    long expected = all.stream()
                            .filter(seen -> seen.content().timestampMs() >= time)
                            .findFirst()
                            .orElseThrow()
                            .offset();
                    long byKafka = admin.listOffsets(Map.of(kafkaId, OffsetSpec.forTimestamp(time)))
                            .partitionResult(kafkaId)
                            .get()
                            .offset();
                    long byVarve = consumer.offsetsForTimes(Map.of(id, Instant.ofEpochMilli(time))).values().stream()
                            .mapToLong(found -> found.orElseThrow().offset())
                            .sum();
                    if (byKafka != expected || byVarve != expected) {
                        throw new IllegalStateException("the time %d is at offset %d of %s, but Kafka's client found %d"
                                        .formatted(time, expected, kafkaId, byKafka)
                                + " and Varve's " + byVarve);
                    }
                }
            }
        }
        return lookups;
    }
}
