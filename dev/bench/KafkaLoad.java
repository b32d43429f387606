// SPDX-License-Identifier: Apache-2.0
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Scanner;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** What {@code varve bench} does, with Kafka's own client, and its figures under the same names. */
final class KafkaLoad {
    private static final int VALUES = 64;
    private static final long STEADY_NANOS_PER_REPLICA = 1_000_000;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Without arguments: a command for each line of input, and a line of output when it is done. */
    public static void main(String[] args) throws Exception {
        if (args.length > 0) {
            run(args);
            return;
        }
        for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
            run(lines.nextLine().split(" "));
            System.out.println("done");
        }
    }

    private static void run(String[] args) throws Exception {
        String servers = args[1];
        String topic = args[2];
        switch (args[0]) {
            case "create" -> create(servers, topic, Integer.parseInt(args[3]), Integer.parseInt(args[4]), map(args, 5));
            case "delete" -> {
                try (Admin admin = admin(servers)) {
                    admin.deleteTopics(List.of(topic)).all().get();
                }
            }
            case "produce" ->
                produce(
                        servers,
                        topic,
                        Integer.parseInt(args[3]),
                        Integer.parseInt(args[4]),
                        Integer.parseInt(args[5]),
                        Integer.parseInt(args[6]),
                        Integer.parseInt(args[7]),
                        map(args, 8));
            case "consume" -> consume(servers, topic, Long.parseLong(args[3]), Long.parseLong(args[4]));
            case "whole" -> whole(servers, topic);
            case "made" -> made(servers, topic, Integer.parseInt(args[3]));
            case "end" -> System.out.println(end(servers, topic));
            case "committed" -> System.out.println(committed(servers, topic));
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    private static Map<String, String> map(String[] args, int from) {
        Map<String, String> map = new HashMap<>();
        for (int i = from; i < args.length; i++) {
            String[] entry = args[i].split("=", 2);
            map.put(entry[0], entry[1]);
        }
        return map;
    }

    private static Admin admin(String servers) {
        return Admin.create(Map.of(
                "bootstrap.servers", servers, "reconnect.backoff.max.ms", "50", "default.api.timeout.ms", "600000"));
    }

    /** Leaders and followers in turns, so that every run has the same balance. */
    private static void create(String servers, String topic, int partitions, int replicas, Map<String, String> configs)
            throws Exception {
        try (Admin admin = admin(servers)) {
            while (admin.describeCluster().nodes().get().size() < replicas) {
                Thread.sleep(50); // The nodes are still starting.
            }
            List<Integer> nodes = admin.describeCluster().nodes().get().stream()
                    .map(Node::id)
                    .sorted()
                    .toList();
            Map<Integer, List<Integer>> placement = new HashMap<>();
            for (int p = 0; p < partitions; p++) {
                List<Integer> chosen = new ArrayList<>();
                int round = p / nodes.size();
                for (int r = 0; r < replicas; r++) {
                    int step = r == 0 || round % 2 == 0 ? r : replicas - r;
                    chosen.add(nodes.get((p + step) % nodes.size()));
                }
                placement.put(p, chosen);
            }
            admin.createTopics(List.of(new NewTopic(topic, placement).configs(configs)))
                    .all()
                    .get();
        }
        whole(servers, topic);
    }

    /** Returns when every partition has a leader and all of its replicas are in sync. */
    private static void whole(String servers, String topic) throws Exception {
        try (Admin admin = admin(servers)) {
            while (!isWhole(admin, topic)) {
                Thread.sleep(10);
            }
        }
    }

    /**
     * Returns when every replica has its log, and all have stayed in sync for a while. Kafka says that a topic is whole while it still makes thousands of
     * logs, and then takes their followers out of sync; a producer's first batch that is refused for that is out of order for ever.
     */
    private static void made(String servers, String topic, int replicas) throws Exception {
        try (Admin admin = admin(servers)) {
            List<Integer> nodes = admin.describeCluster().nodes().get().stream().map(Node::id).toList();
            long steadySince = System.nanoTime();
            while (System.nanoTime() - steadySince < replicas * STEADY_NANOS_PER_REPLICA) {
                long logs = admin.describeLogDirs(nodes).allDescriptions().get().values().stream()
                        .flatMap(directories -> directories.values().stream())
                        .flatMap(directory -> directory.replicaInfos().keySet().stream())
                        .filter(log -> log.topic().equals(topic))
                        .count();
                boolean steady = logs == replicas && isWhole(admin, topic);
                Thread.sleep(1_000);
                steadySince = steady ? steadySince : System.nanoTime();
            }
        }
    }

    private static boolean isWhole(Admin admin, String topic) throws InterruptedException {
        try {
            TopicDescription described =
                    admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
            return described.partitions().stream()
                    .allMatch(p -> p.leader() != null
                            && !p.leader().isEmpty()
                            && p.isr().size() == p.replicas().size());
        } catch (ExecutionException e) {
            return false; // not there yet
        }
    }

    private static long end(String servers, String topic) throws Exception {
        try (Admin admin = admin(servers)) {
            Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
            admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().forEach(p ->
                    asked.put(new TopicPartition(topic, p.partition()), OffsetSpec.latest()));
            return admin.listOffsets(asked).all().get().values().stream()
                    .mapToLong(found -> found.offset())
                    .sum();
        }
    }

    /** Counts the committed records below the high watermarks, which waits for every open transaction. */
    private static long committed(String servers, String topic) {
        Map<String, Object> configs = new HashMap<>(Map.of("bootstrap.servers", servers, "max.poll.records", "10000"));
        Map<TopicPartition, Long> ends;
        try (var consumer = new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            ends = consumer.endOffsets(consumer.partitionsFor(topic).stream()
                    .map(p -> new TopicPartition(topic, p.partition()))
                    .toList());
        }
        configs.put("isolation.level", "read_committed");
        try (var consumer = new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(ends.keySet());
            consumer.seekToBeginning(ends.keySet());
            long records = 0;
            long began = System.nanoTime();
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                records += consumer.poll(Duration.ofMillis(100)).count();
                if (System.nanoTime() - began > PATIENCE.toNanos()) {
                    throw new IllegalStateException("a transaction in " + topic + " is still open");
                }
            }
            return records;
        }
    }

    private static void produce(
            String servers,
            String topic,
            int records,
            int warmup,
            int size,
            int rate,
            int keyCount,
            Map<String, String> configs)
            throws Exception {
        byte[][] values = new byte[VALUES][size];
        byte[][] keys = new byte[keyCount][16];
        SplittableRandom random = new SplittableRandom(1);
        for (byte[] value : values) {
            random.nextBytes(value);
        }
        for (byte[] key : keys) {
            random.nextBytes(key);
        }
        Map<String, Object> all = new HashMap<>(configs);
        all.put("bootstrap.servers", servers);
        int[] micros = new int[records];
        AtomicInteger acknowledged = new AtomicInteger();
        AtomicLong failed = new AtomicLong();
        try (var producer = new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer())) {
            send(producer, topic, keys, values, warmup, rate, new int[warmup], new AtomicInteger(), failed);
            long began = System.nanoTime();
            send(producer, topic, keys, values, records, rate, micros, acknowledged, failed);
            double seconds = (System.nanoTime() - began) / 1e9;
            Arrays.sort(micros, 0, acknowledged.get());
            int count = acknowledged.get();
            System.out.printf(
                    Locale.ROOT,
                    "{\"records\": %d, \"mebibytesPerSecond\": %.2f, \"errors\": %d, \"latencyMillis\":"
                            + " {\"p50\": %.3f, \"p95\": %.3f, \"p99\": %.3f, \"p99.9\": %.3f}}%n",
                    count,
                    (double) count * size / seconds / (1 << 20),
                    failed.get(),
                    at(micros, count, 0.5),
                    at(micros, count, 0.95),
                    at(micros, count, 0.99),
                    at(micros, count, 0.999));
        }
    }

    private static double at(int[] micros, int count, double part) {
        return count == 0 ? 0 : micros[Math.min(count - 1, (int) (count * part))] / 1e3;
    }

    /** With a rate, a late record counts from when it was due: else a stall would hide itself. */
    private static void send(
            KafkaProducer<byte[], byte[]> producer,
            String topic,
            byte[][] keys,
            byte[][] values,
            int records,
            int rate,
            int[] micros,
            AtomicInteger acknowledged,
            AtomicLong failed) {
        long began = System.nanoTime();
        for (int i = 0; i < records; i++) {
            long due = rate == 0 ? System.nanoTime() : began + (long) (i * 1e9 / rate);
            for (long wait = due - System.nanoTime(); wait > 0; wait = due - System.nanoTime()) {
                LockSupport.parkNanos(wait);
            }
            byte[] key = keys.length == 0 ? null : keys[i % keys.length];
            producer.send(new ProducerRecord<>(topic, key, values[i % VALUES]), (stored, error) -> {
                if (error == null) {
                    micros[acknowledged.getAndIncrement()] = (int) ((System.nanoTime() - due) / 1000);
                } else if (failed.incrementAndGet() == 1) {
                    System.err.println("the first record that failed: " + error);
                }
            });
        }
        producer.flush();
    }

    private static void consume(String servers, String topic, long records, long warmup) {
        Map<String, Object> configs = Map.of("bootstrap.servers", servers, "enable.auto.commit", "false");
        try (var consumer = new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            List<TopicPartition> partitions = consumer.partitionsFor(topic).stream()
                    .map(p -> new TopicPartition(topic, p.partition()))
                    .toList();
            consumer.assign(partitions);
            read(consumer, partitions, warmup);
            long began = System.nanoTime();
            long bytes = read(consumer, partitions, records);
            double seconds = (System.nanoTime() - began) / 1e9;
            System.out.printf(
                    Locale.ROOT,
                    "{\"records\": %d, \"mebibytesPerSecond\": %.2f, \"errors\": 0}%n",
                    records,
                    bytes / seconds / (1 << 20));
        }
    }

    /** From the beginning; returns the bytes of values. */
    private static long read(KafkaConsumer<byte[], byte[]> consumer, List<TopicPartition> partitions, long records) {
        consumer.seekToBeginning(partitions);
        long bytes = 0;
        long read = 0;
        long lastNanos = System.nanoTime();
        while (read < records) {
            long before = read;
            for (ConsumerRecord<byte[], byte[]> each : consumer.poll(Duration.ofMillis(500))) {
                bytes += each.value().length;
                read++;
            }
            lastNanos = read > before ? System.nanoTime() : lastNanos;
            if (System.nanoTime() - lastNanos > PATIENCE.toNanos()) {
                throw new IllegalStateException(read + " of " + records + " records came, and then no more");
            }
        }
        return bytes;
    }
}
