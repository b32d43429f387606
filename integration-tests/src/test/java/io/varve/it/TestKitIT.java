// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import io.varve.client.Admin;
import io.varve.client.Consumer;
import io.varve.client.ListedOffset;
import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordMetadata;
import io.varve.client.SchemaSerdes;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.testkit.MockConsumer;
import io.varve.testkit.MockProducer;
import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.io.File;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.jar.JarFile;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
@Tag("release")
class TestKitIT {
    private static final TopicPartition ORDERS = TopicPartition.of("orders", 0);
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Set<String> LENT = ConcurrentHashMap.newKeySet();

    @RepeatedTest(3)
    @VarveCluster(topics = "orders")
    void shouldFindTheSameNodeEmptyWhateverTheLastTestHasLeft(VarveClient client, VarveServer server) {
        assertThat(client.admin().listTopics().join())
                .extracting(topic -> topic.name())
                .containsExactly("orders");
        assertThat(client.admin().groups().list().join().all()).isEmpty();
        assertThat(client.admin().queues().list().join().all()).isEmpty();
        client.admin()
                .queues()
                .create(NewQueue.of("shippers", "orders").withoutDeadLetterTopic())
                .join();
        LENT.add(client.admin().describeCluster().join().clusterId());
        assertThat(LENT).hasSize(1);

        client.admin().createTopic(NewTopic.of("left", 2)).join();
        assertThat(client.producer()
                        .build()
                        .sendSync(ProducerRecord.of("orders", new byte[1]))
                        .offset())
                .isZero();
        var member =
                client.consumer().group("billing").startFrom(Start.EARLIEST).build();
        member.subscribe(List.of("orders"));
        assertThat(member.poll(DEADLINE)).hasSize(1);
        member.commit();
        server.kill(1);
    }

    @Test
    @VarveCluster(brokers = 3, topics = "orders")
    void shouldLetATestStopALeaderAndBringItBack(VarveClient client, VarveServer server) {
        var producer = client.producer().build();
        producer.sendSync(ProducerRecord.of("orders", new byte[1]));
        int leader = producer.partitionsFor("orders").get(0).leader();

        server.stop(leader);

        assertThat(server.log(leader)).contains("RunCommand: stopped");
        assertThat(producer.sendSync(ProducerRecord.of("orders", new byte[1])).offset())
                .isEqualTo(1);
        server.restart();
        await().atMost(DEADLINE)
                .until(() -> client.admin().cluster().describeHealth().join().isHealthy());
    }

    @Test
    @VarveCluster
    void shouldServeTransactionsAndConditionalAppends(VarveClient client) {
        new ClientTransactions(client).checkAll();
    }

    @Test
    @VarveCluster
    void shouldForgetDevicesWhenItIsEmptiedAndStillServeThem(VarveServer server) {
        URI address = URI.create("mqtt://" + server.mqttAddress());
        var device = Mqtt5Client.builder()
                .identifier("sensor")
                .serverHost(address.getHost())
                .serverPort(address.getPort())
                .buildBlocking();
        for (int round = 0; round < 2; round++) {
            var connected = await().atMost(DEADLINE)
                    .ignoreExceptions()
                    .until(
                            () -> device.connectWith()
                                    .cleanStart(false)
                                    .sessionExpiryInterval(600)
                                    .send(),
                            Objects::nonNull);
            assertThat(connected.isSessionPresent()).isFalse();
            device.publishWith()
                    .topic("room")
                    .qos(MqttQos.AT_LEAST_ONCE)
                    .retain(true)
                    .payload(new byte[1])
                    .send();
            device.disconnect();
            await().atMost(DEADLINE)
                    .until(() -> !server.client()
                            .admin()
                            .mqtt()
                            .listRetained("")
                            .join()
                            .found()
                            .isEmpty());

            server.empty();

            assertThat(server.client().admin().mqtt().listRetained("").join().all())
                    .isEmpty();
        }
    }

    @Test
    @VarveCluster
    void shouldForgetSchemasWhenItIsEmptied(VarveServer server) throws Exception {
        assertThat(RestSchemas.register(server.schemaRegistryUrl(), "orders-value", "string"))
                .isEqualTo(1);

        server.empty();

        assertThat(RestSchemas.register(server.schemaRegistryUrl(), "orders-value", "long"))
                .isEqualTo(1);
    }

    @Test
    @VarveCluster(topics = "orders")
    void shouldKeepARunningListenerReceivingWhenItIsEmptied(VarveServer server) {
        try (VarveClient application =
                VarveClient.builder().bootstrap(server.bootstrap()).build()) {
            List<String> received = new CopyOnWriteArrayList<>();
            Subscription listener = application
                    .consumer(Serde.string(), Serde.string())
                    .group("billing")
                    .startFrom(Start.EARLIEST)
                    .listen("orders", record -> received.add(record.value()));

            checkRounds(server, application, received);

            assertThat(listener.ended()).isNotDone();
        }
        server.empty();
        assertThat(server.client().admin().listTopics().join()).isEmpty();
    }

    @Test
    @VarveCluster(topics = "orders")
    void shouldKeepARunningWorkerReceivingWhenItIsEmptied(VarveServer server) {
        try (VarveClient application =
                VarveClient.builder().bootstrap(server.bootstrap()).build()) {
            List<String> received = new CopyOnWriteArrayList<>();
            Subscription worker = application
                    .queueConsumer(Serde.string(), Serde.string())
                    .group("shippers")
                    .listen("orders", delivery -> received.add(delivery.record().value()));

            checkRounds(server, application, received);

            assertThat(worker.ended()).isNotDone();
        }
        server.empty();
        assertThat(server.client().admin().listTopics().join()).isEmpty();
    }

