// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import io.varve.client.ConsumerGroupMetadata;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.Outcome;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordMetadata;
import io.varve.client.TopicPartition;
import io.varve.client.Transaction;
import io.varve.client.VarveException;
import io.varve.client.errors.ProducerFencedException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A transaction of a {@link MockProducer}, whose lock guards it. It allows the same calls as a real one. */
final class MockTransaction<K, V> implements Transaction<K, V> {
    private enum State {
        OPEN,
        IN_DOUBT,
        COMMITTED,
        ABORTED
    }

    private final MockProducer<K, V> producer;
    private final Map<String, Map<TopicPartition, OffsetAndMetadata>> offsets = new HashMap<>();
    private State state = State.OPEN;
    private boolean closed;
    private @Nullable VarveException failure;

    MockTransaction(MockProducer<K, V> producer) {
        this.producer = producer;
    }

    @Override
    public CompletableFuture<RecordMetadata> send(ProducerRecord<K, V> record) {
        synchronized (producer) {
            requireOpen();
            return failure != null ? CompletableFuture.failedFuture(failure) : producer.accept(record);
        }
    }

    /** Notes a failed write, after which only an abort may follow. */
    void failed(VarveException error) {
        if (failure == null && state == State.OPEN) {
            failure = error.outcome() == Outcome.NOT_APPLIED
                    ? error
                    : new VarveException(error.details().withOutcome(Outcome.NOT_APPLIED));
        }
    }

    @Override
    public void commitOffsets(Map<TopicPartition, OffsetAndMetadata> more, ConsumerGroupMetadata group) {
        synchronized (producer) {
            requireOpen();
            offsets.computeIfAbsent(group.group(), id -> new HashMap<>()).putAll(more);
        }
    }

    @Override
    public void commit() {
        producer.forbidInCallback("commit");
        producer.flush();
        synchronized (producer) {
            if (failure != null) {
                throw failure;
            }
            if (state == State.ABORTED) {
                throw new IllegalStateException(
                        "the transaction was aborted, and cannot be committed: begin a new one");
            }
            if (state == State.COMMITTED) {
                return;
            }
            VarveException refusal = producer.commitFailure();
            if (refusal != null) {
                state = refusal.outcome() == Outcome.INDETERMINATE ? State.IN_DOUBT : State.OPEN;
                failed(refusal);
                throw refusal;
            }
            state = State.COMMITTED;
            producer.ended(true, offsets);
        }
    }

    @Override
    public void abort() {
        producer.forbidInCallback("abort");
        synchronized (producer) {
            if (state == State.COMMITTED || state == State.IN_DOUBT) {
                throw new IllegalStateException("the transaction " + (state == State.COMMITTED ? "is" : "may have")
                        + " committed, and cannot be aborted");
            }
            close();
            if (failure instanceof ProducerFencedException) {
                throw failure;
            }
        }
    }

    @Override
    public void close() {
        synchronized (producer) {
            if (state == State.OPEN || state == State.IN_DOUBT) {
                producer.forbidInCallback("close");
            }
            end();
        }
    }

    void end() {
        synchronized (producer) {
            closed = true;
            if (state == State.OPEN) {
                state = State.ABORTED;
                producer.ended(false, Map.of());
            }
        }
    }

    /** Repeats a closed commit whose outcome is unknown, as the next {@code begin} of a real producer does. */
    void finishForNext() {
        if (!closed) {
            throw new IllegalStateException(
                    state == State.OPEN
                            ? "the producer already has an open transaction: commit or abort it first"
                            : "the transaction may have committed: call commit again to find out");
        }
        try {
            commit();
        } finally {
            close();
        }
    }

    private void requireOpen() {
        if (state != State.OPEN) {
            throw new IllegalStateException(
                    "the transaction takes no more writes after commit or abort: begin a new one");
        }
    }
}
