// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mirror;

import io.varve.tools.Latencies;
import io.varve.tools.Pace;
import io.varve.tools.Program;
import io.varve.tools.TopicReader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Writes records of 1 KiB, which zstd shrinks to about a third. */
final class Traffic {
    private static final int VALUE_BYTES = 1024;
    private static final List<String> VALUES = values();

    private Traffic() {}

    private static List<String> values() {
        Random random = new Random(1);
        return Stream.generate(() -> random.ints(VALUE_BYTES / 16, 0, Integer.MAX_VALUE)
                        .mapToObj("\"id\":\"%08x\","::formatted)
                        .collect(Collectors.joining()))
                .limit(4096)
                .toList();
    }

    /**
     * Spreads the records evenly over the partitions, and throws the failure of the last one. The setting {@code rate}
     * limits the records per second, and the others are the producer's.
     */
    static void send(Servers servers, String topic, int records, Map<String, String> settings) throws Exception {
        Pace pace = new Pace(Integer.parseInt(settings.getOrDefault("rate", "0")));
        Map<String, String> configs = new HashMap<>(settings);
        configs.remove("rate");
        try (var producer = servers.producer(configs)) {
            int partitions = producer.partitionsFor(topic).size();
            Future<RecordMetadata> last = null;
            for (int i = 0; i < records; i++) {
                pace.await(1);
                last = producer.send(new ProducerRecord<>(topic, i % partitions, null, VALUES.get(i % VALUES.size())));
            }
            if (last != null) {
                last.get();
            }
        }
    }

    /**
     * Writes to the source at a fixed rate, and returns the percentiles of the time until a consumer of the mirror has
     * each record. A time starts when its record is due. The first third of the records is the warm-up.
     */
    static String lag(Servers source, Servers mirror, String topic, int perSecond, int seconds) throws Exception {
        int records = perSecond * seconds;
        Latencies latencies = new Latencies();
        LongAdder received = new LongAdder();
        long began = System.nanoTime();
        long measuredFrom = began + seconds * 1_000_000_000L / 3;
        Thread writer = Program.spawn(() -> {
            try (var producer = source.producer(Map.of("batch.size", 128 << 10))) {
                for (int i = 0; i < records; i++) {
                    long due = began + i * 1_000_000_000L / perSecond;
                    if (due - System.nanoTime() > 0) {
                        LockSupport.parkNanos(1_000_000);
                    }
                    var record = new ProducerRecord<>(topic, Long.toString(due), VALUES.get(i % VALUES.size()));
                    var unused = producer.send(record, (stored, failure) -> Program.fail(failure));
                }
            }
        });
        try (var reader = new TopicReader<>(mirror.bootstrap(), topic, Map.of(), new StringDeserializer(), record -> {
            if (record.key() != null) {
                long due = Long.parseLong(record.key());
                received.increment();
                if (due - measuredFrom >= 0) {
                    latencies.addSince(due);
                }
            }
        })) {
            reader.readUntil(() -> received.sum() >= records);
        }
        writer.join();
        return Program.json(latencies.percentiles());
    }
}
