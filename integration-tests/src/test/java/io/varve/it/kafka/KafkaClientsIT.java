// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.varve.client.NewTopic;
import io.varve.client.Start;
import io.varve.client.VarveClient;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Commands;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.consumer.RoundRobinAssignor;
import org.apache.kafka.clients.consumer.StickyAssignor;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The clients that people use for Kafka, over three nodes. {@code dev/kafka-clients} tries more of them, and more of each. */
@Timeout(300)
@Tag("release")
class KafkaClientsIT {
    private static final Path PROGRAMS = Path.of(System.getProperty("varve.sources", ".."), "dev", "kafka");
    private static final String PYTHON = "/usr/bin/python3"; // Debian's, which sees Debian's packages
    private static final int NODES = 3;
    private static final int PORT = Ports.run(NODES);
    private static final String SERVERS = IntStream.range(PORT, PORT + NODES)
            .mapToObj(port -> "127.0.0.1:" + port)
            .collect(Collectors.joining(","));
    private static final Duration POLL = Duration.ofMillis(50);

    @TempDir
    static Path directory;

    private static ClusterProcesses nodes;
    private static VarveClient client;

    @BeforeAll
    static void start() throws IOException {
        nodes = ClusterProcesses.format(directory, NODES, (id, files) -> files.withKafka(PORT + id - 1));
        nodes.startAll();
        client = nodes.client();
    }

    @AfterAll
    static void stop() throws IOException {
        try (ClusterProcesses ending = nodes) {
            client.close();
            ending.stopAll();
            assertThat(ending.errorLines()).isEmpty();
        }
    }

    @Test
    void shouldLoseNothingOfJavaProgramsWhenALeaderIsKilled() throws Exception {
        create("killed", 3);
        Map<String, Set<String>> places = new HashMap<>(); // of each record; a group may read one twice
        try (KafkaProducer<String, String> producer = KafkaStrings.producer(SERVERS);
                KafkaConsumer<String, String> consumer = consumer("killed", "classic")) {
            consumer.subscribe(List.of("killed"));
            List<Future<?>> sent = new ArrayList<>();
            for (int round = 0; round < 40; round++) {
                for (int i = 0; i < 50; i++) {
                    sent.add(producer.send(new ProducerRecord<>("killed", "r" + sent.size(), "")));
                }
                if (round == 20) {
                    sent.get(0).get();
                    nodes.kill(leader("killed"));
                }
                readInto(places, consumer);
            }
            for (Future<?> one : sent) {
                one.get();
            }
            while (places.size() < sent.size()) {
                readInto(places, consumer);
            }
            assertThat(places.values()).allMatch(one -> one.size() == 1);
        } finally {
            nodes.startAll();
        }
    }

    private static void readInto(Map<String, Set<String>> places, KafkaConsumer<String, String> consumer) {
        consumer.poll(POLL)
                .forEach(record -> places.computeIfAbsent(record.key(), key -> new HashSet<>())
                        .add(record.partition() + "@" + record.offset()));
    }

