// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mirror;

import io.varve.tools.Program;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Reads a topic from two clusters with Kafka's consumer, and compares the records offset by offset. */
final class Comparison {
    /** What a consumer can see of a record, except for the leader epoch. */
    record Content(@Nullable String key, @Nullable String value, String timestamp, List<String> headers) {
        static Content of(ConsumerRecord<String, String> record) {
            List<String> headers = List.of(record.headers().toArray()).stream()
                    .map(header -> header.key() + "=" + new String(header.value(), StandardCharsets.UTF_8))
                    .toList();
            return new Content(
                    record.key(), record.value(), record.timestampType() + " " + record.timestamp(), headers);
        }
    }

    private Comparison() {}

    /**
     * Returns the numbers of equal records under each isolation level, as JSON.
     *
     * @throws IllegalStateException with the first difference
     */
    static String compare(Servers source, Servers mirror, String topic, boolean isCompacted) throws Exception {
        Map<TopicPartition, Long> ends = source.offsets(topic, OffsetSpec.latest());
        requireEqual("the end offsets", ends, mirror.offsets(topic, OffsetSpec.latest()));
        if (!isCompacted) {
            requireEqual(
                    "the start offsets",
                    source.offsets(topic, OffsetSpec.earliest()),
                    mirror.offsets(topic, OffsetSpec.earliest()));
        }
        Map<String, Long> counts = new TreeMap<>();
        counts.put("offsets", ends.values().stream().mapToLong(end -> end).sum());
        for (String isolation : List.of("read_committed", "read_uncommitted")) {
            var expected = read(source, ends, isolation);
            var actual = read(mirror, ends, isolation);
            for (TopicPartition partition : ends.keySet()) {
                String name = partition + " under " + isolation;
                var left = expected.getOrDefault(partition, new TreeMap<>());
                var right = actual.getOrDefault(partition, new TreeMap<>());
                counts.merge(isolation, compare(name, left, right, isCompacted), Long::sum);
                if (isCompacted && isolation.equals("read_committed")) {
                    requireEqual("the offsets of the last values in " + name, lastOffsets(left), lastOffsets(right));
                }
            }
        }
        return Program.json(counts);
    }

    /** Each side compacts on its own, so a compacted topic may have a record on one side only. */
    static long compare(String name, Map<Long, Content> source, Map<Long, Content> mirror, boolean isCompacted) {
        TreeSet<Long> offsets = new TreeSet<>(source.keySet());
        if (isCompacted) {
            offsets.retainAll(mirror.keySet());
        } else {
            offsets.addAll(mirror.keySet());
        }
        for (long offset : offsets) {
            requireEqual("the records at offset " + offset + " of " + name, source.get(offset), mirror.get(offset));
        }
        return offsets.size();
    }

    private static Map<String, Long> lastOffsets(TreeMap<Long, Content> records) {
        Map<String, Long> last = new TreeMap<>();
        records.forEach((offset, content) -> last.put(String.valueOf(content.key()), offset));
        return last;
    }

    private static Map<TopicPartition, TreeMap<Long, Content>> read(
            Servers servers, Map<TopicPartition, Long> ends, String isolation) {
        Map<TopicPartition, TreeMap<Long, Content>> records = new HashMap<>();
        try (var consumer = servers.consumer(Map.of("isolation.level", isolation, "fetch.max.wait.ms", 50))) {
            consumer.assign(ends.keySet());
            long deadline = System.nanoTime() + Servers.TIMEOUT.toNanos();
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IllegalStateException(
                            "a consumer with " + isolation + " did not reach " + ends + " on " + servers.bootstrap());
                }
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
                    TopicPartition partition = new TopicPartition(record.topic(), record.partition());
                    records.computeIfAbsent(partition, none -> new TreeMap<>())
                            .put(record.offset(), Content.of(record));
                }
            }
        }
        return records;
    }

    private static void requireEqual(String what, @Nullable Object source, @Nullable Object mirror) {
        if (!Objects.equals(source, mirror)) {
            throw new IllegalStateException(what + " differ: the source has " + source + ", and the mirror " + mirror);
        }
    }
}
