// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.ConsumerRecord;
import io.varve.client.ProducerRecord;
import io.varve.client.Tracing;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the application's {@link Tracing}, whose failures must neither fail a record nor stop one of the client's threads.
 * Without tracing, it allocates nothing. <i>Thread-safe.</i>
 */
public final class Spans {
    private static final Logger log = LoggerFactory.getLogger(Spans.class);

    private static final Tracing.ProcessSpan NONE = new Tracing.ProcessSpan() {
        @Override
        public void failed(Throwable failure) {}

        @Override
        public void close() {}
    };

    private final String clientId;
    private final @Nullable Tracing tracing;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    Spans(String clientId, @Nullable Tracing tracing) {
        this.clientId = clientId;
        this.tracing = tracing;
    }

    /** Starts the span of a send, or returns null if the send is not traced. */
    public Tracing.@Nullable SendSpan send(ProducerRecord<?, ?> record) {
        try {
            return tracing == null ? null : tracing.startSend(clientId, record);
        } catch (RuntimeException | LinkageError e) {
            warn(e);
            return null;
        }
    }

    /** Starts the span of an attempt to process a record. */
    public Tracing.ProcessSpan process(String group, ConsumerRecord<?, ?> record) {
        try {
            return tracing == null ? NONE : new Guarded(tracing.startProcess(clientId, group, record));
        } catch (RuntimeException | LinkageError e) {
            warn(e);
            return NONE;
        }
    }

    /** Makes a call to a span, and logs its failure. */
    public void guard(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | LinkageError e) {
            warn(e);
        }
    }

    private void warn(Throwable failure) {
        if (hasWarned.compareAndSet(false, true)) {
            log.warn("client {}: tracing failed, so spans may be missing; this is logged once", clientId, failure);
        }
    }

    private final class Guarded implements Tracing.ProcessSpan {
        private final Tracing.ProcessSpan span;

        Guarded(Tracing.ProcessSpan span) {
            this.span = span;
        }

        @Override
        public void failed(Throwable failure) {
            guard(() -> span.failed(failure));
        }

        @Override
        public void close() {
            guard(span::close);
        }
    }
}
