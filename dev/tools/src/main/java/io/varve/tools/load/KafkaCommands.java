// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.tools.Latencies;
import io.varve.tools.Program;
import io.varve.tools.TopicReader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Prepares and inspects either system with Kafka's client: {@code KafkaCommands COMMAND SERVERS ARGUMENT...}. Without
 * arguments it runs each line of input as a command, and then prints "done".
 *
 * <pre>
 * create TOPIC PARTITIONS REPLICAS CONFIG=VALUE...   creates a balanced topic
 * prepare TOPIC..., recreate TOPIC..., delete TOPIC  creates topics with 4 partitions, deletes them first, or only deletes
 * whole TOPIC, made TOPIC REPLICAS                   waits until the replicas are in sync, or have stayed so
 * end TOPIC, committed TOPIC                         prints the sum of the end offsets, or the number of committed records
 * size TOPIC                                         prints the bytes of all replicas together
 * latest TOPIC                                       prints how many keys have their latest record, and the end of the records
 * produce TOPIC RECORDS WARM-UP SIZE RATE KEYS CONFIG=VALUE...   prints the figures of varve bench produce
 * consume TOPIC RECORDS WARM-UP                      prints the figures of varve bench consume
 * follow TOPIC RACK                                  prints the partition, offset and key of every record
 * user NAME PASSWORD, offsets GROUP                  creates a SCRAM user, or prints a group's committed offsets
 * </pre>
 */
final class KafkaCommands {
    private static final long STEADY_NANOS_PER_REPLICA = 1_000_000;

    public static void main(String[] args) {
        Program.run(args.length > 0 ? () -> run(args) : () -> Program.serve(line -> run(line.split(" "))));
    }

    private static String run(String[] args) throws Exception {
        switch (args[0]) {
            case "produce" -> produce(args);
            case "consume" -> consume(args[1], args[2], Long.parseLong(args[3]), Long.parseLong(args[4]));
            case "committed" ->
                System.out.println(TopicReader.readText(args[1], args[2], TopicReader.COMMITTED, record -> {}));
            case "latest" -> System.out.println(Compaction.latest(args[1], args[2]));
            case "follow" -> follow(args[1], args[2], args[3]);
            default -> {
                Map<String, Object> configs = Map.of(
                        "bootstrap.servers",
                        args[1],
                        "reconnect.backoff.max.ms",
                        "50",
                        "default.api.timeout.ms",
                        "600000");
                try (Admin admin = Admin.create(configs)) {
                    administer(admin, args);
                }
            }
        }
        return "done";
    }

    private static void administer(Admin admin, String[] args) throws Exception {
        String name = args[2];
        List<String> names = List.of(args).subList(2, args.length);
        switch (args[0]) {
            case "create" ->
                create(admin, name, Integer.parseInt(args[3]), Integer.parseInt(args[4]), Options.parse(args, 5));
            case "prepare" -> prepare(admin, names);
            case "delete" -> delete(admin, names);
            case "recreate" -> {
                delete(admin, names);
                prepare(admin, names);
            }
            case "whole" -> whole(admin, name);
            case "made" -> made(admin, name, Integer.parseInt(args[3]));
            case "end" -> System.out.println(end(admin, names));
            case "size" -> System.out.println(Compaction.sizeBytes(admin, nodes(admin), name));
            case "user" -> createUser(admin, name, args[3]);
            case "offsets" ->
                admin.listConsumerGroupOffsets(name)
                        .partitionsToOffsetAndMetadata()
                        .get()
                        .forEach((partition, committed) -> System.out.println(committed.offset()));
            default -> throw new IllegalArgumentException("there is no command " + args[0]);
        }
    }

