// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static io.opentelemetry.api.common.AttributeKey.longKey;
import static io.opentelemetry.api.common.AttributeKey.stringKey;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.opentelemetry.api.baggage.Baggage;
import io.opentelemetry.api.baggage.propagation.W3CBaggagePropagator;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import io.opentelemetry.context.propagation.TextMapSetter;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.LinkData;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.varve.client.errors.SerializationException;
import io.varve.client.fake.FakeCluster;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows traces through a fake node with OpenTelemetry's SDK, which has no propagators unless a test adds them. */
@Timeout(60)
class TracingTest {
    private static final String OTHER_TRACE = "0af7651916cd43dd8448eb211c80319c";
    private static final String OTHER_PARENT = "00-" + OTHER_TRACE + "-b7ad6b7169203331-01";

    private final InMemorySpanExporter exporter = InMemorySpanExporter.create();
    private final SdkTracerProvider tracers = SdkTracerProvider.builder()
            .addSpanProcessor(SimpleSpanProcessor.create(exporter))
            .build();
    private final Span request = tracers.get("test").spanBuilder("request").startSpan();
    private final FakeCluster cluster = FakeCluster.start(1);
    private final List<VarveClient> clients = new ArrayList<>();
    private final VarveClient client = client(TextMapPropagator.noop());
    private final Producer<String, String> producer = producer(client).build();

    @BeforeEach
    void createTopics() {
        cluster.createTopic("t", 1);
        cluster.createTopic("out", 1);
    }

    @AfterEach
    void stop() {
        clients.forEach(VarveClient::close);
        cluster.close();
    }

    @Test
    void shouldDescribeASendInsideASpanAndPutItIntoTheRecord() {
        inRequest(() -> producer.sendSync(ProducerRecord.of("t", "a")));

        SpanData send = span("send t");
        assertThat(send.getKind()).isEqualTo(SpanKind.PRODUCER);
        assertThat(send.getParentSpanContext()).isEqualTo(request.getSpanContext());
        assertThat(send.getAttributes().asMap()).isEqualTo(attributes("send").asMap());
        assertThat(read("t", 1).get(0).headers()).containsExactly(traceparent(send));
    }

    @Test
    void shouldReplaceAStaleContextAndKeepOtherHeaders() {
        inRequest(() -> producer.sendSync(ProducerRecord.of("t", "k", "a")
                .header("traceparent", OTHER_PARENT)
                .header("TraceParent", OTHER_PARENT)
                .header("tracestate", "old=1")
                .header("tenant", "7")));

        assertThat(span("send t").getParentSpanContext()).isEqualTo(request.getSpanContext());
        assertThat(read("t", 1).get(0).headers())
                .containsExactly(Header.of("tenant", "7"), traceparent(span("send t")));
    }

    @Test
    void shouldKeepAnOwnHeaderThatAPropagatorAlsoWrites() {
        Producer<String, String> sender = producer(client(TextMapPropagator.composite(
                        W3CTraceContextPropagator.getInstance(), new RemoteField("tenant-id"))))
                .build();
        ProducerRecord<String, String> plain = ProducerRecord.of("t", "k", "a");
        ProducerRecord<String, String> own = plain.header("tenant-id", "own");

        sender.sendSync(own);
        try (Scope scope = Baggage.builder().put("tenant-id", "ambient").build().makeCurrent()) {
            inRequest(() -> sender.sendSync(own.header("traceparent", OTHER_PARENT)));
            inRequest(() -> sender.sendSync(plain));
        }

        List<SpanData> sends = spans("send t", 3);
        assertThat(read("t", 3))
                .extracting(ConsumerRecord::headers)
                .containsExactly(
                        List.of(Header.of("tenant-id", "own"), traceparent(sends.get(0))),
                        List.of(Header.of("tenant-id", "own"), traceparent(sends.get(1))),
                        List.of(traceparent(sends.get(2)), Header.of("tenant-id", "ambient")));
    }

    /** Writes one entry of the baggage as a header of its own, as Spring Boot does for its remote fields. */
    private record RemoteField(String name) implements TextMapPropagator {
        @Override
        public List<String> fields() {
            return List.of(name);
        }

        @Override
        public <C> void inject(Context context, @Nullable C carrier, TextMapSetter<C> setter) {
            String value = Baggage.fromContext(context).getEntryValue(name);
            if (value != null) {
                setter.set(carrier, name, value);
            }
        }

        @Override
        public <C> Context extract(Context context, @Nullable C carrier, TextMapGetter<C> getter) {
            return context;
        }
    }