    @Test
    void shouldShareAGroupAmongMembersOfThreeProtocols() throws Exception {
        create("shared", 6);
        Map<String, Integer> read = new HashMap<>();
        try (KafkaProducer<String, String> producer = KafkaStrings.producer(SERVERS);
                KafkaConsumer<String, String> classic = consumer("all", "classic");
                KafkaConsumer<String, String> modern = consumer("all", "consumer");
                io.varve.client.Consumer<byte[], byte[]> own =
                        client.consumer().group("all").startFrom(Start.EARLIEST).build()) {
            classic.subscribe(List.of("shared"));
            modern.subscribe(List.of("shared"));
            own.subscribe(List.of("shared"));
            while (classic.assignment().size() != 2
                    || modern.assignment().size() != 2
                    || own.assignment().size() != 2) {
                classic.poll(POLL);
                modern.poll(POLL);
                own.poll(POLL);
            }
            for (int i = 0; i < 600; i++) {
                producer.send(new ProducerRecord<>("shared", i % 6, null, "r" + i));
            }
            while (read.values().stream().mapToInt(n -> n).sum() < 600) {
                read.merge("classic", classic.poll(POLL).count(), Integer::sum);
                read.merge("modern", modern.poll(POLL).count(), Integer::sum);
                for (var unused : own.poll(POLL)) {
                    read.merge("own", 1, Integer::sum);
                }
            }
        }
        assertThat(read).isEqualTo(Map.of("classic", 200, "modern", 200, "own", 200));
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                RangeAssignor.class,
                RoundRobinAssignor.class,
                StickyAssignor.class,
                CooperativeStickyAssignor.class
            })
    void shouldDescribeThePartitionsOfAClassicMember(Class<?> assignor) {
        String name = assignor.getSimpleName();
        create(name, 2);
        Map<String, Object> settings = Map.of(
                ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, SERVERS,
                ConsumerConfig.GROUP_ID_CONFIG, name,
                ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG, assignor.getName());
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(name));
            while (consumer.assignment().isEmpty()) {
                consumer.poll(POLL);
            }

            assertThat(client.admin().groups().describe(name).join().members())
                    .singleElement()
                    .satisfies(member -> {
                        assertThat(member.topics()).containsExactly(name);
                        assertThat(member.assignment().current())
                                .extracting(one -> one.partition())
                                .containsExactly(0, 1);
                    });
        }
    }

    /** The node tells which topics match, by their ids: the client has to ask for their names. */
    @Test
    void shouldServeAPatternThatTheNodeResolves() {
        create("pattern-1", 1);
        try (KafkaProducer<String, String> producer = KafkaStrings.producer(SERVERS);
                KafkaConsumer<String, String> consumer = consumer("pattern", "consumer")) {
            producer.send(new ProducerRecord<>("pattern-1", "found"));
            consumer.subscribe(new SubscriptionPattern("pattern-.*"));
            ConsumerRecords<String, String> read = consumer.poll(POLL);
            while (read.isEmpty()) {
                read = consumer.poll(POLL);
            }
            assertThat(read).singleElement().returns("found", ConsumerRecord::value);
        }
    }

    /** Streams makes topics of its own, reads them as a group, and purges them. */
    @ParameterizedTest
    @ValueSource(strings = {"classic", "streams"})
    void shouldCountWordsWithKafkaStreams(String protocol) {
        String lines = "lines-" + protocol;
        String output = "counts-" + protocol;
        create(lines, 2);
        create(output, 2);
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream(lines)
                .flatMapValues(line -> List.of(line.split(" ")))
                .groupBy((key, word) -> word)
                .count(Materialized.as(Stores.inMemoryKeyValueStore("words")))
                .toStream()
                .mapValues(String::valueOf)
                .to(output);
        Properties settings = new Properties();
        settings.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, SERVERS);
        settings.put(StreamsConfig.APPLICATION_ID_CONFIG, "wordcount-" + protocol);
        settings.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, protocol);
        settings.put(
                StreamsConfig.STATE_DIR_CONFIG, directory.resolve("streams").toString());
        settings.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        settings.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        settings.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0); // else it says nothing until it commits
        Map<String, String> counts = new HashMap<>();
        try (KafkaProducer<String, String> producer = KafkaStrings.producer(SERVERS);
                KafkaStreams streams = new KafkaStreams(builder.build(), settings);
                KafkaConsumer<String, String> consumer = consumer(output, "classic")) {
            producer.send(new ProducerRecord<>(lines, "all streams lead to the sea"));
            producer.send(new ProducerRecord<>(lines, "all streams"));
            streams.start();
            consumer.subscribe(List.of(output));
            Map<String, String> expected =
                    Map.of("all", "2", "streams", "2", "lead", "1", "to", "1", "the", "1", "sea", "1");
            while (!counts.equals(expected)) {
                consumer.poll(POLL).forEach(record -> counts.put(record.key(), record.value()));
            }
            var group =
                    client.admin().groups().describe("wordcount-" + protocol).join();
            assertThat(group.listing().type()).isEqualTo(protocol);
            assertThat(group.members().getFirst().assignment().current()).hasSize(4);
        }
    }

    @Test
    void shouldLetAProducerGoOnInATopicThatWasMadeAnew() throws Exception {
        create("anew", 1);
        try (KafkaProducer<String, String> producer = KafkaStrings.producer(SERVERS)) {
            producer.send(new ProducerRecord<>("anew", "before")).get();
            client.admin().deleteTopic("anew").join();
            create("anew", 1);
            assertThat(producer.send(new ProducerRecord<>("anew", "after"))
                            .get()
                            .offset())
                    .isZero();
        }
    }

    @Test
    void shouldServeKcat() throws IOException {
        assumeTrue(Commands.succeeds("kcat", "-V"), "skipped: Debian's kcat is not installed");
        writeAndRead("kcat", PROGRAMS.resolve("client_kcat").toString());
    }

    @Test
    void shouldServeConfluentsPythonLibrary() throws IOException {
        assumeTrue(
                Commands.succeeds(PYTHON, "-c", "import confluent_kafka"),
                "skipped: python3-confluent-kafka is not installed");
        writeAndRead(
                "confluent", PYTHON, PROGRAMS.resolve("client_confluent.py").toString());
    }

    @Test
    void shouldServeThePythonLibraryWithoutC() throws IOException {
        assumeTrue(Commands.succeeds(PYTHON, "-c", "import kafka"), "skipped: python3-kafka is not installed");
        writeAndRead("python", PYTHON, PROGRAMS.resolve("client_python.py").toString());
    }

    private static void writeAndRead(String topic, String... program) throws IOException {
        create(topic, 2);
        run(program, "write", topic, "0", "100", "100000", "compression.type=gzip", "acks=all");
        assertThat(run(program, "read", topic, "offset", "0").lines())
                .hasSize(100)
                .allMatch(line -> line.endsWith(" from=matrix"))
                .anyMatch(line -> line.contains(" k0 v0 "))
                .anyMatch(line -> line.contains(" NULL v3 "))
                .anyMatch(line -> line.contains(" k7 NULL "));
    }

    private static String run(String[] program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(program));
        command.add(SERVERS);
        command.addAll(List.of(arguments));
        return Commands.run(command);
    }

    private static void create(String topic, int partitions) {
        client.admin().createTopic(NewTopic.of(topic, partitions)).join();
    }

    private static int leader(String topic) {
        return client.admin().describeTopic(topic).join().partitions().get(0).leader();
    }

    private static KafkaConsumer<String, String> consumer(String group, String protocol) {
        return new KafkaConsumer<>(
                Map.of(
                        ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, SERVERS,
                        ConsumerConfig.GROUP_ID_CONFIG, group,
                        ConsumerConfig.GROUP_PROTOCOL_CONFIG, protocol,
                        ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest"),
                new StringDeserializer(),
                new StringDeserializer());
    }
}
