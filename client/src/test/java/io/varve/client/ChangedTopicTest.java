// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.errors.UnknownTopicOrPartitionException;
import io.varve.client.fake.FakeLog;
import io.varve.client.fake.FakeNode;
import io.varve.record.Murmur2;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Recreates a topic under a running producer. */
@Timeout(60)
class ChangedTopicTest extends NodeFixture {
    private static final Duration NEVER = Duration.ofSeconds(29);

    private static ProducerRecord<String, String> keyed(int n) {
        return ProducerRecord.of("t", "k" + n % 10, "v" + n);
    }

    private static ProducerRecord<String, String> at(int partition, String value) {
        return ProducerRecord.of("t", "k", value).partition(partition);
    }

    private void assertStoredByKeyInOrder(int records, int partitions) {
        int stored = 0;
        for (int p = 0; p < partitions; p++) {
            stored += node.required("t").log(p).values().size();
        }
        assertThat(stored).isEqualTo(records);
        for (int key = 0; key < 10; key++) {
            int partition = Murmur2.partitionOf(("k" + key).getBytes(UTF_8), partitions);
            assertThat(node.required("t").log(partition).values())
                    .containsSubsequence(IntStream.iterate(key, n -> n < records, n -> n + 10)
                            .mapToObj(n -> "v" + n)
                            .toList());
        }
    }

    @ParameterizedTest
    @CsvSource({"6, 2, NONE", "2, 6, GZIP"})
    void shouldRouteBufferedRecordsByThePartitionsOfTheNewTopic(int before, int after, Codec codec) {
        node.createTopic("t", before);
        try (var p = producer().linger(NEVER).batchSize(200).compression(codec).build()) {
            IntStream.range(0, 10).forEach(n -> p.sendSync(keyed(n)));
            node.lag();
            node.createTopic("t", after);
            var futures =
                    p.sendAll(IntStream.range(0, 500).mapToObj(n -> keyed(n)).toList());
            node.catchUp();
            p.flush();

            assertThat(futures).allMatch(f -> f.isDone() && !f.isCompletedExceptionally());
            assertStoredByKeyInOrder(500, after);
            assertThat(p.metrics().recordsFailed()).isZero();
            await().until(() -> p.metrics().bufferedBytes() == 0);
        }
    }

    @Test
    void shouldKeepSendingKeylessRecordsToATopicWithFewerPartitions() {
        node.createTopic("t", 6);
        try (var p = producer().build()) {
            p.sendSync(ProducerRecord.of("t", "old"));
            node.createTopic("t", 2);

            for (int n = 0; n < 30; n++) {
                assertThat(p.sendSync(ProducerRecord.of("t", "new")).partition())
                        .isLessThan(2);
            }
        }
    }

    @Test
    void shouldKeepANamedPartitionAndFailOnlyThoseThatAreGone() {
        node.createTopic("t", 6);
        try (var p = producer().linger(NEVER).build()) {
            p.sendSync(at(0, "old"));
            var kept = p.sendAll(List.of(at(0, "a").timestamp(77), at(1, "b")));
            var gone = p.send(at(5, "c"));
            node.createTopic("t", 2);
            p.flush();

            assertThat(kept.get(0).join()).isEqualTo(new RecordMetadata("t", 0, 0, 77));
            assertThat(kept.get(1).join().partition()).isEqualTo(1);
            assertThat(gone).isCompletedExceptionally();
            assertThatThrownBy(gone::join)
                    .hasCauseInstanceOf(UnknownTopicOrPartitionException.class)
                    .hasMessageContaining("partition 5 of topic t does not exist: the topic has 2 partitions");
        }
    }

    @Test
    void shouldLookForANamedPartitionBeforeItRefusesTheRecord() {
        node.createTopic("t", 2);
        try (var p = producer().build()) {
            p.sendSync(at(0, "old"));
            for (int count = 3; count < 13; count++) {
                node.createTopic("t", count);
                assertThat(p.sendSync(at(count - 1, "new")).offset()).isZero();
            }
        }
    }

    @Test
    void shouldKeepTheOrderOfEachKeyWhileAThreadKeepsSending() {
        node.createTopic("t", 6);
        try (var p = producer().batchSize(300).build()) {
            AtomicBoolean isStopped = new AtomicBoolean();
            CompletableFuture<Void> sending = CompletableFuture.runAsync(() -> {
                for (int n = 0; !isStopped.get(); n++) {
                    p.send(keyed(n));
                    if (n % 200 == 0) {
                        p.flush();
                    }
                }
            });
            List<List<String>> logs = new ArrayList<>();
            for (int count : new int[] {2, 5, 1, 3}) {
                var topic = node.createTopic("t", count);
                await().until(() -> valuesOf(topic.log(0)).size() > 100);
                topic.logs.forEach(log -> logs.add(valuesOf(log)));
            }
            isStopped.set(true);
            sending.join();

            assertThat(p.metrics().recordsFailed()).isZero();
            for (List<String> values : logs) {
                for (int key = 0; key < 10; key++) {
                    String digit = Integer.toString(key);
                    assertThat(values.stream()
                                    .filter(value -> value.endsWith(digit))
                                    .map(value -> Integer.parseInt(value.substring(1))))
                            .isSorted()
                            .doesNotHaveDuplicates();
                }
            }
        }
    }

    private List<String> valuesOf(FakeLog log) {
        synchronized (node.cluster) {
            return List.copyOf(log.values());
        }
    }

    @Test
    void shouldCommitATransactionWhoseRecordsAllReachTheNewTopic() {
        node.createTopic("t", 6);
        node.cluster.transactions();
        try (var p = producer().transactionalId("id").linger(NEVER).build()) {
            try (var first = p.begin()) {
                first.send(keyed(0));
                first.commit();
            }
            try (var second = p.begin()) {
                IntStream.range(0, 30).forEach(n -> second.send(keyed(n)));
                node.createTopic("t", 2);
                second.commit();
            }

            assertStoredByKeyInOrder(30, 2);
        }
    }

    @Test
    void shouldNotRepeatABatchThatTheOldTopicMayHaveStored() {
        node.createTopic("t", 6);
        try (var p = producer().build()) {
            p.sendSync(at(0, "old"));
            node.onProduce(batch -> FakeNode.Fault.BREAK_AFTER);
            int seen = node.producesSeen;
            var unknown = p.send(at(0, "unknown"));
            await().until(() -> node.producesSeen > seen);
            synchronized (node.cluster) {
                node.createTopic("t", 2);
                node.onProduce(batch -> FakeNode.Fault.NONE);
            }

            assertThatThrownBy(unknown::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            VarveException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.INDETERMINATE));
            assertThat(p.sendSync(at(0, "new")).offset()).isZero();
        }
    }
}