    @Test
    void shouldAddTheCurrentBaggageToThatOfAForwardedRecord() {
        VarveClient both = client(TextMapPropagator.composite(
                W3CTraceContextPropagator.getInstance(), W3CBaggagePropagator.getInstance()));
        try (Scope scope = Baggage.builder().put("step", "2").build().makeCurrent()) {
            inRequest(() -> producer(both)
                    .build()
                    .sendSync(ProducerRecord.of("t", "k", "a").header("baggage", "step=1,tenant=7")));
        }

        assertThat(read("t", 1).get(0).headers())
                .containsExactly(traceparent(span("send t")), Header.of("baggage", "step=2,tenant=7"));
    }

    @Test
    void shouldLeaveTheHeadersAloneIfThePropagatorsAreNone() {
        VarveClient silent;
        System.setProperty("otel.propagators", "none");
        try {
            silent = client(TextMapPropagator.noop());
        } finally {
            System.clearProperty("otel.propagators");
        }

        inRequest(() -> producer(silent)
                .build()
                .sendSync(ProducerRecord.of("t", "k", "a").header("traceparent", OTHER_PARENT)));

        assertThat(span("send t").getParentSpanContext()).isEqualTo(request.getSpanContext());
        assertThat(read("t", 1).get(0).headers()).containsExactly(Header.of("traceparent", OTHER_PARENT));
    }

    @Test
    void shouldContinueTheTraceOfARecordThatIsForwardedOutsideASpan() {
        producer.sendSync(ProducerRecord.of("t", "k", "a").header("traceparent", OTHER_PARENT));

        assertThat(span("send t").getTraceId()).isEqualTo(OTHER_TRACE);
        assertThat(read("t", 1).get(0).headers()).containsExactly(traceparent(span("send t")));
    }

    @Test
    void shouldRunACallbackInTheTraceOfItsSend() {
        CompletableFuture<SpanContext> seen = new CompletableFuture<>();
        try (Scope scope = request.makeCurrent()) {
            producer.send(
                    ProducerRecord.of("t", "a"),
                    (metadata, error) -> seen.complete(Span.current().getSpanContext()));
        }

        assertThat(seen.join()).isEqualTo(request.getSpanContext());
    }

    @Test
    void shouldEndTheSpanOfAFailedSendWithItsReason() {
        Producer<String, String> unserializable =
                client.producer(Serde.string(), failingSerde()).build();

        assertThatThrownBy(() -> unserializable.sendSync(ProducerRecord.of("out", "a")))
                .isInstanceOf(SerializationException.class);
        VarveException refusal =
                (VarveException) producer.send(ProducerRecord.of("t", "k", "a").partition(7))
                        .handle((metadata, error) -> error)
                        .join();

        assertThat(errorOf(span("send out"))).isEqualTo("SERIALIZATION");
        assertThat(errorOf(span("send t"))).isEqualTo(refusal.reason());
    }

    @Test
    void shouldTraceEachRecordOfAConditionalAppend() {
        ProducerRecord<String, String> record = ProducerRecord.of("t", "k", "a");
        inRequest(() -> producer.sendIfSync(record.expectOffset(0).and(record)));

        List<SpanData> sends = spans("send t", 2);
        assertThat(sends).allMatch(send -> send.getParentSpanContext().equals(request.getSpanContext()));
        assertThat(sends.stream().map(send -> send.getAttributes().get(longKey("messaging.varve.offset"))))
                .containsExactly(0L, 1L);
        assertThat(read("t", 2).stream().flatMap(r -> r.headers().stream()))
                .containsExactly(traceparent(sends.get(0)), traceparent(sends.get(1)));

        assertThatThrownBy(() -> producer.sendIfSync(record.partition(7).expectOffset(0)))
                .isInstanceOfSatisfying(
                        VarveException.class,
                        refusal ->
                                assertThat(errorOf(spans("send t", 3).get(2))).isEqualTo(refusal.reason()));
    }

    @Test
    void shouldContinueTheTraceInAListenerWithItsBaggage() {
        VarveClient both = client(TextMapPropagator.composite(
                W3CTraceContextPropagator.getInstance(), W3CBaggagePropagator.getInstance()));
        try (Scope scope = Baggage.builder().put("tenant", "7").build().makeCurrent()) {
            inRequest(() -> producer(both).build().sendSync(ProducerRecord.of("t", "a")));
        }
        CompletableFuture<Context> seen = new CompletableFuture<>();

        consumer(both).listen("t", record -> seen.complete(Context.current()));

        SpanData process = span("process t");
        assertThat(process.getKind()).isEqualTo(SpanKind.CONSUMER);
        assertThat(process.getAttributes().asMap())
                .isEqualTo(attributes("process").toBuilder()
                        .put("messaging.consumer.group.name", "g")
                        .build()
                        .asMap());
        assertChild(process, span("send t"));
        assertThat(links(process)).containsExactly(span("send t").getSpanId());
        assertThat(Span.fromContext(seen.join()).getSpanContext()).isEqualTo(process.getSpanContext());
        assertThat(Baggage.fromContext(seen.join()).getEntryValue("tenant")).isEqualTo("7");
    }

