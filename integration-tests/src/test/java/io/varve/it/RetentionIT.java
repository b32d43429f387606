// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.TopicPartition;
import io.varve.it.process.RunningNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class RetentionIT {
    private static final Duration DEADLINE = Duration.ofSeconds(20);
    private static final int VALUE_BYTES = 1000;
    private static final int BATCH_BYTES = 4096;
    private static final int SEGMENT_BYTES = 32 * 1024;

    @RegisterExtension
    static final RunningNode NODE = new RunningNode(Map.of("retention.check.interval.ms", 100));

    @Test
    void shouldRemoveWholeOldSegmentsBeyondTheSize() throws IOException {
        int retentionBytes = 4 * SEGMENT_BYTES;
        TopicPartition partition = NODE.create(NewTopic.of("by-size", 1)
                .config("segment.bytes", SEGMENT_BYTES)
                .config("retention.bytes", retentionBytes));

        produce(partition, 500, System.currentTimeMillis());

        await().atMost(DEADLINE).until(() -> sizeBytes(partition) < retentionBytes + SEGMENT_BYTES);
        assertThat(sizeBytes(partition)).as("no more than needed is removed").isGreaterThanOrEqualTo(retentionBytes);
        assertReadable(partition, 500);
    }

    @Test
    void shouldCountTheAgeOfOldTimestampsFromTheirArrival() { // K11
        long old = System.currentTimeMillis() - Duration.ofDays(30).toMillis();
        TopicPartition imported = NODE.create(NewTopic.of("imported", 1));
        TopicPartition seconds = NODE.create(NewTopic.of("seconds", 1));
        TopicPartition brief = NODE.create(NewTopic.of("brief", 1).config("retention.ms", 1000));

        produce(imported, 200, old);
        produce(seconds, 200, System.currentTimeMillis() / 1000);
        produce(brief, 200, old);

        await().atMost(DEADLINE).until(() -> beginning(brief) == 200);
        assertThat(beginning(imported)).isZero();
        assertThat(beginning(seconds)).isZero();
    }

    @Test
    void shouldKeepWhatIsNeitherOldNorTooMuch() {
        TopicPartition partition = NODE.create(NewTopic.of("kept", 1).config("segment.bytes", SEGMENT_BYTES));

        produce(partition, 200, System.currentTimeMillis());

        await().during(Duration.ofMillis(500)).atMost(DEADLINE).until(() -> beginning(partition) == 0);
    }

    private static void produce(TopicPartition partition, int records, long timeMs) {
        try (Producer<byte[], byte[]> producer =
                NODE.client().producer().batchSize(BATCH_BYTES).build()) {
            List<CompletableFuture<?>> sent = new ArrayList<>();
            for (int i = 0; i < records; i++) {
                sent.add(producer.send(ProducerRecord.<byte[], byte[]>of(partition.topic(), new byte[VALUE_BYTES])
                        .partition(0)
                        .timestamp(timeMs)));
            }
            sent.forEach(CompletableFuture::join);
        }
    }

    private static long beginning(TopicPartition partition) {
        try (Consumer<byte[], byte[]> consumer = NODE.client().consumer().build()) {
            return consumer.beginningOffsets(List.of(partition)).getOrDefault(partition, -1L);
        }
    }

    /** Everything from the beginning that is left to the end, without a hole. */
    private static void assertReadable(TopicPartition partition, long end) {
        try (Consumer<byte[], byte[]> consumer = NODE.client().consumer().build()) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            long next = consumer.position(partition);
            assertThat(next).isPositive();
            while (next < end) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(DEADLINE)) {
                    assertThat(record.offset()).isEqualTo(next++);
                }
            }
        }
    }

    private static long sizeBytes(TopicPartition partition) throws IOException {
        long total = 0;
        for (Path segment : NODE.segments(partition).toList()) {
            // the directory was listed before: a segment may be gone by now
            total += Files.exists(segment) ? Files.size(segment) : 0;
        }
        return total;
    }
}
