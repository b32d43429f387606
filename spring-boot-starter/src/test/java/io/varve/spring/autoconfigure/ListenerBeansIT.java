// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.ConsumerRecord;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.spring.VarveConnectionDetails;
import io.varve.spring.VarveListener;
import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Timeout(300)
@VarveCluster
class ListenerBeansIT {
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    record Order(String item) {}

    static class Shop {
        final Producer<String, Order> producer;
        final List<String> seen = new CopyOnWriteArrayList<>();

        Shop(Producer<String, Order> producer) {
            this.producer = producer;
        }

        void order(String item) {
            producer.sendSync(ProducerRecord.of("orders", "ann", new Order(item)));
        }

        @VarveListener(topics = "orders", group = "billing", deadLetterTopic = "${shop.failed:}")
        void bill(ConsumerRecord<String, Order> record) {
            if (record.value().item().isEmpty()) {
                throw new IllegalStateException("no item");
            }
            seen.add(record.key() + ": " + record.value().item());
        }

        @VarveListener(topics = "failed", group = "support")
        void review(String json) {
            seen.add(json);
        }
    }

    private static ApplicationContextRunner application(VarveServer server) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(VarveAutoConfiguration.class))
                .withPropertyValues("varve.listener.retries=0", "varve.request-timeout=60s")
                .withBean(VarveConnectionDetails.class, () -> server::bootstrap)
                .withBean("orders", NewTopic.class, () -> NewTopic.of("orders", 1))
                .withBean("failed", NewTopic.class, () -> NewTopic.of("failed", 1))
                .withBean("shop", Shop.class);
    }

    @Test
    void shouldKeepReceivingAfterTheServerIsEmptiedAndAfterTheContextIsRestarted(VarveServer server) {
        application(server).run(context -> {
            Shop shop = context.getBean(Shop.class);
            shop.order("honey");
            await().atMost(DEADLINE).until(() -> shop.seen.contains("ann: honey"));

            server.empty();
            shop.order("tea");
            await().atMost(DEADLINE).until(() -> shop.seen.contains("ann: tea"));

            context.stop();
            shop.order("deleted");
            server.deleteRecords();
            shop.order("jam");
            context.start();
            await().atMost(DEADLINE).until(() -> shop.seen.contains("ann: jam"));
            assertThat(shop.seen).doesNotHaveDuplicates();
        });
    }

    @Test
    void shouldLeaveOutAbortedRecordsAndStopAtDeletedOnesUnlessItMaySkipThem(VarveServer server) {
        application(server).run(context -> {
            try (var aborting = server.client()
                            .producer(Serde.string(), Serde.string())
                            .transactionalId("shop")
                            .build();
                    var transaction = aborting.begin()) {
                transaction
                        .send(ProducerRecord.of("orders", "ann", "{\"item\":\"aborted\"}"))
                        .join();
            }
            Shop shop = context.getBean(Shop.class);
            shop.order("honey");
            await().atMost(DEADLINE).until(() -> shop.seen.contains("ann: honey"));
            assertThat(shop.seen).hasSize(1);

            context.stop();
            shop.order("tea");
            shop.order("jam");
            server.client()
                    .admin()
                    .deleteRecords(Map.of(TopicPartition.of("orders", 0), 4L))
                    .join();
            context.start();

            HealthIndicator listeners = context.getBean("varveListenersHealthIndicator", HealthIndicator.class);
            await().atMost(DEADLINE).until(() -> listeners.health().getStatus().equals(Status.DOWN));
            assertThat(listeners.health().getDetails().get("shop.bill"))
                    .asString()
                    .contains("1 record of orders:0 was deleted", "reset-offsets billing");
        });
        application(server)
                .withPropertyValues("varve.listener.skip-deleted=true")
                .run(context -> await().atMost(DEADLINE)
                        .until(() -> context.getBean(Shop.class).seen.contains("ann: jam")));
    }

    @Test
    void shouldStopAtAFailedRecordUntilThereIsADeadLetterTopic(VarveServer server) {
        application(server).run(context -> {
            HealthIndicator listeners = context.getBean("varveListenersHealthIndicator", HealthIndicator.class);
            assertThat(listeners.health().getStatus()).isEqualTo(Status.UP);

            context.getBean(Shop.class).order("");
            context.getBean(Shop.class).order("tea");

            await().atMost(DEADLINE).until(() -> listeners.health().getStatus().equals(Status.DOWN));
            assertThat(listeners.health().getDetails().get("shop.bill"))
                    .asString()
                    .contains("no item");
            assertThat(context.getBean("varveHealthIndicator", HealthIndicator.class)
                            .health()
                            .getStatus())
                    .isEqualTo(Status.UP);
        });
        application(server)
                .withPropertyValues("shop.failed=failed")
                .run(context -> await().atMost(DEADLINE)
                        .untilAsserted(() -> assertThat(context.getBean(Shop.class).seen)
                                .containsExactlyInAnyOrder("{\"item\":\"\"}", "ann: tea")));
    }
}