    @Test
    void shouldKeepRetriesAndTheDeadLetterInTheTrace() {
        inRequest(() -> producer.sendSync(ProducerRecord.of("t", "a")));
        Retry retry = Retry.exponential(1, Duration.ofMillis(1)).thenDeadLetter("out");

        consumer(client)
                .listen(
                        "t",
                        record -> {
                            throw new IOException("the disk is full");
                        },
                        Listen.concurrency(1).onError(retry));

        List<SpanData> attempts = spans("process t", 2);
        for (SpanData attempt : attempts) {
            assertChild(attempt, span("send t"));
            assertThat(errorOf(attempt)).isEqualTo("java.io.IOException");
        }
        assertChild(span("send out"), attempts.get(1));
        assertThat(read("out", 1).get(0).headers())
                .filteredOn(header -> header.key().equals("traceparent"))
                .containsExactly(traceparent(span("send out")));
    }

    @Test
    void shouldShowARecordThatCannotBeDeserializedAsAFailedAttempt() {
        producer.sendSync(ProducerRecord.of("t", "a"));

        client.consumer(Serde.string(), failingSerde())
                .group("g")
                .startFrom(Start.EARLIEST)
                .listen("t", record -> {});

        assertThat(errorOf(span("process t"))).isEqualTo("SERIALIZATION");
    }

    @Test
    void shouldStartANewTraceForEachRecordWithoutAValidContext() {
        Producer<String, String> untraced =
                producer(open(VarveClient.builder())).build();
        ProducerRecord<String, String> plain = ProducerRecord.of("t", "k", "a");
        untraced.send(plain.header("traceparent", OTHER_PARENT));
        untraced.send(plain);
        untraced.send(plain.header("traceparent", "00-no-trace"));
        untraced.send(plain.header(new Header("traceparent", null)));

        consumer(client).listen("t", record -> {});

        List<SpanData> spans = spans("process t", 4);
        assertThat(spans.get(0).getTraceId()).isEqualTo(OTHER_TRACE);
        assertThat(spans.subList(1, 4))
                .noneMatch(span -> span.getParentSpanContext().isValid());
    }

    @Test
    void shouldTraceEachDeliveryOfAQueue() {
        inRequest(() -> producer.sendSync(ProducerRecord.of("t", "a")));

        client.queueConsumer().group("q").listen("t", delivery -> {
            if (delivery.deliveryCount() == 1) {
                delivery.retryAfter(Duration.ZERO);
                throw new IllegalStateException("busy");
            }
        });

        List<SpanData> deliveries = spans("process t", 2);
        deliveries.forEach(delivery -> assertChild(delivery, span("send t")));
        assertThat(errorOf(deliveries.get(0))).isEqualTo("java.lang.IllegalStateException");
        assertThat(deliveries.get(1).getStatus().getStatusCode()).isEqualTo(StatusCode.UNSET);
        assertThat(deliveries.get(1).getAttributes().get(stringKey("messaging.consumer.group.name")))
                .isEqualTo("q");
    }

    @Test
    void shouldCarryTheTraceThroughATransformation() {
        inRequest(() -> producer.sendSync(ProducerRecord.of("t", "a")));

        consumer(client)
                .transform(
                        "t",
                        producer(client),
                        (in, out) -> out.send(new ProducerRecord<>("out", null, null, "k", "b", in.headers())));

        assertChild(span("process t"), span("send t"));
        assertChild(span("send out"), span("process t"));
        assertThat(read("out", 1).get(0).headers()).containsExactly(traceparent(span("send out")));
    }

    @Test
    void shouldLetAPollingConsumerContinueTheTraceInsideItsOwnSpan() {
        producer.sendSync(ProducerRecord.of("t", "a"));
        ConsumerRecord<String, String> record = read("t", 1).get(0);

        try (Scope scope = request.makeCurrent()) {
            try (var span = client.traceProcessing("", record)) {
                assertThat(Span.current().getSpanContext().getTraceId())
                        .isEqualTo(span("send t").getTraceId());
            }
            assertThat(Span.current()).isSameAs(request);
        }

        assertThat(span("process t").getAttributes().asMap())
                .isEqualTo(attributes("process").asMap());
        assertThat(links(span("process t")))
                .containsExactly(
                        span("send t").getSpanId(), request.getSpanContext().getSpanId());
    }

