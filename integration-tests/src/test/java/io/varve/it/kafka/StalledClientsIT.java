// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.varve.it.process.ClusterProcesses;
import io.varve.kafka.fixture.TestConnection;
import io.varve.proto.Ports;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.ExplainRequest;
import java.net.http.HttpTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes with default memory. One of them leads everything, coordinates the group, and has all the bad clients. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("release")
class StalledClientsIT {
    private static final int PARTITIONS = 16;
    private static final int RECORDS = 400_000;
    private static final int RECORD_BYTES = 1_000;
    private static final long DIRECT_MEMORY_LIMIT = 256 << 20;
    private static final String GROUP = "members";

    private final int kafkaPorts = Ports.run(3);
    private final AtomicInteger lostAssignments = new AtomicInteger();
    private final AtomicLong peakDirectBytes = new AtomicLong();
    private final AtomicBoolean isOver = new AtomicBoolean();
    private final ExecutorService background = Executors.newCachedThreadPool();
    private ClusterProcesses nodes;
    private int busy;

    @Test
    void shouldServeOthersBesideStalledConsumersIdleConnectionsAndAFrozenFollower(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        try (ClusterProcesses cluster =
                ClusterProcesses.format(directory, 3, (id, files) -> files.withKafka(kafkaPorts + id - 1))) {
            nodes = cluster;
            nodes.startAll();
            busy = 1;
            try (Admin admin = Admin.create(settings())) {
                busy = coordinator(admin);
                UUID backlog = createTopics(admin);
                write("backlog", RECORDS);
                Future<?> member = background.submit(this::stayInGroup);
                await().atMost(Duration.ofMinutes(1)).until(() -> members(admin).size() == 1);
                List<String> members = members(admin);
                Future<?> sampler = background.submit(this::sampleDirectMemory);

                try (StalledClients bad = new StalledClients(
                        kafkaPorts + busy - 1, nodes.files(busy).publicPort())) {
                    disturb(bad, backlog);
                }

                assertThat(members(admin)).isEqualTo(members);
                assertThat(lostAssignments).hasValue(0);
                isOver.set(true);
                member.get();
                sampler.get();
            }
            await().untilAsserted(
                            () -> assertThat(metric("varve_budget_used_bytes")).isZero());
            System.out.printf("peak of direct memory: %d MiB%n", peakDirectBytes.get() >> 20);
            assertThat(peakDirectBytes.get()).as("pooled bytes").isPositive().isLessThan(DIRECT_MEMORY_LIMIT);
            assertThat(nodes.errorLines()).isEmpty();
        } finally {
            isOver.set(true);
            background.shutdownNow();
        }
    }

    private void disturb(StalledClients bad, UUID backlog) throws Exception {
        for (int i = 0; i < 1_000; i++) {
            bad.addIdlePair();
        }
        for (int i = 0; i < 100; i++) {
            bad.addKafkaConsumer("backlog", PARTITIONS);
            bad.addGrpcConsumer(backlog, PARTITIONS);
        }
        long began = System.nanoTime();
        Future<Integer> reader = background.submit(this::readBacklog);
        assertExhaustionIsReported();

        int follower = nodes.ids().stream()
                .filter(id -> id != busy)
                .max(Comparator.comparing(id -> !isController(id)))
                .orElseThrow();
        nodes.freeze(follower);
        List<Future<?>> floods = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            floods.add(background.submit(() -> write("replicated", RECORDS / 16)));
        }
        await().forever() // The producer's own timeouts end a flood, which then reports its failure below.
                .until(() -> metric("varve_budget_used_bytes{budget=\"produce\"") > 8 << 20
                        || floods.get(0).isDone());
        write("other", 1_000);

