// SPDX-License-Identifier: Apache-2.0
package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.varve.testcontainers.VarveContainer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.annotation.Bean;
import org.springframework.web.client.RestClient;

/** Runs the application against a container. The system property {@code image} names Varve's image. */
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
class TraceTest {
    private static final InMemorySpanExporter SPANS = InMemorySpanExporter.create();

    @TestConfiguration
    static class Services {
        @Bean
        @ServiceConnection
        VarveContainer varve() {
            return new VarveContainer(System.getProperty("image", "varve"));
        }

        @Bean
        SpanProcessor recordedSpans() {
            return SimpleSpanProcessor.create(SPANS);
        }
    }

    @Test
    void shouldTraceARequestItsSendAndItsListenersAsOne(@LocalServerPort int port, @Autowired MeterRegistry meters) {
        RestClient shop = RestClient.create("http://127.0.0.1:" + port);

        shop.post()
                .uri("/orders")
                .body(new Orders.Order("ann", "honey"))
                .retrieve()
                .toBodilessEntity();

        await().atMost(Duration.ofSeconds(60))
                .until(() -> SPANS.getFinishedSpanItems().size() == 4);
        SpanData request = named("http post /orders").get(0);
        SpanData send = named("send orders").get(0);
        assertThat(send.getParentSpanId()).isEqualTo(request.getSpanId());
        assertThat(named("process orders"))
                .extracting(SpanData::getParentSpanId)
                .containsExactly(send.getSpanId(), send.getSpanId());
        assertThat(SPANS.getFinishedSpanItems())
                .extracting(SpanData::getTraceId)
                .containsOnly(request.getTraceId());
        assertThat(meters.get("varve.client.producer.records.sent")
                        .functionCounter()
                        .count())
                .isOne();
    }

    private static List<SpanData> named(String name) {
        return SPANS.getFinishedSpanItems().stream()
                .filter(span -> span.getName().equalsIgnoreCase(name))
                .toList();
    }
}
