// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.ConsumerRecord;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Retry;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.Tracing;
import io.varve.client.Transaction;
import io.varve.client.Transformer;
import io.varve.client.errors.SchemaRegistryUnavailableException;
import io.varve.client.internal.ClientContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes records to the application's transformer, and remembers those that have failed while the subscription rewinds to them. <i>Confined to the
 * subscription's thread.</i>
 */
public final class TransformerInvoker<K, V, OK, OV> {
    /** The record must be read again after a pause. */
    record Again(long pauseNanos, String problem) {}

    private record Failed(long offset, FailurePolicy.Failure failure) {}

    final FailurePolicy policy;
    private final ClientContext context;
    private final String group;
    private final Serde<K> keySerde;
    private final Serde<V> valueSerde;
    private final Transformer<K, V, OK, OV> transformer;
    private final Map<TopicPartition, Failed> failed = new HashMap<>();

    public TransformerInvoker(
            ClientContext context,
            String group,
            Serde<K> keySerde,
            Serde<V> valueSerde,
            Transformer<K, V, OK, OV> transformer,
            Retry retry,
            Supplier<Producer<byte[], byte[]>> producers) {
        this.policy = new FailurePolicy(context, group, retry, producers);
        this.context = context;
        this.group = group;
        this.keySerde = keySerde;
        this.valueSerde = valueSerde;
        this.transformer = transformer;
    }

    /** Returns whether the record has no attempt left, so that it needs {@link #giveUp} instead of {@link #call}. */
    boolean isExhausted(ConsumerRecord<?, ?> polled) {
        Failed last = failed.isEmpty() ? null : failed.get(polled.topicPartition());
        return last != null && last.offset() == polled.offset() && !policy.mayRetry(last.failure());
    }

    /** Returns null if the record's output is in the transaction. It throws what ends the subscription. */
    @Nullable
    Again call(ConsumerRecord<byte[], byte[]> polled, Transaction<OK, OV> transaction) throws Throwable {
        ConsumerRecord<byte[], byte[]> record = policy.original(polled);
        ConsumerRecord<K, V> decoded = null;
        // A transaction cannot take back the output of a call that then fails.
        List<ProducerRecord<OK, OV>> held = new ArrayList<>();
        boolean isFatal = policy.retry.times() == 0 && policy.retry.then() == Retry.Then.STOP;
        try (Tracing.ProcessSpan span = context.spans().process(group, record)) {
            try {
                decoded = FailurePolicy.decode(record, keySerde, valueSerde);
                transformer.transform(decoded, isFatal ? transaction::send : held::add);
            } catch (Throwable e) {
                span.failed(e);
                if (decoded == null && e instanceof SchemaRegistryUnavailableException) {
                    return new Again(FailurePolicy.REGISTRY_PAUSE_NANOS, String.valueOf(e.getMessage()));
                }
                if (isFatal) {
                    throw e;
                }
                return failed(polled, record, e);
            }
            held.forEach(transaction::send);
        }
        if (!failed.isEmpty()) {
            failed.remove(polled.topicPartition());
        }
        return null;
    }

    private Again failed(ConsumerRecord<?, ?> polled, ConsumerRecord<?, ?> record, Throwable error) {
        Failed last = failed.get(polled.topicPartition());
        var failure = new FailurePolicy.Failure(
                error, last != null && last.offset() == polled.offset() ? last.failure().attempts + 1 : 1);
        failed.put(polled.topicPartition(), new Failed(polled.offset(), failure));
        return new Again(
                policy.mayRetry(failure) ? policy.retryNanos(record, failure) : 0,
                FailurePolicy.describe(record, failure));
    }

    /** Returns null if commits may pass the record. It throws what ends the subscription. */
    @Nullable
    Again giveUp(ConsumerRecord<byte[], byte[]> polled) throws Throwable {
        Failed last = Objects.requireNonNull(failed.get(polled.topicPartition()));
        return switch (policy.giveUp(policy.original(polled), last.failure())) {
            case FailurePolicy.Verdict.Stop(Throwable failure) -> throw failure;
            case FailurePolicy.Verdict.Waiting(String problem) ->
                new Again(FailurePolicy.DEAD_LETTER_PAUSE_NANOS, problem);
            case FailurePolicy.Verdict.Settled _ -> {
                failed.remove(polled.topicPartition());
                yield null;
            }
        };
    }
}
