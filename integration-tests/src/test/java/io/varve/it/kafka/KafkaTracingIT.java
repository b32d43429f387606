// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.instrumentation.kafkaclients.v2_6.KafkaTelemetry;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.OpenTelemetryTracing;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.VarveClient;
import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Kafka's clients have OpenTelemetry's own instrumentation, at its defaults. */
@VarveCluster
@Timeout(120)
class KafkaTracingIT {
    private final InMemorySpanExporter exporter = InMemorySpanExporter.create();
    private final OpenTelemetrySdk sdk = OpenTelemetrySdk.builder()
            .setTracerProvider(SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(exporter))
                    .build())
            .setPropagators(ContextPropagators.create(W3CTraceContextPropagator.getInstance()))
            .build();
    private final KafkaTelemetry kafka = KafkaTelemetry.create(sdk);

    @Test
    void shouldKeepOneTraceFromKafkasProducerThroughATransformationAndADeadLetterToKafkasConsumer(VarveServer node)
            throws Exception {
        Span request = sdk.getTracer("shop").spanBuilder("request").startSpan();
        try (VarveClient client = VarveClient.builder()
                .bootstrap(node.bootstrap())
                .tracing(OpenTelemetryTracing.of(sdk))
                .build()) {
            client.admin()
                    .createTopics(List.of(NewTopic.of("orders", 1), NewTopic.of("invoices", 1)))
                    .join();
            client.admin().queues().create(NewQueue.of("mailers", "invoices")).join();
            client.consumer(Serde.string(), Serde.string())
                    .group("billing")
                    .startFrom(Start.EARLIEST)
                    .transform(
                            "orders",
                            client.producer(Serde.string(), Serde.string()),
                            (order, out) -> out.send(ProducerRecord.of("invoices", order.value())));
            client.queueConsumer().group("mailers").listen("invoices", invoice -> invoice.reject("no address"));

            try (Scope scope = request.makeCurrent()) {
                produceWithKafka(node, "orders");
            }
            assertThat(traceOfFirstRecord(node, "dlq.mailers"))
                    .isEqualTo(request.getSpanContext().getTraceId());
        }

        assertThat(span(SpanKind.CONSUMER, "orders").getParentSpanId())
                .isEqualTo(span(SpanKind.PRODUCER, "orders").getSpanId());
        SpanData invoice = span(SpanKind.PRODUCER, "invoices");
        assertThat(invoice.getParentSpanId())
                .isEqualTo(span(SpanKind.CONSUMER, "orders").getSpanId());
        assertThat(List.of(span(SpanKind.CONSUMER, "invoices"), span(SpanKind.CONSUMER, "dlq.mailers")))
                .extracting(SpanData::getParentSpanId)
                .containsOnly(invoice.getSpanId());
    }

    private void produceWithKafka(VarveServer node, String topic) throws Exception {
        try (var producer =
                kafka.wrap(new KafkaProducer<>(settings(node), new StringSerializer(), new StringSerializer()))) {
            producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(topic, "honey"))
                    .get();
        }
    }

    private String traceOfFirstRecord(VarveServer node, String topic) {
        List<String> traces = new ArrayList<>();
        try (var consumer =
                kafka.wrap(new KafkaConsumer<>(settings(node), new StringDeserializer(), new StringDeserializer()))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            consumer.seekToBeginning(consumer.assignment());
            while (traces.isEmpty()) {
                for (var unused : consumer.poll(Duration.ofSeconds(1))) {
                    traces.add(Span.current().getSpanContext().getTraceId());
                }
            }
        }
        return traces.get(0);
    }

    private static Map<String, Object> settings(VarveServer node) {
        return Map.of("bootstrap.servers", node.kafkaBootstrap());
    }

    private SpanData span(SpanKind kind, String topic) {
        return await().until(
                        () -> exporter.getFinishedSpanItems().stream()
                                .filter(span ->
                                        span.getKind() == kind && span.getName().contains(topic))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }
}
