// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.varve.client.ConsumerRecord;
import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordFailure;
import io.varve.client.Serde;
import io.varve.client.Table;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.spring.VarveConnectionDetails;
import io.varve.spring.VarveListener;
import io.varve.spring.VarveListeners;
import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;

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

    static class Archive {
        final List<Object> seen = new CopyOnWriteArrayList<>();

        @VarveListener(topics = "orders", group = "archive")
        void store(Optional<Order> order) {
            seen.add(String.valueOf(order));
        }

        @VarveListener(topics = "failed", group = "baskets")
        void storeAll(ConsumerRecord<?, List<Order>> basket) {
            seen.add(basket.value());
        }
    }

    @Test
    void shouldPassATombstoneAsAnEmptyOptionalAndAJsonArrayAsAList(VarveServer server) {
        application(server).withBean(Archive.class).run(context -> {
            try (var texts =
                    server.client().producer(Serde.string(), Serde.string()).build()) {
                texts.sendSync(ProducerRecord.of("orders", "ann", "{\"item\":\"tea\"}"));
                texts.sendSync(ProducerRecord.of("orders", "ann", null));
                texts.sendSync(ProducerRecord.of("failed", "ann", "[{\"item\":\"jam\"}]"));
            }
            List<Object> seen = context.getBean(Archive.class).seen;

            await().atMost(DEADLINE).until(() -> seen.size() == 3);
            assertThat(seen).contains("Optional[Order[item=tea]]", "Optional.empty", List.of(new Order("jam")));
        });
    }

    @Test
    void shouldReportHowATopicOrAQueueDiffersFromItsBean(VarveServer server) {
        ListAppender<ILoggingEvent> output = new ListAppender<>();
        output.start();
        ((Logger) LoggerFactory.getLogger(ClusterSetup.class)).addAppender(output);
        NewTopic prices = NewTopic.of("prices", 2)
                .config("retention.ms", "1d")
                .config("segment.bytes", "64MiB")
                .config("cleanup.policy", "delete, compact");
        NewQueue audit = NewQueue.of("audit", "prices").config("share.record.lock.duration.ms", "20s");
        ApplicationContextRunner listenerless =
                application(server).withPropertyValues("varve.listener.auto-startup=false");
        for (int start = 0; start < 2; start++) {
            listenerless
                    .withBean(NewTopic.class, () -> prices)
                    .withBean(NewQueue.class, () -> audit)
                    .run(context -> assertThat(context).hasNotFailed());
        }
        assertThat(output.list).asString().doesNotContain("differs");

        listenerless
                .withBean(NewTopic.class, () -> NewTopic.of("prices", 6, 3).config("retention.ms", "7d"))
                .withBean(
                        NewQueue.class,
                        () -> audit.config("share.delivery.count.limit", "2").withoutDeadLetterTopic())
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(output.list)
                .asString()
                .contains("the topic prices differs", "partitions is 2 instead of 6", "factor is 1 instead of 3")
                .contains("retention.ms is 86400000 instead of 7d")
                .contains("the queue audit differs", "share.delivery.count.limit is", "dead-letter topic is true");

        listenerless
                .withBean(NewTopic.class, () -> prices.config("cleanup.policy", "compact"))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("cleanup.policy is ")
                        .hasStackTraceContaining("instead of compact"));
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(VarveAutoConfiguration.class)
    @Import(Shop.class)
    static class SpiedApplication {
        @Bean
        NewTopic orders() {
            return NewTopic.of("orders", 1);
        }
    }

    @ContextConfiguration(classes = SpiedApplication.class)
    @TestPropertySource(properties = "varve.request-timeout=60s")
    @DirtiesContext
    static class Spying {
        static String bootstrap = "";

        @MockitoSpyBean
        @Nullable
        Producer<String, Order> spy;

        @DynamicPropertySource
        static void connect(DynamicPropertyRegistry properties) {
            properties.add("varve.bootstrap", () -> bootstrap);
        }
    }

    @Test
    void shouldSendThroughASpyOfTheProducer(VarveServer server) throws Exception {
        Spying.bootstrap = server.bootstrap();
        Spying test = new Spying();
        TestContextManager tests = new TestContextManager(Spying.class);
        try {
            tests.prepareTestInstance(test);
            Shop shop = tests.getTestContext().getApplicationContext().getBean(Shop.class);

            shop.order("honey");

            assertThat(shop.producer).isSameAs(test.spy);
            await().atMost(DEADLINE).until(() -> shop.seen.contains("ann: honey"));
        } finally {
            tests.afterTestClass();
        }
    }

    static class Warehouse {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @Bean
        Table<String, String> stock(VarveClient client) {
            return client.table("stock", Serde.string(), Serde.string());
        }

        @VarveListener(
                topics = "orders",
                group = "packing",
                batchSize = "3",
                batchWait = "1m",
                retries = "99",
                backoff = "1m",
                notRetried = IllegalArgumentException.class,
                deadLetterTopic = "unpacked")
        void pack(List<Order> orders) {
            if (orders.contains(new Order("?"))) {
                throw new RecordFailure(orders.indexOf(new Order("?")), new IllegalArgumentException("no such item"));
            }
            seen.add(orders.toString());
        }
    }

    @Test
    void shouldStartWithLoadedTablesAndPassBatchesWithTheListenersOwnRetries(VarveServer server) {
        application(server)
                .withBean(
                        "stockTopic",
                        NewTopic.class,
                        () -> NewTopic.of("stock", 1).config("key.conditions", true))
                .withBean("warehouse", Warehouse.class)
                .run(context -> {
                    assertThat(context.getBean(Table.class).isReady()).isTrue();
                    List.of("?", "tea", "jam").forEach(context.getBean(Shop.class)::order);

                    List<String> seen = context.getBean(Warehouse.class).seen;
                    await().atMost(DEADLINE).until(() -> !seen.isEmpty());
                    assertThat(seen).containsExactly("[Order[item=tea], Order[item=jam]]");

                    VarveListeners listeners = context.getBean(VarveListeners.class);
                    listeners.subscription("warehouse.pack").orElseThrow().pause();
                    assertThat(HealthReport.ofListeners(listeners).details()).containsEntry("warehouse.pack", "paused");
                });
    }
}
