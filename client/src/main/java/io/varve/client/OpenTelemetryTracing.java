// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.baggage.Baggage;
import io.opentelemetry.api.baggage.BaggageBuilder;
import io.opentelemetry.api.baggage.propagation.W3CBaggagePropagator;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Traces sends and the processing of records with OpenTelemetry, according to its semantic conventions for messaging.
 * The application must depend on {@code io.opentelemetry:opentelemetry-api}.
 *
 * <pre>{@code
 * VarveClient.builder().bootstrap("localhost:7171").tracing(OpenTelemetryTracing.of(openTelemetry)).build();
 * }</pre>
 *
 * <p><i>Thread-safe.</i>
 */
public final class OpenTelemetryTracing implements Tracing {
    private static final String PARTITION = "messaging.destination.partition.id";
    private static final String OFFSET = "messaging.varve.offset";
    private static final String BAGGAGE = "baggage";
    private static final HeaderGetter GETTER = new HeaderGetter();

    private final Tracer tracer;
    private final TextMapPropagator propagator;

    /** The headers that describe a span. A send removes them all, or an earlier tracestate could outlive its traceparent. */
    private final Set<String> spanHeaders = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

    private OpenTelemetryTracing(Tracer tracer, TextMapPropagator propagator) {
        this.tracer = tracer;
        this.propagator = propagator;
        // A propagator's fields() also has the names of baggage entries, which may be the application's own headers.
        TraceState state = TraceState.builder().put("a", "1").build();
        Span sample = Span.wrap(SpanContext.create("1".repeat(32), "1".repeat(16), TraceFlags.getSampled(), state));
        propagator.inject(Context.root().with(sample), spanHeaders, (carrier, key, value) -> spanHeaders.add(key));
        propagator.inject(Context.root(), spanHeaders, (carrier, key, value) -> spanHeaders.remove(key));
    }

    /**
     * Uses the tracer and the propagators of an OpenTelemetry instance. If it has no propagators, which is the default
     * of {@code OpenTelemetrySdk.builder()}, records carry W3C Trace Context, unless the system property
     * {@code otel.propagators} or the environment variable {@code OTEL_PROPAGATORS} is {@code none}.
     */
    public static OpenTelemetryTracing of(OpenTelemetry openTelemetry) {
        TextMapPropagator configured = openTelemetry.getPropagators().getTextMapPropagator();
        String names = System.getProperty("otel.propagators", System.getenv().getOrDefault("OTEL_PROPAGATORS", ""));
        boolean isUnset = configured.fields().isEmpty() && !names.strip().equals("none");
        return of(openTelemetry, isUnset ? W3CTraceContextPropagator.getInstance() : configured);
    }

    /** Uses the given propagator instead. With {@link TextMapPropagator#noop()}, tracing neither reads nor changes headers. */
    public static OpenTelemetryTracing of(OpenTelemetry openTelemetry, TextMapPropagator propagator) {
        return new OpenTelemetryTracing(openTelemetry.getTracer("io.varve.client"), propagator);
    }

    @Override
    public SendSpan startSend(String clientId, ProducerRecord<?, ?> record) {
        Context caller = Context.current();
        // Outside a span, a forwarded record continues the trace in its headers.
        Context parent = spanOf(caller).isValid() ? caller : propagator.extract(caller, record.headers(), GETTER);
        SpanBuilder builder = span("send", SpanKind.PRODUCER, clientId, record.topic());
        if (record.partition() != null) {
            builder.setAttribute(PARTITION, record.partition().toString());
        }
        Span span = builder.setParent(parent).startSpan();
        List<Header> headers = new ArrayList<>(record.headers());
        headers.removeIf(header -> spanHeaders.contains(header.key()));
        Context outgoing = parent.with(span).with(baggageOf(headers, caller, parent));
        propagator.inject(outgoing, headers, (carrier, key, value) -> {
            if (key.equals(BAGGAGE) || spanHeaders.contains(key)) {
                headers.removeIf(header -> header.key().equalsIgnoreCase(key));
            }
            if (headers.stream().noneMatch(header -> header.key().equalsIgnoreCase(key))) {
                headers.add(Header.of(key, value));
            }
        });
        return new Send(span, caller, headers);
    }

