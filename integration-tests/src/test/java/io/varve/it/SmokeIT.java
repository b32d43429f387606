// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.varve.cli.Console;
import io.varve.cli.VarveCommand;
import io.varve.client.Delivery;
import io.varve.client.Isolation;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordMetadata;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.cluster.ClusterView;
import io.varve.it.kafka.KafkaStrings;
import io.varve.it.mqtt.Device;
import io.varve.it.process.ClusterProcesses;
import io.varve.proto.Ports;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.OpenPublisherRequest;
import io.varve.proto.v1.PubSubServiceGrpc;
import io.varve.proto.v1.PublishRequest;
import io.varve.proto.v1.PublishResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The only cluster of the quick tier. A new feature adds a method here. The last test kills a node. */
@Tag("quick")
@Timeout(180)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SmokeIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static ClusterProcesses nodes;
    private static VarveClient client;
    private static Producer<String, String> producer;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        nodes = ClusterProcesses.format(
                directory,
                3,
                (id, files) -> files.withKafka(Ports.run(1))
                        .withMqtt()
                        .withSchemaRegistry()
                        .withHttpApi()
                        .with("coordinator.loops", id * id));
        nodes.startAll();
        client = VarveClient.builder()
                .bootstrap(nodes.bootstrap())
                .requestTimeout(TIMEOUT)
                .build();
        producer = client.producer(Serde.string(), Serde.string()).build();
    }

    @AfterAll
    static void stop() throws IOException {
        try (ClusterProcesses all = nodes) {
            if (client != null) {
                client.close();
            }
            assertThat(all.errorLines()).isEmpty();
        }
    }

    @Test
    void shouldKeepTheRecordsOfGrpcAndKafkaProducersInOneLog() throws Exception {
        createTopic("mixed");

        producer.sendSync(ProducerRecord.of("mixed", "grpc"));
        long offset = KafkaStrings.send(nodes.files(2).kafkaBootstrap(), "mixed", "kafka");

        assertThat(offset).isOne();
        assertThat(readUntil("mixed", "kafka")).containsExactly("grpc", "kafka");
    }

    @Test
    void shouldDeliverAnMqttMessageToADeviceOnAnotherNode() throws Exception {
        try (Device display = Device.connect(Device.at(nodes.files(1).mqttPort(), "display"));
                Device sensor = Device.connect(Device.at(nodes.files(2).mqttPort(), "sensor"))) {
            display.subscribe("home/#");

            sensor.publish("home/attic", "21.5");

            assertThat(display.receive(1)).containsExactly("home/attic 21.5");
        }
    }

    @Test
    void shouldHideAnAbortedTransactionAndShowACommittedOne() {
        createTopic("ledger");

        try (var teller = client.producer(Serde.string(), Serde.string())
                .transactionalId("teller")
                .transactionTimeout(TIMEOUT)
                .build()) {
            try (var aborted = teller.begin()) {
                aborted.send(ProducerRecord.of("ledger", "aborted")).join();
            }
            try (var committed = teller.begin()) {
                committed.send(ProducerRecord.of("ledger", "committed"));
                committed.commit();
            }
        }

        assertThat(readUntil("ledger", "committed")).containsExactly("committed");
    }

    @Test
    void shouldUpdateAKeyThroughATable() {
        client.admin()
                .createTopic(NewTopic.of("accounts", 1, 3).config("key.conditions", true))
                .join();

        try (var accounts = client.table("accounts", Serde.string(), Serde.string())) {
            accounts.update("ann", _ -> "1");
            producer.sendSync(ProducerRecord.of("accounts", "ann", "2"));

            assertThat(accounts.update("ann", before -> before + "3")).isEqualTo("23");
        }
    }

    @Test
    void shouldReadThroughEveryNodeWhatWasPostedToAnother() throws Exception {
        client.admin().createTopic(NewTopic.of("hooks", 3, 3)).join();

        try (HttpClient http = HttpClient.newHttpClient()) {
            for (int id = 1; id <= 3; id++) {
                var post = HttpRequest.newBuilder(URI.create(nodes.files(id).httpApiUrl() + "/v1/topics/hooks/records"))
                        .POST(HttpRequest.BodyPublishers.ofString("hook " + id));
                var get = HttpRequest.newBuilder(
                        URI.create(nodes.files(id % 3 + 1).httpApiUrl() + "/v1/topics/hooks/records"));

                assertThat(http.send(post.build(), HttpResponse.BodyHandlers.ofString())
                                .body())
                        .contains("offsets");
                assertThat(http.send(get.build(), HttpResponse.BodyHandlers.ofString())
                                .body())
                        .contains("hook " + id);
            }
        }
    }

    @Test
    void shouldFinishAJobThatAWorkerAcknowledges() throws Exception {
        createTopic("jobs");
        producer.sendSync(ProducerRecord.of("jobs", "resize"));

        try (var worker = client.queueConsumer(Serde.string(), Serde.string())
                .group("workers")
                .topics("jobs")
                .build()) {
            Delivery<String, String> job = worker.receive(1, TIMEOUT).get(0);
            assertThat(job.record().value()).isEqualTo("resize");
            job.ack().join();
        }

        assertThat(client.admin().queues().describe("workers").join().lag()).hasValue(0);
    }

    @Test
    void shouldGiveASchemaTheSameIdOnEveryNode() throws IOException {
        int id = RestSchemas.register(nodes.files(1).schemaRegistryUrl(), "names-value", "string");

        assertThat(RestSchemas.register(nodes.files(2).schemaRegistryUrl(), "ages-value", "int"))
                .isNotEqualTo(id);
        assertThat(RestSchemas.register(nodes.files(3).schemaRegistryUrl(), "cities-value", "string"))
                .isEqualTo(id);
    }

    @Test
    void shouldStoreARequestOnceThroughEveryNodeAndDeliverItToAStreamOnAnyNode() throws Exception {
        client.admin().createTopic(NewTopic.of("plain", 3, 3)).join();
        List<ManagedChannel> channels = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> NettyChannelBuilder.forAddress(
                                "127.0.0.1", nodes.files(id).publicPort())
                        .usePlaintext()
                        .build())
                .toList();
        try {
            var stubs =
                    channels.stream().map(PubSubServiceGrpc::newBlockingV2Stub).toList();
            var open = OpenPublisherRequest.newBuilder().setTopic("plain").build();
            var request = PublishRequest.newBuilder().setTopic("plain");
            request.setToken(stubs.get(0).openPublisher(open).getToken());
            List<String> keys = List.of("a", "b", "c", "d", "e", "f");
            keys.forEach(key -> request.addRecordsBuilder().setKey(ByteString.copyFromUtf8(key)));

            PublishResponse first = stubs.get(0).publish(request.build());
            assertThat(stubs.get(1).publish(request.build()).getResultsList()).isEqualTo(first.getResultsList());
            assertThat(stubs.get(2).publish(request.build()).getResultsList()).isEqualTo(first.getResultsList());

            var stream = stubs.get(1).consume();
            stream.write(ConsumeRequest.newBuilder()
                    .setGroup("plain")
                    .addTopics("plain")
                    .build());
            List<String> read = new ArrayList<>();
            while (read.size() < keys.size()) {
                stream.read()
                        .getRecordsList()
                        .forEach(record -> read.add(record.getKey().toStringUtf8()));
            }
            assertThat(read).containsExactlyInAnyOrderElementsOf(keys);
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }

    @Test
    void shouldScrubEveryReplicaOfATopicOnRequest() {
        createTopic("archive");
        producer.sendSync(ProducerRecord.of("archive", "kept"));
        new ClusterView(client, "archive").awaitInSync();

        assertThat(varve("cluster", "scrub", "--topic", "archive")).contains("Scrubbed 3 replicas", "found no damage");
    }

    @Test
    void shouldListTheClientsOfEveryProtocolAndFindTheWriterOfARecord() throws Exception {
        createTopic("watched");
        producer.sendSync(ProducerRecord.of("watched", "grpc"));
        KafkaStrings.send(nodes.files(2).kafkaBootstrap(), "watched", "kafka");
        try (HttpClient http = HttpClient.newHttpClient();
                Device device = Device.connect(Device.at(nodes.files(1).mqttPort(), "meter"))) {
            var post = HttpRequest.newBuilder(URI.create(nodes.files(3).httpApiUrl() + "/v1/topics/watched/records"))
                    .header("X-Client-Id", "hook");
            http.send(
                    post.POST(HttpRequest.BodyPublishers.ofString("http")).build(),
                    HttpResponse.BodyHandlers.discarding());
            device.publish("meters/1", "7");

            assertThat(varve("client", "list")).containsPattern("mqtt +ANONYMOUS +127.0.0.1 +meter +- +1 .* mqtt");
        }
        assertThat(varve("client", "list", "--topic", "watched").lines().skip(1).map(line -> line.split(" ")[0]))
                .containsExactlyInAnyOrder("grpc", "kafka", "http");
        assertThat(varve("client", "writer", "watched:0", "0"))
                .contains("varve-java")
                .hasLineCount(2);
        assertThat(varve("client", "writer", "watched:0", "1"))
                .contains("apache-kafka-java")
                .hasLineCount(2);
        assertThat(varve("client", "writer", "watched:0", "2"))
                .containsPattern("http +ANONYMOUS +127.0.0.1 +hook")
                .hasLineCount(2);
    }

    @Test
    void shouldChangeAConfigOfAGroup() {
        assertThat(varve("group", "alter", "slow", "--set", "consumer.session.timeout.ms=1m"))
                .containsPattern("consumer.session.timeout.ms +60000 +group");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void shouldKeepEveryAcknowledgedRecordOnceAndInOrderWhenTheLeaderIsKilled() {
        createTopic("orders");
        ClusterView view = new ClusterView(client, "orders");
        view.awaitInSync();
        int leader = view.leaders().get(TopicPartition.of("orders", 0));
        List<String> values =
                IntStream.range(0, 3_000).mapToObj(Integer::toString).toList();

        List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
        for (String value : values) {
            sent.add(producer.send(ProducerRecord.of("orders", value)));
            if (sent.size() == 1_000) {
                producer.flush();
            } else if (sent.size() == 2_000) {
                nodes.kill(leader);
            }
        }

        assertThat(sent)
                .extracting(future -> Long.toString(future.join().offset()))
                .isEqualTo(values);
        assertThat(readUntil("orders", "2999")).isEqualTo(values);
    }

    private static String varve(String... arguments) {
        var text = new ByteArrayOutputStream();
        var console = new Console(
                InputStream.nullInputStream(),
                text,
                new PrintStream(text, true, UTF_8),
                "",
                Map.of("VARVE_BOOTSTRAP", nodes.bootstrap()));
        int exitCode = VarveCommand.run(console, arguments);
        assertThat(exitCode).as(text.toString(UTF_8)).isZero();
        return text.toString(UTF_8);
    }

    private static void createTopic(String name) {
        client.admin().createTopic(NewTopic.of(name, 1, 3)).join();
    }

    private static List<String> readUntil(String topic, String lastValue) {
        List<String> values = new ArrayList<>();
        try (var consumer = client.consumer(Serde.string(), Serde.string())
                .isolation(Isolation.READ_COMMITTED)
                .startFrom(Start.EARLIEST)
                .build()) {
            consumer.assign(List.of(TopicPartition.of(topic, 0)));
            while (!values.contains(lastValue)) {
                consumer.poll(TIMEOUT).forEach(record -> values.add(record.value()));
            }
        }
        return values;
    }
}
