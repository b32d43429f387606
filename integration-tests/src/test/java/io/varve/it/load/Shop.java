// SPDX-License-Identifier: Apache-2.0
package io.varve.it.load;

import static org.awaitility.Awaitility.await;

import io.varve.client.NewTopic;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Something to look at: three topics, orders that keep coming, a group that keeps up, one that has stopped, and a queue. */
public final class Shop implements AutoCloseable {
    private final ScheduledExecutorService customers = Executors.newSingleThreadScheduledExecutor();
    private final Random random = new Random(7);

    /** Its producer and its readers end with the client. */
    public Shop(VarveClient client) {
        client.admin()
                .createTopics(List.of(
                        NewTopic.of("orders", 6).config("retention.ms", 86_400_000),
                        NewTopic.of("payments", 3),
                        NewTopic.of("returns", 1)))
                .join();
        var producer = client.producer(Serde.string(), Serde.string()).build();
        var unused = customers.scheduleWithFixedDelay(() -> order(producer), 0, 250, TimeUnit.MILLISECONDS);
        var billing =
                client.consumer().group("billing").startFrom(Start.EARLIEST).listen("orders", record -> {});
        var packers = client.queueConsumer().group("packers").listen("orders", delivery -> {});
        await().atMost(Duration.ofSeconds(90))
                .until(() -> billing.stats().done() > 0 && packers.stats().done() > 0);
        client.admin()
                .groups()
                .alterOffsets("audit", Map.of(TopicPartition.of("orders", 0), OffsetAndMetadata.of(0)))
                .join();
    }

    private void order(Producer<String, String> producer) {
        for (int i = random.nextInt(200); i >= 0; i--) {
            producer.send(
                    ProducerRecord.of(
                                    "orders",
                                    "customer-" + random.nextInt(500),
                                    "{\"item\":\"honey\",\"jars\":" + (1 + random.nextInt(9)) + "}")
                            .header("source", "web"),
                    (stored, error) -> {});
        }
    }

    @Override
    public void close() {
        customers.shutdownNow();
    }
}
