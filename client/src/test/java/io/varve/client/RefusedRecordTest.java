// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.errors.InvalidRecordException;
import io.varve.client.errors.InvalidTimestampException;
import io.varve.client.errors.RecordTooLargeException;
import io.varve.client.fake.FakeCluster;
import io.varve.client.fake.FakeNode;
import io.varve.client.fake.FakeNode.Fault;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests sends that fail because of a single record. */
@Timeout(50)
class RefusedRecordTest extends NodeFixture {
    RefusedRecordTest() {
        super(builder -> builder.requestTimeout(Duration.ofSeconds(40)));
    }

    @Test
    void shouldNameTheRecordThatABatchWasRefusedForAndMakeItTheOthersCause() {
        node.createTopic("t", 1);
        node.onProduce(b -> Fault.TIMESTAMP_77);
        List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
        try (Producer<String, String> p = producer()
                .compression(Codec.GZIP)
                .linger(Duration.ofSeconds(20))
                .build()) {
            for (int i = 0; i < 5; i++) {
                futures.add(p.send(ProducerRecord.of("t", "key " + i, "v").timestamp(i == 3 ? 77 : 1_000)));
            }
            assertThatThrownBy(p::close).hasMessageContaining("record 4 of 5");
        }
        for (int i = 0; i < 5; i++) {
            boolean bad = i == 3;
            assertThatThrownBy(futures.get(i)::join)
                    .isInstanceOf(CompletionException.class)
                    .cause()
                    .isInstanceOf(InvalidTimestampException.class)
                    .hasMessageContaining("record 4 of 5, key 'key 3'")
                    .satisfies(e -> {
                        VarveException error = (VarveException) e;
                        assertThat(error.metadata()).containsEntry("recordIndex", "3");
                        assertThat(error.isRetriable())
                                .as("the others may be as bad")
                                .isFalse();
                        assertThat(error.getCause() instanceof InvalidTimestampException)
                                .isEqualTo(!bad);
                    });
        }
    }

    @Test
    void shouldNameTheKeyOfARecordThatIsTooLarge() {
        node.createTopic("t", 1);
        try (Producer<String, String> p = producer().build()) {
            assertThatThrownBy(() -> p.sendSync(ProducerRecord.of("t", "big", "x".repeat(FakeNode.MAX_BATCH_BYTES))))
                    .isInstanceOf(RecordTooLargeException.class)
                    .hasMessageContaining("key 'big'");
        }
    }

    @Test
    void shouldApplyTheSizeLimitAfterCompression() {
        node.createTopic("t", 1);
        byte[] noise = new byte[FakeNode.MAX_BATCH_BYTES];
        new Random(1).nextBytes(noise);
        try (Producer<byte[], byte[]> p =
                client.producer().compression(Codec.GZIP).build()) {
            p.sendSync(ProducerRecord.of("t", new byte[3 * FakeNode.MAX_BATCH_BYTES]));
            assertThatThrownBy(() -> p.sendSync(ProducerRecord.of("t", noise)))
                    .isInstanceOf(RecordTooLargeException.class);
        }
    }

    @Test
    void shouldRefuseADelayUntilTheTopicAllowsDelays() {
        FakeCluster.FakeTopic topic = node.createTopic("t", 1);
        ProducerRecord<String, String> later = ProducerRecord.<String, String>of("t", "v")
                .deliverAt(Instant.now().plusSeconds(600));
        try (Producer<String, String> p = producer().build()) {
            // Before and after the topic is known.
            for (int i = 0; i < 2; i++) {
                assertThatThrownBy(() -> p.sendSync(later))
                        .isInstanceOf(InvalidRecordException.class)
                        .hasMessageContaining("topic t does not have delayed.delivery=true");
            }
            // An application may forward a record that was due, with its headers.
            assertThat(p.sendSync(later.deliverAt(Instant.ofEpochMilli(77))).offset())
                    .isZero();
            node.cluster.allowDelays(topic);
            await().ignoreException(InvalidRecordException.class)
                    .untilAsserted(() -> assertThat(p.sendSync(later).offset()).isOne());
        }
        assertThat(later.deliverAt(Instant.ofEpochMilli(77)).headers())
                .containsExactly(Header.of("varve.deliver.at", "77"));
    }

    @Test
    void shouldRefuseADelayThatOutlastsTheRetention() {
        node.cluster.allowDelays(node.createTopic("t", 1));
        ProducerRecord<String, String> record = ProducerRecord.of("t", "v");
        try (Producer<String, String> p = producer().build()) {
            assertThatThrownBy(() -> p.sendSync(record.deliverAt(Instant.now().plus(Duration.ofDays(8)))))
                    .isInstanceOf(InvalidRecordException.class)
                    .hasMessageContaining("topic t keeps records for 604800000 ms");
            assertThat(p.sendSync(record.deliverAt(Instant.now().plus(Duration.ofDays(6))))
                            .offset())
                    .isZero();
        }
    }

    @Test
    void shouldCopyARecordWhoseDelayIsOverToATopicWithoutDelays() {
        node.createTopic("t", 1);
        ProducerRecord<String, String> copy =
                ProducerRecord.<String, String>of("t", "v").timestamp(1_000).deliverAt(Instant.ofEpochMilli(2_000));
        try (Producer<String, String> p = producer().build()) {
            assertThat(p.sendSync(copy).offset()).isZero();
        }
    }

    @Test
    @Tag("slow")
    void shouldNameTheLimitOfALeaderThatAcceptsLessThanItsTopic() {
        node.cluster.maxMessageBytes = 4 << 20;
        node.createTopic("t", 1);
        try (Producer<String, String> p = producer()
                .compression(Codec.NONE)
                .deliveryTimeout(Duration.ofSeconds(1))
                .build()) {
            // On a slow machine, the timeout can precede the first response.
            await().atMost(Duration.ofSeconds(40))
                    .untilAsserted(() -> assertThatThrownBy(
                                    () -> p.sendSync(ProducerRecord.of("t", "x".repeat(2 << 20))))
                            .hasMessageContaining("max.batch.bytes of node 1"));
        }
    }

    @Test
    void shouldRefuseARecordWithoutKeyWhileItsTopicIsCompacted() {
        node.createTopic("t", 1);
        node.cluster.compact("t", true);
        try (Producer<String, String> p = producer().build()) {
            // Before and after the topic is known.
            for (int i = 0; i < 2; i++) {
                assertThatThrownBy(() -> p.sendSync(ProducerRecord.of("t", "v")))
                        .isInstanceOf(InvalidRecordException.class)
                        .hasMessageContaining("topic t is compacted");
            }
            p.sendSync(ProducerRecord.of("t", "", "an empty key is one"));
            node.cluster.compact("t", false);
            await().ignoreException(InvalidRecordException.class)
                    .untilAsserted(() -> p.sendSync(ProducerRecord.of("t", "v")));
            node.cluster.compact("t", true);
            await().untilAsserted(() -> assertThatThrownBy(() -> p.sendSync(ProducerRecord.of("t", "v")))
                    .isInstanceOf(InvalidRecordException.class));
        }
    }
}
