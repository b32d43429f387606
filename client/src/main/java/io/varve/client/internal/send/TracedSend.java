// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.RecordMetadata;
import io.varve.client.SendCallback;
import io.varve.client.Tracing;
import io.varve.client.VarveException;
import io.varve.client.internal.Spans;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Takes the place of a traced record's waiter. It ends the span, and then notifies the waiter in the sender's trace. */
final class TracedSend implements SendCallback {
    private final Spans spans;
    private final Tracing.SendSpan span;
    private final Object waiter;
    private boolean isNotified; // confined to the thread that reports the outcome

    TracedSend(Spans spans, Tracing.SendSpan span, Object waiter) {
        this.spans = spans;
        this.span = span;
        this.waiter = waiter;
    }

    /** Ends the span of a record that was not buffered. The caller notifies the waiter. */
    void refused(Throwable failure) {
        spans.guard(() -> span.end(null, failure));
    }

    @Override
    public void onCompletion(@Nullable RecordMetadata metadata, @Nullable VarveException error) {
        spans.guard(() -> span.end(metadata, error));
        spans.guard(() -> span.runCallback(() -> notifyOnce(metadata, error)));
        notifyOnce(metadata, error); // The tracing library may have failed before it ran the callback.
    }

    private void notifyOnce(@Nullable RecordMetadata metadata, @Nullable VarveException error) {
        if (isNotified) {
            return;
        }
        isNotified = true;
        if (metadata == null) {
            Waiters.failed(waiter, Objects.requireNonNull(error));
        } else {
            Waiters.stored(waiter, metadata.topic(), metadata.partition(), metadata.offset(), metadata.timestampMs());
        }
    }
}
