// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.varve.broker.listener.CallObserver;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Calls, messages and bytes of record batches, by method. <i>Thread-safe.</i> */
public final class CallMetrics implements CallObserver {

    static final String RECEIVED_BYTES = "varve.batches.received.bytes";
    static final String SENT_BYTES = "varve.batches.sent.bytes";

    private final MeterRegistry registry;
    private final Map<String, MethodCounters> methods = new ConcurrentHashMap<>();
    private final Map<String, Counter> ended = new ConcurrentHashMap<>();

    public CallMetrics(MeterRegistry registry) {
        this.registry = registry;
    }

    /** One method's counters, so that a message costs one look-up. Those of bytes exist for methods that carry batches only. */
    private final class MethodCounters {
        private final String method;
        private final AtomicInteger open = new AtomicInteger();
        private final Counter received;
        private final Counter sent;
        // volatile: created on first use by any thread; registering twice returns the same counter
        private volatile @Nullable Counter receivedBytes;
        private volatile @Nullable Counter sentBytes;

        MethodCounters(String method) {
            this.method = method;
            Gauge.builder("varve.calls.open", open, AtomicInteger::get)
                    .description("Client requests and streams in flight.")
                    .tag("method", method)
                    .register(registry);
            received = counter("varve.messages.received", "Protocol messages received from clients.", method);
            sent = counter("varve.messages.sent", "Protocol messages sent to clients.", method);
        }

        void received(int payloadBytes) {
            received.increment();
            if (payloadBytes > 0) {
                Counter bytes = receivedBytes;
                if (bytes == null) {
                    bytes = counter(RECEIVED_BYTES, "Bytes of record batches received from clients.", method);
                    receivedBytes = bytes;
                }
                bytes.increment(payloadBytes);
            }
        }

        void sent(int payloadBytes) {
            sent.increment();
            if (payloadBytes > 0) {
                Counter bytes = sentBytes;
                if (bytes == null) {
                    bytes = counter(SENT_BYTES, "Bytes of record batches sent to clients.", method);
                    sentBytes = bytes;
                }
                bytes.increment(payloadBytes);
            }
        }
    }

    @Override
    public void started(String method) {
        of(method).open.incrementAndGet();
    }

    @Override
    public void received(String method, int payloadBytes) {
        of(method).received(payloadBytes);
    }

    @Override
    public void sent(String method, int payloadBytes) {
        of(method).sent(payloadBytes);
    }

    @Override
    public void ended(String method, String status) {
        of(method).open.decrementAndGet();
        ended.computeIfAbsent(
                        method + " " + status,
                        key -> Counter.builder("varve.calls")
                                .description("Completed client requests and streams.")
                                .tags("method", method, "status", status)
                                .register(registry))
                .increment();
    }

    private MethodCounters of(String method) {
        // Only existing methods are counted, so clients cannot make the map grow without limit.
        return methods.computeIfAbsent(method, MethodCounters::new);
    }

    private Counter counter(String name, String meaning, String method) {
        return Counter.builder(name).description(meaning).tag("method", method).register(registry);
    }
}