    private static void delete(Admin admin, List<String> topics) throws Exception {
        for (var deletion : admin.deleteTopics(topics).topicNameValues().values()) {
            try {
                deletion.get();
            } catch (ExecutionException e) {
                // Kafka repeats a deletion if its controller changes, and then no longer finds the topic.
                if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
                    throw e;
                }
            }
        }
    }

    /** Leaders and followers take turns, so that every run has the same balance. */
    private static void create(Admin admin, String topic, int partitions, int replicas, Options configs)
            throws Exception {
        List<Integer> nodes = nodes(admin);
        while (nodes.size() < replicas) {
            Thread.sleep(50); // The nodes are still starting.
            nodes = nodes(admin);
        }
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
        NewTopic placed = new NewTopic(topic, placement).configs(configs.values());
        admin.createTopics(List.of(placed)).all().get();
        whole(admin, topic);
    }

    static List<Integer> nodes(Admin admin) throws Exception {
        return admin.describeCluster().nodes().get().stream()
                .map(Node::id)
                .sorted()
                .toList();
    }

    /** Returns when every partition has a leader that answers, because some clients do not retry by default. */
    private static void prepare(Admin admin, List<String> topics) throws Exception {
        List<NewTopic> created = topics.stream()
                .map(topic -> new NewTopic(topic, Optional.of(4), Optional.empty()))
                .toList();
        admin.createTopics(created).all().get();
        while (true) {
            try {
                end(admin, topics);
                return;
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof RetriableException)) {
                    throw e;
                }
                Thread.sleep(200);
            }
        }
    }

    /** Kafka accepts only one mechanism per user in a request. */
    private static void createUser(Admin admin, String name, String password) throws Exception {
        for (ScramMechanism mechanism : List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512)) {
            ScramCredentialInfo info = new ScramCredentialInfo(mechanism, 4096);
            admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(name, info, password)))
                    .all()
                    .get();
        }
    }

    /** Returns when every partition has a leader and all of its replicas are in sync. */
    private static void whole(Admin admin, String topic) throws InterruptedException {
        while (!isWhole(admin, topic)) {
            Thread.sleep(10);
        }
    }

    /**
     * Returns when every replica has its log, and all have stayed in sync for a while. Kafka reports a topic as in sync
     * while it still creates thousands of logs, and then removes their followers from the ISR. A producer whose first
     * batch is refused for that reason stays out of order.
     */
    private static void made(Admin admin, String topic, int replicas) throws Exception {
        List<Integer> nodes = nodes(admin);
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

    private static boolean isWhole(Admin admin, String topic) throws InterruptedException {
        try {
            return describe(admin, List.of(topic)).stream()
                    .flatMap(described -> described.partitions().stream())
                    .allMatch(p -> p.leader() != null
                            && !p.leader().isEmpty()
                            && p.isr().size() == p.replicas().size());
        } catch (ExecutionException e) {
            return false; // The node does not know the topic yet.
        }
    }

    private static Collection<TopicDescription> describe(Admin admin, List<String> topics)
            throws ExecutionException, InterruptedException {
        return admin.describeTopics(topics).allTopicNames().get().values();
    }

    private static long end(Admin admin, List<String> topics) throws Exception {
        Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
        for (TopicDescription topic : describe(admin, topics)) {
            topic.partitions()
                    .forEach(p -> asked.put(new TopicPartition(topic.name(), p.partition()), OffsetSpec.latest()));
        }
        return admin.listOffsets(asked).all().get().values().stream()
                .mapToLong(found -> found.offset())
                .sum();
    }

    private static void produce(String[] args) throws Exception {
        Map<String, String> options = new HashMap<>(Options.parse(args, 8).values());
        options.putAll(Map.of("topic", args[2], "size", args[5], "keys", args[7]));
        long records = Long.parseLong(args[3]);
        long warmUp = Long.parseLong(args[4]);
        int rate = Integer.parseInt(args[6]);
        try (Sender sender = new Sender(new KafkaDriver(args[1]), new Options(options))) {
            if (warmUp > 0) {
                sender.sendAtRate(rate, () -> sender.records() == warmUp, new Latencies());
            }
            Latencies latencies = new Latencies();
            long began = System.nanoTime();
            sender.sendAtRate(rate, () -> sender.records() >= warmUp + records, latencies);
            Map<String, Object> figures = throughput(records, records * Long.parseLong(args[5]), began);
            Map<String, Number> percentiles = latencies.percentiles();
            percentiles.putAll(Map.of("p95", latencies.millisAt(0.95), "p99.9", latencies.millisAt(0.999)));
            figures.put("latencyMillis", Program.json(percentiles));
            System.out.println(Program.json(figures));
        }
    }

    private static void consume(String servers, String topic, long records, long warmUp) {
        LongAdder bytes = new LongAdder();
        try (var reader = new TopicReader<>(
                servers, topic, Map.of(), new ByteArrayDeserializer(), record -> bytes.add(record.value().length))) {
            reader.seekToLogStart();
            reader.readUntil(() -> reader.records() >= warmUp);
            long end = reader.records() + records;
            bytes.reset();
            long began = System.nanoTime();
            reader.seekToLogStart();
            reader.readUntil(() -> reader.records() >= end);
            System.out.println(Program.json(throughput(records, bytes.sum(), began)));
        }
    }

    /** A failed record fails the command, so a result has no errors. */
    private static Map<String, Object> throughput(long records, long bytes, long beganNanos) {
        double mebibytesPerSecond = bytes * 1e9 / (System.nanoTime() - beganNanos) / (1 << 20);
        return new TreeMap<>(Map.of("records", records, "mebibytesPerSecond", mebibytesPerSecond, "errors", 0));
    }

    private static void follow(String servers, String topic, String rack) {
        var reader = new TopicReader<>(
                servers,
                topic,
                Map.of("client.rack", rack),
                new StringDeserializer(),
                record -> System.out.println(record.partition() + " " + record.offset() + " " + record.key()));
        reader.seekToLogStart();
        while (true) {
            reader.poll();
        }
    }
}
