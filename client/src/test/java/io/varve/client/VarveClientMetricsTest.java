// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class VarveClientMetricsTest extends GroupFixture {
    private final MeterRegistry registry = new SimpleMeterRegistry();

    VarveClientMetricsTest() {
        super(1);
    }

    @Test
    void shouldSumEarlierLaterAndClosedProducersWithoutMoreMeters() {
        send(0, "a");
        new VarveClientMetrics(client).bindTo(registry);
        int meters = registry.getMeters().size();
        System.gc(); // A registry refers weakly to what it measures.

        for (int i = 0; i < 3; i++) {
            try (Producer<byte[], byte[]> later = client.producer().build()) {
                later.sendSync(ProducerRecord.of("t", new byte[1]));
                assertThat(value("producer.open")).isEqualTo(2);
            }
        }

        assertThat(value("producer.records.sent", "client.id", "test")).isEqualTo(4);
        assertThat(value("producer.batches.sent")).isEqualTo(4);
        assertThat(value("producer.sent.bytes"))
                .isGreaterThan(producer.metrics().bytesSent());
        assertThat(value("producer.open")).isEqualTo(1);
        assertThat(registry.getMeters()).hasSize(meters);
    }

    @Test
    void shouldKeepTheMetersOfAGroupUntilItsLastConsumerIsClosed() {
        new VarveClientMetrics(client).bindTo(registry);
        int meters = registry.getMeters().size();
        send(0, "a", "b");

        try (Consumer<String, String> idle = consumer().build()) {
            try (Consumer<String, String> reader = consumer().build()) {
                reader.assign(List.of(T0));
                read(reader, 2);
            }
            assertThat(value("consumer.records.consumed", "group", "g")).isEqualTo(2);
            assertThat(value("consumer.open", "group", "g")).isEqualTo(1);
        }

        assertThat(registry.getMeters()).hasSize(meters);
    }

    @Test
    void shouldCountListenersWorkersAndTransformationsByGroupWithTheirOwnClients() {
        cluster.createTopic("out", 1);
        send(0, "a", "bad");
        Retry retry = Retry.exponential(2, Duration.ofMillis(1)).thenDeadLetter("out");
        consumer()
                .listen(
                        "t",
                        record -> assertThat(record.value()).isEqualTo("a"),
                        Listen.concurrency(1).onError(retry));
        client.queueConsumer().group("q").listen("t", delivery -> {});
        consumer()
                .group("x")
                .transform(
                        "t",
                        client.producer(Serde.string(), Serde.string()),
                        (in, out) -> out.send(ProducerRecord.of("out", in.value())));

        new VarveClientMetrics(client).bindTo(registry);

        await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
            assertThat(value("subscription.records.processed", "group", "g")).isEqualTo(1);
            assertThat(value("subscription.records.retried", "group", "g")).isEqualTo(2);
            assertThat(value("subscription.records.dead.lettered", "group", "g"))
                    .isEqualTo(1);
            assertThat(value("consumer.records.consumed", "group", "g")).isEqualTo(2);
            assertThat(value("subscription.records.processed", "group", "q")).isEqualTo(2);
            assertThat(value("subscription.records.processed", "group", "x")).isEqualTo(2);
            assertThat(value("producer.records.sent")).isEqualTo(2 + 1 + 2);
        });
        client.close();
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void shouldTellTwoClientsWithOneIdApartAndRemoveOnlyTheClosedBindersMeters() {
        try (VarveClient twin = VarveClient.builder()
                .bootstrap(cluster.addresses())
                .clientId("test")
                .build()) {
            VarveClientMetrics first = new VarveClientMetrics(client, Tags.of("site", "north"));
            first.bindTo(registry);
            first.bindTo(registry);
            new VarveClientMetrics(twin, Tags.of("site", "north")).bindTo(registry);
            assertThat(value("producer.open", "client.id", "test", "site", "north"))
                    .isEqualTo(1);
            assertThat(value("producer.open", "client.id", "test-2")).isZero();

            first.close();
            consumer().build();

            assertThat(registry.getMeters())
                    .isNotEmpty()
                    .allMatch(meter -> "test-2".equals(meter.getId().getTag("client.id")));
        }
    }

    @Test
    void shouldLeaveNoMetersForAClosedClient() {
        client.close();

        new VarveClientMetrics(client).bindTo(registry);

        assertThat(registry.getMeters()).isEmpty();
    }

    private double value(String name, String... tags) {
        return registry.get("varve.client." + name)
                .tags(tags)
                .meter()
                .measure()
                .iterator()
                .next()
                .getValue();
    }
}