    /** Returns the entries of the record's own baggage header, if it has one, with those of the caller on top. */
    private static Baggage baggageOf(List<Header> headers, Context caller, Context parent) {
        if (GETTER.get(headers, BAGGAGE) == null) {
            return Baggage.fromContext(parent);
        }
        Context own = W3CBaggagePropagator.getInstance().extract(Context.root(), headers, GETTER);
        BaggageBuilder merged = Baggage.fromContext(own).toBuilder();
        Baggage.fromContext(caller).forEach((key, entry) -> merged.put(key, entry.getValue(), entry.getMetadata()));
        return merged.build();
    }

    @Override
    @SuppressWarnings("MustBeClosedChecker") // Closing the ProcessSpan closes the scope.
    public ProcessSpan startProcess(String clientId, String group, ConsumerRecord<?, ?> record) {
        Context caller = Context.current();
        Context parent = propagator.extract(caller, record.headers(), GETTER);
        SpanBuilder builder = span("process", SpanKind.CONSUMER, clientId, record.topic())
                .setAttribute(PARTITION, Integer.toString(record.partition()))
                .setAttribute(OFFSET, record.offset());
        if (!group.isEmpty()) {
            builder.setAttribute("messaging.consumer.group.name", group);
        }
        if (!spanOf(parent).equals(spanOf(caller))) {
            // The conventions require a link to the send even if it is the parent, and one to the span that it
            // displaces.
            builder.addLink(spanOf(parent));
            if (spanOf(caller).isValid()) {
                builder.addLink(spanOf(caller));
            }
        }
        Span span = builder.setParent(parent).startSpan();
        return new Process(span, parent.with(span).makeCurrent());
    }

    private SpanBuilder span(String operation, SpanKind kind, String clientId, String topic) {
        return tracer.spanBuilder(operation + " " + topic)
                .setSpanKind(kind)
                .setAttribute("messaging.system", "varve")
                .setAttribute("messaging.operation.name", operation)
                .setAttribute("messaging.operation.type", operation)
                .setAttribute("messaging.destination.name", topic)
                .setAttribute("messaging.client.id", clientId);
    }

    private static SpanContext spanOf(Context context) {
        return Span.fromContext(context).getSpanContext();
    }

    private static void fail(Span span, Throwable failure) {
        String type = failure instanceof VarveException known
                ? known.reason()
                : failure.getClass().getName();
        span.setAttribute("error.type", type);
        span.setStatus(StatusCode.ERROR, failure.toString());
        span.recordException(failure);
    }

    private record Send(Span span, Context caller, List<Header> headers) implements SendSpan {
        @Override
        public void end(@Nullable RecordMetadata metadata, @Nullable Throwable failure) {
            if (failure != null) {
                fail(span, failure);
            } else if (metadata != null) {
                span.setAttribute(PARTITION, Integer.toString(metadata.partition()));
                if (metadata.hasOffset()) {
                    span.setAttribute(OFFSET, metadata.offset());
                }
            }
            span.end();
        }

        @Override
        public void runCallback(Runnable callback) {
            caller.wrap(callback).run();
        }
    }

    private record Process(Span span, Scope scope) implements ProcessSpan {
        @Override
        public void failed(Throwable failure) {
            fail(span, failure);
        }

        @Override
        public void close() {
            scope.close();
            span.end();
        }
    }

    /** Reads the last header of a name, as Kafka's instrumentation does. */
    private static final class HeaderGetter implements TextMapGetter<List<Header>> {
        @Override
        @SuppressWarnings("deprecation") // Older versions of OpenTelemetry require it.
        public Iterable<String> keys(List<Header> headers) {
            return headers.stream().map(Header::key).toList();
        }

        @Override
        public @Nullable String get(@Nullable List<Header> headers, String key) {
            byte[] value = null;
            for (Header header : headers == null ? List.<Header>of() : headers) {
                if (header.key().equalsIgnoreCase(key)) {
                    value = header.value();
                }
            }
            return value == null ? null : new String(value, StandardCharsets.UTF_8);
        }
    }
}