    @ParameterizedTest
    @ValueSource(strings = {"startSend", "end", "runCallback", "startProcess", "failed", "close"})
    void shouldDeliverRecordsAlthoughTracingThrowsIn(String method) {
        VarveClient broken = open(VarveClient.builder().tracing(throwingIn(method, Tracing.class)));
        assertThat(producer(broken)
                        .build()
                        .sendSync(ProducerRecord.of("t", "a"))
                        .offset())
                .isZero();
        List<String> calls = new ArrayList<>();

        Subscription subscription = consumer(broken)
                .listen(
                        "t",
                        record -> {
                            calls.add(record.value());
                            assertThat(calls).as("the first attempt fails").hasSize(2);
                        },
                        Listen.concurrency(1).onError(Retry.exponential(1, Duration.ofMillis(1))));

        await().until(() -> subscription.stats().equals(new SubscriptionStats(1, 1, 0, 0, 0)));
    }

    private static <T> T throwingIn(String name, Class<T> type) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, args) -> {
            if (method.getName().equals(name)) {
                throw new IllegalStateException("a span processor failed");
            }
            if (method.getReturnType() == List.class) {
                return List.of();
            }
            return method.getReturnType().isInterface() ? throwingIn(name, method.getReturnType()) : null;
        }));
    }

    private static Serde<String> failingSerde() {
        return new Serde<>() {
            @Override
            public byte[] serialize(String topic, String value) {
                throw new IllegalArgumentException(value);
            }

            @Override
            public String deserialize(String topic, byte[] bytes) {
                throw new IllegalArgumentException(new String(bytes, UTF_8));
            }
        };
    }

    private VarveClient client(TextMapPropagator propagator) {
        return open(VarveClient.builder()
                .tracing(OpenTelemetryTracing.of(OpenTelemetrySdk.builder()
                        .setTracerProvider(tracers)
                        .setPropagators(ContextPropagators.create(propagator))
                        .build())));
    }

    private VarveClient open(VarveClient.Builder builder) {
        clients.add(builder.bootstrap(cluster.addresses()).clientId("shop").build());
        return clients.get(clients.size() - 1);
    }

    private static ProducerBuilder<String, String> producer(VarveClient of) {
        return of.producer(Serde.string(), Serde.string());
    }

    private static ConsumerBuilder<String, String> consumer(VarveClient of) {
        return of.consumer(Serde.string(), Serde.string()).group("g").startFrom(Start.EARLIEST);
    }

    private void inRequest(Supplier<RecordMetadata> send) {
        request.storeInContext(Context.current()).wrapSupplier(send).get();
    }

    private List<ConsumerRecord<String, String>> read(String topic, int count) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (Consumer<String, String> consumer = client.consumer(Serde.string(), Serde.string())
                .startFrom(Start.EARLIEST)
                .build()) {
            consumer.assign(List.of(TopicPartition.of(topic, 0)));
            while (records.size() < count) {
                consumer.poll(Duration.ofSeconds(1)).forEach(records::add);
            }
        }
        return records;
    }

    private SpanData span(String name) {
        return spans(name, 1).get(0);
    }

    /** Waits until exactly this many spans of the name have ended. */
    private List<SpanData> spans(String name, int count) {
        return await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(2))
                .atMost(Duration.ofSeconds(20))
                .until(
                        () -> exporter.getFinishedSpanItems().stream()
                                .filter(span -> span.getName().equals(name))
                                .toList(),
                        spans -> spans.size() == count);
    }

    private static Attributes attributes(String operation) {
        return Attributes.builder()
                .put("messaging.system", "varve")
                .put("messaging.operation.name", operation)
                .put("messaging.operation.type", operation)
                .put("messaging.destination.name", "t")
                .put("messaging.destination.partition.id", "0")
                .put("messaging.client.id", "shop")
                .put("messaging.varve.offset", 0)
                .build();
    }

    private static Header traceparent(SpanData span) {
        String flags = span.getSpanContext().getTraceFlags().asHex();
        return Header.of("traceparent", String.join("-", "00", span.getTraceId(), span.getSpanId(), flags));
    }

    private static List<String> links(SpanData span) {
        return span.getLinks().stream()
                .map(LinkData::getSpanContext)
                .map(SpanContext::getSpanId)
                .toList();
    }

    private static void assertChild(SpanData child, SpanData parent) {
        assertThat(child.getTraceId()).isEqualTo(parent.getTraceId());
        assertThat(child.getParentSpanId()).isEqualTo(parent.getSpanId());
    }

    private static String errorOf(SpanData span) {
        assertThat(span.getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
        return String.valueOf(span.getAttributes().get(stringKey("error.type")));
    }
}
