// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Connects a client to a tracing library. Applications pass an {@link OpenTelemetryTracing} to
 * {@link VarveClient.Builder#tracing}, and implement this interface only for another library. If an implementation
 * throws an exception, the client logs it and continues without that span. <i>Thread-safe.</i>
 */
public interface Tracing {
    /** Starts the span of a send. The client calls this method on the thread that sends, before it serializes the record. */
    SendSpan startSend(String clientId, ProducerRecord<?, ?> record);

    /**
     * Starts a span that continues a record's trace, and makes it the current span of this thread until it is closed.
     *
     * @param group the consumer group or queue, or empty if there is none
     */
    ProcessSpan startProcess(String clientId, String group, ConsumerRecord<?, ?> record);

    /** The span from a call of {@code send} to the record's acknowledgement or failure. */
    interface SendSpan {
        /** Returns the headers to send: the record's own, with this span's trace context in place of an earlier one. */
        List<Header> headers();

        /** Ends the span, on any thread. Exactly one of the arguments is null. */
        void end(@Nullable RecordMetadata metadata, @Nullable Throwable failure);

        /** Runs the send's callback on this thread, in the trace context in which {@code send} was called. */
        void runCallback(Runnable callback);
    }

    /** The span of one attempt to process a record. <i>Confined to the thread that started it.</i> */
    interface ProcessSpan extends AutoCloseable {
        /** Marks the attempt as failed. */
        void failed(Throwable failure);

        /** Ends the span, and restores the thread's previous trace context. */
        @Override
        void close();
    }
}
