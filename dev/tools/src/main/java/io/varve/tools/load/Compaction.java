// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.tools.Latencies;
import io.varve.tools.TopicReader;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Starts, times and checks the compaction of a topic, with the same requests on either system. */
final class Compaction {
    private static final double SHARE_LEFT = 0.1;
    private static final long POLL_MILLIS = 200;

    private Compaction() {}

    /** Sends at a fixed rate until the log has shrunk to a tenth. The bytes are those that one node has removed. */
    static Map<String, Number> run(Options options, Sender sender) throws Exception {
        String topic = options.text("log");
        long timeoutMillis = Long.parseLong(options.text("millis"));
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", options.text("servers")))) {
            List<Integer> nodes = KafkaCommands.nodes(admin);
            long before = sizeBytes(admin, nodes, topic);
            var compact = new AlterConfigOp(new ConfigEntry("cleanup.policy", "compact"), AlterConfigOp.OpType.SET);
            Map<ConfigResource, Collection<AlterConfigOp>> change =
                    Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(compact));
            long startNanos = System.nanoTime();
            FutureTask<Map<String, Number>> shrinking = new FutureTask<>(() -> {
                admin.incrementalAlterConfigs(change).all().get();
                while (true) {
                    long size = sizeBytes(admin, nodes, topic);
                    double seconds = (System.nanoTime() - startNanos) / 1e9;
                    if (size <= SHARE_LEFT * before) {
                        return Map.of("duration", seconds, "bytes", (before - size) / nodes.size());
                    }
                    if (1000 * seconds > timeoutMillis) {
                        throw new IllegalStateException("after %.0f s of compaction, %s still has %d of its %d bytes"
                                .formatted(seconds, topic, size, before));
                    }
                    Thread.sleep(POLL_MILLIS);
                }
            });
            new Thread(shrinking, "compaction").start();
            Latencies latencies = new Latencies();
            sender.sendAtRate(options.number("rate"), shrinking::isDone, latencies);
            Map<String, Number> result = latencies.percentiles();
            result.put("records", latencies.count());
            result.putAll(shrinking.get());
            return result;
        }
    }

    /** Returns the size of all replicas together. */
    static long sizeBytes(Admin admin, List<Integer> nodes, String topic) throws Exception {
        return admin.describeLogDirs(nodes).allDescriptions().get().values().stream()
                .flatMap(directories -> directories.values().stream())
                .flatMap(directory -> directory.replicaInfos().entrySet().stream())
                .filter(replica -> replica.getKey().topic().equals(topic))
                .mapToLong(replica -> replica.getValue().size())
                .sum();
    }

    /**
     * Returns the number of keys behind the last gap in their partition's offsets, and the sum of the offsets at which
     * the records end. A producer that cycles through its keys leaves no gap between their latest records, so the first
     * number includes every key only if none of those was removed.
     */
    static String latest(String servers, String topic) {
        Map<Integer, Long> ends = new HashMap<>();
        Map<Integer, Set<ByteBuffer>> keysSinceGap = new HashMap<>();
        Consumer<ConsumerRecord<byte[], byte[]>> note = record -> {
            Set<ByteBuffer> keys = keysSinceGap.computeIfAbsent(record.partition(), partition -> new HashSet<>());
            if (record.offset() != ends.getOrDefault(record.partition(), 0L)) {
                keys.clear();
            }
            keys.add(ByteBuffer.wrap(record.key()));
            ends.put(record.partition(), record.offset() + 1);
        };
        try (var reader = new TopicReader<>(servers, topic, Map.of(), new ByteArrayDeserializer(), note)) {
            reader.seekToLogStart();
            reader.readToEnd();
        }
        long keys =
                keysSinceGap.values().stream().flatMap(Set::stream).distinct().count();
        return keys + " " + ends.values().stream().mapToLong(Long::longValue).sum();
    }
}
