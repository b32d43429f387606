// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.varve.client.ConsumerRecord;
import io.varve.client.ConsumerRecords;
import io.varve.client.Delivery;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.Tracing;
import io.varve.client.VarveClient;
import io.varve.client.VarveClientMetrics;
import io.varve.spring.JacksonSerde;
import io.varve.spring.VarveListener;
import io.varve.spring.VarveListeners;
import io.varve.spring.VarveQueueListener;
import io.varve.testkit.MockProducer;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.ResolvableType;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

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
                "varve.tls.ca=classpath:lost.crt | classpath:lost.crt is not a file",
                "varve.tls.bundle=lost | spring.ssl.bundle has no bundle 'lost'",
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

    @Test
    void shouldAddNoHeadersIfThePropagatorsAreNone() {
        Span request = Span.wrap(
                SpanContext.create("1".repeat(32), "2".repeat(16), TraceFlags.getSampled(), TraceState.getDefault()));
        application
                .withBean(OpenTelemetry.class, OpenTelemetry::noop)
                .withPropertyValues("otel.propagators=none")
                .run(context -> {
                    try (var scope = request.makeCurrent()) {
                        assertThat(context.getBean(Tracing.class)
                                        .startSend("shop", ProducerRecord.of("t", "a"))
                                        .headers())
                                .isEmpty();
                    }
                });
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

    @Test
    void shouldListItsProducersAmongTheBeansOfAType() {
        application.run(context ->
                assertThat(context.getBeansOfType(AutoCloseable.class)).doesNotContainKey("varveProducer"));
        application.withBean(Senders.class).run(context -> {
            Senders senders = context.getBean(Senders.class);
            assertThat(context.getBeansOfType(AutoCloseable.class).values())
                    .filteredOn(Producer.class::isInstance)
                    .containsExactlyInAnyOrder(senders.orders(), senders.texts());
        });
    }

    record NoBean(Producer<String, Long> numbers, Producer<String, Order> orders) {}

    @Test
    void shouldGiveAProducerToAnObjectThatIsNoBean() {
        application.withBean(Senders.class).run(context -> {
            NoBean test = context.getAutowireCapableBeanFactory().createBean(NoBean.class);
            Senders senders = context.getBean(Senders.class);
            assertThat(test.orders()).isSameAs(senders.orders());
            assertThat((Object) test.numbers()).isNotNull().isNotIn(senders.orders(), senders.texts());
        });
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes(@JsonSubTypes.Type(value = Paid.class, name = "paid"))
    interface Event {}

    record Paid(int cents) implements Event {}

    static class Envelope<T> {
        public @Nullable T payload;
    }

    static class SignedEnvelope<T> extends Envelope<T> {
        public String signer = "ann";
    }

    @Test
    void shouldWriteTheTypeIdOfATypeArgumentAndThePropertiesOfASubclass() {
        application.run(context -> {
            ResolvableType type = ResolvableType.forClassWithGenerics(Envelope.class, Event.class);
            Serde<Envelope<Event>> one = new Serdes(context).of(type);
            Serde<Envelope<?>[]> many = new Serdes(context).of(ResolvableType.forArrayComponent(type));
            Envelope<Event> envelope = new SignedEnvelope<>();
            envelope.payload = new Paid(7);

            byte[] json = one.serialize("t", envelope);

            assertThat(json).asString(UTF_8).contains("\"type\":\"paid\"", "\"signer\":\"ann\"");
            assertThat(one.deserialize("t", json).payload).isEqualTo(new Paid(7));
            byte[] array = ("[" + new String(json, UTF_8) + "]").getBytes(UTF_8);
            assertThat(many.deserialize("t", array)[0].payload).isEqualTo(new Paid(7));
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

    static class Detached {
        @Async
        @VarveListener(topics = "orders", group = "billing")
        void bill(Order order) {}
    }

    @Async
    static class DetachedWorker {
        @VarveQueueListener(topics = "orders", queue = "billing")
        void bill(Order order) {}
    }

    @Retention(RetentionPolicy.RUNTIME)
    @interface Later {}

    @EnableAsync(annotation = Later.class)
    static class DetachedByOwnAnnotation {
        @Later
        @VarveListener(topics = "orders", group = "billing")
        void bill(Order order) {}
    }

    @EnableAsync
    static class FinalBehindProxy {
        @Async
        void other() {}

        @VarveListener(topics = "orders", group = "billing")
        final void bill(Order order) {}
    }

    @Test
    void shouldRefuseAListenerThatAProxyWouldDetachOrMiss() {
        for (Class<?> type : List.of(Detached.class, DetachedWorker.class, DetachedByOwnAnnotation.class)) {
            assertRefused(application.withBean("shop", type), "shop.bill is invalid: with @Async");
        }
        assertRefused(application.withBean("shop", FinalBehindProxy.class), "must not be final");
    }

    abstract static class Member<T> {
        @VarveListener(topics = "orders", group = "billing")
        void bill(T value) {}
    }

    abstract static class Worker<T> {
        @VarveQueueListener(topics = "orders", queue = "billing")
        void bill(T value) {}
    }

    interface Message<T> {}

    static class WithoutCreator {
        WithoutCreator(int a, int b) {}

        WithoutCreator(String a, String b) {}
    }

    static Stream<Arguments> unusableParameters() {
        String batch = "ConsumerRecord<?, ";
        return Stream.of(
                arguments(new Member<List<Order>>() {}, batch + "java.util.List<"),
                arguments(new Worker<Set<String>>() {}, batch),
                arguments(new Member<Order[]>() {}, batch),
                arguments(new Member<Iterable<Order>>() {}, batch),
                arguments(new Member<List<ConsumerRecord<String, Order>>>() {}, batch),
                arguments(new Member<ConsumerRecords<String, Order>>() {}, "is not the type of a key or value"),
                arguments(new Member<CompletableFuture<Order>>() {}, "is not the type of a key or value"),
                arguments(new Member<ConsumerRecord<String, Optional<Order>>>() {}, "only as Optional<VALUE>"),
                arguments(new Member<OptionalInt>() {}, "only as Optional<VALUE>"),
                arguments(new Member<Flow.Publisher<Order>>() {}, "Jackson cannot create"),
                arguments(new Worker<Message<Order>>() {}, "Jackson cannot create"),
                arguments(new Worker<Delivery<String, WithoutCreator>>() {}, "Jackson cannot create"));
    }

    @ParameterizedTest
    @MethodSource("unusableParameters")
    void shouldRefuseAParameterThatWouldFailValidRecords(Object listener, String message) {
        assertRefused(application.withInitializer(add(listener)), message);
    }

    static class OwnListSerde {
        @Bean
        Serde<List<Long>> numbers() {
            JsonMapper mapper = JsonMapper.shared();
            return new JacksonSerde<>(mapper, mapper.getTypeFactory().constructCollectionType(List.class, Long.class));
        }
    }

    record Checked(String item) {
        Checked {
            throw new AssertionError("the check at start-up must not create " + item);
        }
    }

    @Test
    void shouldAcceptEveryParameterThatCanWork() {
        application
                .withUserConfiguration(OwnListSerde.class)
                .withInitializer(add(
                        new Member<ConsumerRecord<?, List<Order>>>() {},
                        new Worker<Delivery<UUID, Order[]>>() {},
                        new Member<List<Long>>() {},
                        new Member<byte[]>() {},
                        new Member<JsonNode>() {},
                        new Member<Map<String, Object>>() {},
                        new Member<Event>() {},
                        new Member<Envelope<Event>>() {},
                        new Member<Checked>() {},
                        new Member<Instant>() {},
                        new Member<TopicPartition>() {},
                        new Member<Optional<Order>>() {}))
                .run(context ->
                        assertThat(context.getBean(VarveListeners.class).ids()).hasSize(12));
    }

    private static ApplicationContextInitializer<ConfigurableApplicationContext> add(Object... beans) {
        return context -> Stream.of(beans)
                .forEach(bean -> context.getBeanFactory()
                        .registerSingleton(bean.getClass().getName(), bean));
    }

    private static void assertRefused(ApplicationContextRunner application, String message) {
        application.run(context -> assertThat(context).getFailure().hasMessageContaining(message));
    }
}