    @Test
    @VarveCluster(topics = "orders")
    void shouldDeleteEverythingAlthoughAnAbandonedConsumerIsStillAMember(VarveClient client, VarveServer server) {
        client.producer().build().sendSync(ProducerRecord.of("orders", new byte[1]));
        Map<String, Object> configs = Map.of(
                "bootstrap.servers", server.kafkaBootstrap(),
                "group.id", "billing",
                "group.protocol", "consumer",
                "auto.offset.reset", "earliest",
                "enable.auto.commit", false);
        try (var abandoned = new KafkaConsumer<>(configs, new StringDeserializer(), new StringDeserializer())) {
            abandoned.subscribe(List.of("orders"));
            assertThat(abandoned.poll(DEADLINE)).hasSize(1);

            server.empty();

            assertThat(server.client().admin().listTopics().join()).isEmpty();
        }
    }

    /** Each round is a test of one application that keeps running. The second one also kills the node. */
    private static void checkRounds(VarveServer server, VarveClient application, List<String> received) {
        Admin admin = application.admin();
        admin.createTopic(NewTopic.of("totals", 1).config("cleanup.policy", "compact"))
                .join();
        Serde<String> json =
                SchemaSerdes.forValues(application.schemaRegistry()).json(Serde.string(), "{}");
        var orders = application.producer(Serde.string(), Serde.string()).build();
        var totals = application.producer(Serde.string(), json).build();
        TopicPartition total = TopicPartition.of("totals", 0);
        for (int round = 0; round < 3; round++) {
            String order = "order " + round;
            orders.sendSync(ProducerRecord.of("orders", order));
            totals.sendSync(ProducerRecord.of("totals", "ann", "1"));
            admin.groups()
                    .alterOffsets("checker", Map.of(total, OffsetAndMetadata.of(1)))
                    .join();
            await().atMost(DEADLINE).until(() -> received.contains(order));
            if (round == 1) {
                server.kill(1);
            }

            server.empty();

            Admin fresh = server.client().admin();
            assertThat(fresh.listOffsets(Map.of(ORDERS, Start.EARLIEST, total, Start.EARLIEST))
                            .join()
                            .values())
                    .extracting(ListedOffset::offset)
                    .containsOnly(round + 1L);
            assertThat(fresh.groups().listOffsets("checker").join()).isEmpty();
        }
    }

    @Test
    void shouldPassOnWhyANodeDoesNotStart() {
        assertThatThrownBy(() -> VarveServer.start(1, Map.of("log.levle", "debug")))
                .hasMessageContaining("INVALID_CONFIG")
                .hasMessageContaining("log.level");
    }

    @Test
    void shouldShowNoClassOfTheNode() throws Exception {
        try (JarFile kit = new JarFile(new File(VarveServer.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI()))) {
            assertThat(kit.stream().map(Object::toString).filter(name -> name.endsWith(".class")))
                    .isNotEmpty()
                    .allMatch(name -> name.startsWith("io/varve/testkit/"));
        }
    }

    @Test
    @VarveCluster
    void shouldHaveMocksThatAnswerAsANodeDoes(VarveClient client) {
        client.admin().createTopic(NewTopic.of("orders", 3)).join();
        var real = client.producer(Serde.string(), Serde.string()).build();
        var mock = new MockProducer<>(Serde.string(), Serde.string()).partitions("orders", 3);
        MockConsumer<String, String> reader = new MockConsumer<>();
        long now = System.currentTimeMillis();
        for (int i = 0; i < 30; i++) {
            var record = ProducerRecord.of("orders", "key " + i, "value " + i).timestamp(now + i);
            RecordMetadata place = mock.sendSync(record);
            assertThat(place).isEqualTo(real.sendSync(record));
            reader.add(record.partition(place.partition()));
        }

        Instant middle = Instant.ofEpochMilli(now + 15);
        assertThat(answers(reader, middle))
                .isEqualTo(answers(
                        client.consumer(Serde.string(), Serde.string())
                                .group("g")
                                .startFrom(Start.EARLIEST)
                                .build(),
                        middle));
    }

    private static List<Object> answers(Consumer<String, String> consumer, Instant time) {
        List<TopicPartition> one = List.of(ORDERS);
        List<Object> told = new ArrayList<>(List.of(
                consumer.beginningOffsets(one),
                consumer.endOffsets(one),
                consumer.offsetsForTimes(Map.of(ORDERS, time)),
                consumer.committed(one)));
        told.add(catchThrowable(() -> consumer.position(ORDERS)).getClass());
        consumer.assign(one);
        told.add(catchThrowable(() -> consumer.subscribe(List.of("orders"))).getClass());
        consumer.seek(ORDERS, Start.at(time));
        told.add(consumer.position(ORDERS));
        consumer.pause(one);
        told.add(consumer.poll(Duration.ZERO).count());
        consumer.resume(one);
        consumer.wakeup();
        told.add(catchThrowable(() -> consumer.poll(DEADLINE)).getClass());
        while (!consumer.endOffsets(one).containsValue(consumer.position(ORDERS))) {
            consumer.poll(DEADLINE).forEach(told::add);
        }
        consumer.commit();
        consumer.committed(one).values().forEach(stored -> told.add(stored.offset()));
        consumer.close();
        told.add(catchThrowable(() -> consumer.poll(DEADLINE)).getClass());
        return told;
    }
}
