// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.errors.RecordTooLargeException;
import io.varve.client.fake.FakeNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ListenerDeadLettersTest extends GroupFixture {
    private static final String TOPIC = "failed";
    private static final Listen OPTIONS =
            Listen.concurrency(4).commitEvery(SHORT).onError(Retry.NONE.thenDeadLetter(TOPIC));

    /** The largest value that the topics accept with a short key. */
    private static final int VALUE_BYTES_MAX = FakeNode.MAX_BATCH_BYTES - 80;

    ListenerDeadLettersTest() {
        super(1);
    }

    @BeforeEach
    void createTopic() {
        cluster.createTopic(TOPIC, 1);
    }

    private void sendBytes(byte @Nullable [] key, byte[] value) {
        try (Producer<byte[], byte[]> bytes = client.producer().build()) {
            bytes.sendSync(ProducerRecord.of("t", key, value).partition(0).header("h", "x"));
        }
    }

    private static byte[] noise(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    private Subscription failOnEveryRecord(Listen options) {
        return client.consumer()
                .group("g")
                .startFrom(Start.EARLIEST)
                .listen("t", record -> Integer.parseInt(new String(record.value(), UTF_8)), options);
    }

    private List<ConsumerRecord<byte[], byte[]>> deadLetters(int count, Listen options) {
        try (Subscription subscription = failOnEveryRecord(options)) {
            await().atMost(Duration.ofSeconds(20))
                    .untilAsserted(
                            () -> assertThat(coordinator.committed("g", T0)).isEqualTo(count));
            assertThat(subscription.stats().deadLettered()).isEqualTo(count);
        }
        List<ConsumerRecord<byte[], byte[]>> letters = new ArrayList<>();
        try (Consumer<byte[], byte[]> reader =
                client.consumer().startFrom(Start.EARLIEST).build()) {
            reader.assign(List.of(TopicPartition.of(TOPIC, 0)));
            while (letters.size() < count) {
                reader.poll(SHORT).forEach(letters::add);
            }
        }
        return letters;
    }

    private static List<String> headers(ConsumerRecord<?, ?> letter) {
        return letter.headers().stream().map(Header::toString).toList();
    }

    @Test
    void shouldShortenAMessageThatQuotesTheRecord() {
        send(0, "x".repeat(600_000));

        ConsumerRecord<byte[], byte[]> letter = deadLetters(1, OPTIONS).get(0);

        assertThat(letter.value()).hasSize(600_000);
        assertThat(headers(letter)).contains("varve.dlq.message=For input string: \"" + "x".repeat(981) + "...");
    }

    @Test
    void shouldRatherShortenTheMessageFurtherThanOmitTheValue() {
        byte[] value = noise(VALUE_BYTES_MAX - 700);
        sendBytes(null, value);

        assertThat(deadLetters(1, OPTIONS).get(0).value()).isEqualTo(value);
    }

    @Test
    void shouldPointToARecordAtTheSizeLimitAndKeepItsNeighboursWhole() {
        send(0, "a", "b");
        sendBytes(new byte[] {'k'}, noise(VALUE_BYTES_MAX));
        send(0, "c");

        var letters = deadLetters(4, OPTIONS.orderedBy(Order.NONE));

        assertThat(letters).filteredOn(letter -> letter.value() != null).hasSize(3);
        assertThat(letters)
                .filteredOn(letter -> letter.value() == null)
                .singleElement()
                .satisfies(letter -> assertThat(headers(letter))
                        .contains("varve.dlq.topic=t", "varve.dlq.offset=2", "varve.dlq.omitted=oversized")
                        .doesNotContain("h=x"));
    }

    @Test
    void shouldGiveKeysAndValuesToTheDeadLettersOfACompactedTopic() {
        cluster.compact(TOPIC, true);
        sendBytes(null, new byte[] {'x'});
        sendBytes(new byte[] {'k'}, noise(VALUE_BYTES_MAX));

        var letters = deadLetters(2, OPTIONS);

        assertThat(letters)
                .extracting(letter -> new String(letter.key(), UTF_8))
                .containsExactly("g/t-0@0", "g/t-0@1");
        assertThat(letters).extracting(ConsumerRecord::value).containsExactly(new byte[] {'x'}, new byte[0]);
    }

    @Test
    void shouldDropTheTimestampAndTheDelayOfTheOriginal() {
        cluster.allowDelays(cluster.topic("t"));
        long start = System.currentTimeMillis();
        producer.sendSync(ProducerRecord.of("t", "k", "old").partition(0).timestamp(1));
        producer.sendSync(ProducerRecord.of("t", "k", "future").partition(0).timestamp(Long.MAX_VALUE));
        producer.sendSync(ProducerRecord.of("t", "k", "delayed")
                .partition(0)
                .deliverAt(Instant.now().plusSeconds(3_600)));

        assertThat(deadLetters(3, OPTIONS))
                .allSatisfy(letter -> assertThat(letter.timestampMs()).isBetween(start, System.currentTimeMillis()));
    }

    @Test
    void shouldEndAndKeepTheRecordIfTheTopicTakesNoDeadLetterAtAll() {
        send(0, "x");
        cluster.maxMessageBytes = 128;

        Subscription subscription = failOnEveryRecord(OPTIONS);

        assertThatThrownBy(() -> subscription.ended().get(20, TimeUnit.SECONDS))
                .cause()
                .isInstanceOf(RecordTooLargeException.class)
                .hasMessageStartingWith(
                        "the record at t-0 offset 0 failed, and could not be written to the dead-letter")
                .satisfies(e -> assertThat(e.getSuppressed()).hasOnlyElementsOfType(NumberFormatException.class));
        assertThat(coordinator.committed("g", T0)).isLessThan(1);
    }
}
