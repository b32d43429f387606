// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.varve.client.Delivery;
import io.varve.client.Producer;
import io.varve.client.Serde;
import io.varve.client.Tracing;
import io.varve.client.VarveClient;
import io.varve.client.VarveClientMetrics;
import io.varve.spring.VarveListener;
import io.varve.spring.VarveListeners;
import io.varve.spring.VarveQueueListener;
import io.varve.testkit.MockProducer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.ResolvableType;

/** The beans and the mistakes that need no node. The client's address accepts connections, and never answers. */
@Tag("slow")
class AutoConfigurationTest {
    private final ServerSocket silent = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(VarveAutoConfiguration.class))
            .withPropertyValues(
                    "varve.bootstrap=127.0.0.1:" + silent.getLocalPort(),
                    "varve.request-timeout=100ms",
                    "varve.fail-fast=false",
                    "varve.listener.auto-startup=false");

    record Order(String item) {}

    AutoConfigurationTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        silent.close();
    }

    @Test
    void shouldBeDownWhileTheClusterDoesNotAnswer() {
        application.run(context -> assertThat(context.getBean("varveHealthIndicator", HealthIndicator.class)
                        .health()
                        .getStatus())
                .isEqualTo(Status.DOWN));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "varve.fail-fast=true | cannot connect to Varve",
                "varve.boostrap=localhost:1 | varve.boostrap",
                "varve.login.user=ann | either varve.login.password or varve.login.password-file",
                "varve.tls.key=client.key | mTLS needs all of",
            })
    void shouldNameTheCauseOfAFailedStart(String property, String cause) {
        application
                .withPropertyValues(property)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(cause));
    }

    @Test
    void shouldStartWithoutTheOptionalLibraries() {
        application
                .withClassLoader(new FilteredClassLoader(
                        "io.opentelemetry", "io.micrometer.core", HealthIndicator.class.getName()))
                .run(context -> assertThat(context)
                        .hasSingleBean(VarveClient.class)
                        .doesNotHaveBean(Tracing.class)
                        .doesNotHaveBean(VarveClientMetrics.class)
                        .doesNotHaveBean(HealthIndicator.class));
    }

    @Test
    void shouldTraceWithTheApplicationsOpenTelemetryUnlessDisabled() {
        var traced = application.withBean(OpenTelemetry.class, OpenTelemetry::noop);

        traced.run(context -> assertThat(context).hasSingleBean(Tracing.class).hasSingleBean(VarveClientMetrics.class));
        traced.withPropertyValues("varve.tracing=false")
                .run(context -> assertThat(context).doesNotHaveBean(Tracing.class));
    }

    record Senders(Producer<String, Order> orders, Producer<String, Order> again, Producer<String, String> texts) {}

    static class MockedTexts {
        @Bean
        Producer<String, String> mock() {
            return new MockProducer<>(Serde.string(), Serde.string());
        }
    }

    @Test
    void shouldShareAProducerForEachTypeUnlessTheApplicationDeclaresOne() {
        application
                .withUserConfiguration(MockedTexts.class)
                .withBean(Senders.class)
                .run(context -> {
                    Senders senders = context.getBean(Senders.class);
                    assertThat(senders.orders()).isSameAs(senders.again()).isNotInstanceOf(MockProducer.class);
                    assertThat(senders.texts()).isInstanceOf(MockProducer.class);
                });
    }

    static class OwnSerde {
        @Bean
        Serde<Long> numbers() {
            return new Serde<>() {
                @Override
                public byte[] serialize(String topic, Long value) {
                    return new byte[] {value.byteValue()};
                }

                @Override
                public Long deserialize(String topic, byte[] bytes) {
                    return (long) bytes[0];
                }
            };
        }
    }

    @Test
    void shouldChooseTheSerdeByTheDeclaredType() {
        application.withUserConfiguration(OwnSerde.class).run(context -> {
            Serdes serdes = new Serdes(context);
            Serde<List<Order>> orders = serdes.of(ResolvableType.forClassWithGenerics(List.class, Order.class));
            byte[] json = "[{\"item\":\"té\"}]".getBytes(UTF_8);

            assertThat(orders.serialize("t", List.of(new Order("té")))).isEqualTo(json);
            assertThat(orders.deserialize("t", json)).containsExactly(new Order("té"));
            assertThat(serdes.of(ResolvableType.forClass(String.class)).serialize("t", "a"))
                    .containsExactly('a');
            assertThat(serdes.of(ResolvableType.forClass(Long.class)).serialize("t", 7L))
                    .containsExactly(7);
        });
    }

    static class Shop {
        @VarveListener(topics = "${shop.topics}", group = "billing")
        void bill(Order order) {}

        @VarveQueueListener(topics = "orders", queue = "shippers", id = "shipping", concurrency = "${shop.threads:2}")
        void ship(Delivery<String, Order> delivery) {}
    }

    @Test
    void shouldRegisterListenersWithTheirPlaceholdersResolved() {
        application
                .withBean("shop", Shop.class)
                .withPropertyValues("shop.topics=a, b")
                .run(context -> {
                    assertThat(context.getBean(VarveListeners.class).ids()).containsExactly("shipping", "shop.bill");
                    assertThat(context.getBean(VarveListeners.class).isRunning())
                            .isFalse();
                    assertThat(context.getBean(ListenerMethods.class).usedTopics())
                            .containsExactly("a", "b", "orders");
                });
    }

    static class Asynchronous {
        @VarveListener(topics = "orders", group = "billing")
        CompletableFuture<Void> bill(Order order) {
            return new CompletableFuture<>();
        }
    }

    @Test
    void shouldNameAnInvalidListenerAndItsMistake() {
        assertRefused(
                application.withBean("shop", Asynchronous.class), "shop.bill is invalid: the method must return void");
        var shop = application.withBean("shop", Shop.class);
        assertRefused(shop, "shop.bill is invalid: '${shop.topics}' names no property that is set");
        assertRefused(shop.withPropertyValues("shop.topics=a,"), "shop.bill is invalid: the name of a topic is empty");
        assertRefused(
                shop.withPropertyValues("shop.topics=a", "shop.threads=1-4"),
                "shop.ship is invalid: concurrency is '1-4'");
    }

    private static void assertRefused(ApplicationContextRunner application, String message) {
        application.run(context -> assertThat(context).getFailure().hasMessageContaining(message));
    }
}