        assertThat(reader.get()).isEqualTo(RECORDS);
        System.out.printf(
                "the new consumer had all records after %d s%n",
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began));
        for (Future<?> flood : floods) {
            flood.get();
        }
        nodes.thaw(follower);
    }

    private void assertExhaustionIsReported() {
        ManagedChannel channel = Grpc.newChannelBuilder(
                        nodes.files(busy).bootstrap(), InsecureChannelCredentials.create())
                .build();
        var cluster = ClusterServiceGrpc.newBlockingStub(channel);
        List<Supplier<List<ClusterProblem>>> views = List.of(
                () -> cluster.describeCluster(DescribeClusterRequest.getDefaultInstance())
                        .getNoticesList(),
                () -> cluster.explain(
                                ExplainRequest.newBuilder().setNodeId(busy).build())
                        .getNoticesList(),
                () -> cluster.explain(
                                ExplainRequest.newBuilder().setTopic("backlog").build())
                        .getNoticesList());
        await().atMost(Duration.ofMinutes(1)).until(() -> metric("varve_budget_holder_bytes{budget=\"read\"") > 0);
        for (var view : views) {
            await().untilAsserted(() -> assertThat(view.get()).anySatisfy(notice -> {
                assertThat(notice.getReason()).isEqualTo("READ_BUDGET_EXHAUSTED");
                assertThat(notice.getMessage()).contains("the largest holders are User:ANONYMOUS at 127.0.0.1");
            }));
        }
        channel.shutdownNow();
    }

    private Map<String, Object> settings(Object... more) {
        Map<String, Object> settings =
                new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:" + (kafkaPorts + busy - 1)));
        settings.put("request.timeout.ms", 5_000); // Clients also ask the frozen node for metadata.
        for (int i = 0; i < more.length; i += 2) {
            settings.put((String) more[i], more[i + 1]);
        }
        return settings;
    }

    private int coordinator(Admin admin) throws Exception {
        await().atMost(Duration.ofMinutes(1))
                .until(() -> admin.describeCluster().nodes().get().size() == 3);
        try (TestConnection connection = new TestConnection(kafkaPorts)) {
            var request = new FindCoordinatorRequestData().setKey(GROUP);
            return await().atMost(Duration.ofMinutes(1))
                    .until(
                            () -> ((FindCoordinatorResponseData)
                                            connection.ask((short) 3, request).data())
                                    .nodeId(),
                            id -> id > 0);
        }
    }

    /** Returns the id of the backlog. */
    private UUID createTopics(Admin admin) throws Exception {
        List<Integer> all = nodes.ids().stream()
                .sorted(Comparator.comparing(id -> id != busy))
                .toList();
        var created = admin.createTopics(List.of(
                new NewTopic(
                        "backlog",
                        IntStream.range(0, PARTITIONS)
                                .boxed()
                                .collect(Collectors.toMap(partition -> partition, partition -> List.of(busy)))),
                new NewTopic("other", Map.of(0, List.of(busy))),
                new NewTopic("replicated", Map.of(0, all, 1, all, 2, all, 3, all))));
        created.all().get();
        Uuid id = created.topicId("backlog").get();
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /** In batches of 1 MB, which are the worst case for a budget. */
    private void write(String topic, int records) {
        AtomicInteger acknowledged = new AtomicInteger();
        var settings = settings(
                "batch.size", 1_000_000, "linger.ms", 100, "max.request.size", 4 << 20, "buffer.memory", 24 << 20);
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            int partitions = producer.partitionsFor(topic).size();
            byte[] value = new byte[RECORD_BYTES];
            for (int i = 0; i < records; i++) {
                producer.send(
                        new ProducerRecord<>(topic, i / 1_000 % partitions, null, value),
                        (written, failure) -> acknowledged.addAndGet(failure == null ? 1 : 0));
            }
        }
        assertThat(acknowledged).as(topic).hasValue(records);
    }

    private int readBacklog() {
        try (var consumer = new KafkaConsumer<>(
                settings("auto.offset.reset", "earliest", "max.poll.records", 10_000),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> new TopicPartition("backlog", partition))
                    .toList());
            int count = 0;
            while (count < RECORDS) {
                count += consumer.poll(Duration.ofSeconds(1)).count();
            }
            return count;
        }
    }

    private void stayInGroup() {
        var settings = settings(
                "group.id",
                GROUP,
                "session.timeout.ms",
                10_000,
                "heartbeat.interval.ms",
                1_000,
                "enable.auto.commit",
                false);
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of("other"), new ConsumerRebalanceListener() {
                @Override
                public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                    lostAssignments.incrementAndGet();
                }

                @Override
                public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
            });
            while (!isOver.get()) {
                consumer.poll(Duration.ofMillis(200));
            }
        }
    }

    private static List<String> members(Admin admin) throws Exception {
        try {
            var group = admin.describeConsumerGroups(List.of(GROUP)).all().get().get(GROUP);
            return group.members().stream()
                    .filter(member -> !member.assignment().topicPartitions().isEmpty())
                    .map(MemberDescription::consumerId)
                    .toList();
        } catch (ExecutionException notCreatedYet) {
            return List.of();
        }
    }

    private void sampleDirectMemory() {
        await().forever().pollInterval(Duration.ofMillis(250)).until(() -> {
            peakDirectBytes.accumulateAndGet((long) metric("varve_buffers_pooled_bytes"), Math::max);
            return isOver.get();
        });
    }

    private boolean isController(int id) {
        return metric(id, "varve_controller_active") > 0;
    }

    private double metric(String prefix) {
        return metric(busy, prefix);
    }

    private double metric(int id, String prefix) {
        return await().atMost(Duration.ofSeconds(30))
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(HttpTimeoutException.class)
                .until(() -> nodes.get(id, "/metrics").body(), Objects::nonNull)
                .lines()
                .filter(line -> line.startsWith(prefix))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }
}
