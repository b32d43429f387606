// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.Header;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordMetadata;
import io.varve.client.Tracing;
import io.varve.client.VarveException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Spans;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The spans of a conditional append: one for each record, which all end with the result of the append. */
final class TracedAppend {
    private final Spans spans;
    private final List<? extends ProducerRecord<?, ?>> records;
    private final Tracing.@Nullable SendSpan[] started;

    TracedAppend(Spans spans, List<? extends ProducerRecord<?, ?>> records) {
        this.spans = spans;
        this.records = records;
        this.started = records.stream().map(spans::send).toArray(Tracing.SendSpan[]::new);
    }

    List<Header> headers(int index) {
        Tracing.SendSpan span = started[index];
        return span == null ? records.get(index).headers() : span.headers();
    }

    boolean isEmpty() {
        return Arrays.stream(started).allMatch(Objects::isNull);
    }

    /** Returns the future for the application, which completes after the spans have ended. */
    CompletableFuture<RecordMetadata> endWith(CompletableFuture<RecordMetadata> result) {
        if (isEmpty()) {
            return result;
        }
        CompletableFuture<RecordMetadata> future = new CompletableFuture<>();
        var unused = result.whenComplete((last, failure) -> {
            VarveException error = failure == null ? null : ClientContext.asVarveException(failure);
            for (int i = 0; i < started.length - 1; i++) {
                Tracing.SendSpan span = started[i];
                RecordMetadata metadata = last == null ? null : before(last, started.length - 1 - i);
                if (span != null) {
                    spans.guard(() -> span.end(metadata, error));
                }
            }
            Tracing.SendSpan span = started[started.length - 1];
            if (span != null) {
                new TracedSend(spans, span, future).onCompletion(last, error);
            } else if (error != null) {
                future.completeExceptionally(error);
            } else {
                future.complete(last);
            }
        });
        return future;
    }

    private static RecordMetadata before(RecordMetadata last, int distance) {
        long offset = last.hasOffset() ? last.offset() - distance : RecordMetadata.NO_OFFSET;
        return new RecordMetadata(last.topic(), last.partition(), offset, last.timestampMs());
    }
}
