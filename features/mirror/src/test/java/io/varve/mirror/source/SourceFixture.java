// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetch;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourcePartition;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A mock broker and a client of it, whose clock only the test advances. Every test ends with all memory released. */
abstract class SourceFixture {
    static final int POOL_BYTES = 2 << 20;
    static final SourcePartition ORDERS =
            new SourcePartition("orders", new UUID(1, "orders".hashCode()), 0, 1, MockBroker.EPOCH);

    @TempDir
    Path directory;

    final List<AutoCloseable> resources = new ArrayList<>();
    MockBroker broker;
    KafkaSources sources;
    KafkaSource source;
    long nowMillis = -5_000; // System.nanoTime may be negative.

    @BeforeEach
    void start() throws IOException {
        broker = own(new MockBroker());
        broker.addTopic("orders", 2);
        sources = new KafkaSources(directory, true, POOL_BYTES, 1 << 10);
        write(broker.address());
        source = open();
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
        assertThat(sources.usedBytes()).isZero();
    }

    <T extends AutoCloseable> T own(T resource) {
        resources.add(resource);
        return resource;
    }

    KafkaSource open() {
        return own(sources.open("old", List.of(), MockBroker.CLUSTER_ID, () -> nowMillis));
    }

    /** Replaces the source file, and lets the time pass after which it is read again. */
    void write(String bootstrap, String... lines) throws IOException {
        Files.writeString(
                directory.resolve("old.properties"),
                "bootstrap.servers=" + bootstrap + "\n" + String.join("\n", lines));
        nowMillis += 5_000;
    }

    /** Returns a port that the test holds, and on which nothing listens. */
    int closedPort() throws IOException {
        Socket socket = own(new Socket());
        socket.bind(new InetSocketAddress("127.0.0.1", 0));
        return socket.getLocalPort();
    }

    <T> T await(CompletableFuture<T> future) {
        pollUntil(future::isDone);
        return future.join();
    }

    void pollUntil(BooleanSupplier condition) {
        long startNanos = System.nanoTime();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - startNanos)
                    .as("nanoseconds without the condition")
                    .isLessThan(TimeUnit.SECONDS.toNanos(60));
            source.poll(10);
        }
    }

    static String message(Answer<?> answer, Reason reason) {
        assertThat(answer.failedAs(reason)).as("%s is %s", answer, reason).isTrue();
        return answer.failure().message();
    }

    static Fetch fetch(int lane, SourcePartition... partitions) {
        return new Fetch(
                1,
                lane,
                List.of(partitions).stream()
                        .map(partition -> new Fetch.Position(partition, 5, 4 << 20))
                        .toList(),
                8 << 20,
                500,
                false,
                false);
    }

    /** Answers each partition with the same bytes. */
    static FetchResponseData records(FetchRequestData request, byte[] bytes) {
        var response = new FetchResponseData();
        for (var topic : request.topics()) {
            var answer = new FetchResponseData.FetchableTopicResponse()
                    .setTopic(topic.topic())
                    .setTopicId(topic.topicId());
            topic.partitions()
                    .forEach(partition -> answer.partitions()
                            .add(new FetchResponseData.PartitionData()
                                    .setPartitionIndex(partition.partition())
                                    .setHighWatermark(30 + partition.partition())
                                    .setLastStableOffset(20)
                                    .setLogStartOffset(3)
                                    .setAbortedTransactions(List.of(new FetchResponseData.AbortedTransaction()
                                            .setProducerId(9)
                                            .setFirstOffset(6)))
                                    .setRecords(MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)))));
            response.responses().add(answer);
        }
        return response;
    }
}
