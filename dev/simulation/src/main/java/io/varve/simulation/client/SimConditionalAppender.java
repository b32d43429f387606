// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.simulation.check.ClientEvents;
import io.varve.simulation.check.TransactionEvents;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** An idempotent producer that appends at the offset that it has just read, or near it (T25, T28). <i>Confined to its machine.</i> */
public final class SimConditionalAppender {
    private static final int ATTEMPTS = 4;
    private static final int ONE_IN_GUESS = 3;
    private static final int GUESS_DISTANCE = 3;

    private final RoutedCalls calls;
    private final SharedTopics topics;
    private final BatchWriter writer;
    private final TransactionEvents events;
    private final Map<LogId, Integer> sequences = new HashMap<>();
    private @Nullable ProducerIdAndEpoch producer;

    /** @param number names the producer in the checks */
    public SimConditionalAppender(
            RoutedCalls calls, SharedTopics topics, int number, ClientEvents batches, TransactionEvents events) {
        this.calls = calls;
        this.topics = topics;
        this.writer = new BatchWriter(calls, number, batches);
        this.events = events;
    }

    public void start() {
        if (!topics.isStopped()) {
            calls.within(topics.pauseMillis(), this::next);
        }
    }

    private void next() {
        LogId id = topics.any(calls);
        ProducerIdAndEpoch current = producer;
        if (id == null) {
            start();
            return;
        }
        IntFunction<ClientRequest> request = epoch -> current == null
                ? new ClientRequest.ProducerId()
                : new ClientRequest.Latest(id.topicId(), id.partition(), epoch);
        calls.call(id, request, attempts -> false, result -> {
            if (result.answer() instanceof ClientAnswer.ProducerId allocated) {
                producer = new ProducerIdAndEpoch(allocated.id(), (short) 0);
            }
            if (current != null && result.answer() instanceof ClientAnswer.LatestOffset latest) {
                int error = calls.host.chance(ONE_IN_GUESS) > 0
                        ? 0
                        : calls.host.chance(2 * GUESS_DISTANCE + 1) - GUESS_DISTANCE;
                append(id, current, Math.max(0, latest.offset() + error));
            } else {
                start();
            }
        });
    }

    private void append(LogId id, ProducerIdAndEpoch current, long expected) {
        BatchWriter.Built batch = writer.build(id, current, sequences.getOrDefault(id, 0), false);
        events.expects(batch.id(), expected);
        writer.send(
                batch,
                produce -> new TransactionRequest.AppendIf(expected, produce),
                attempts -> attempts < ATTEMPTS,
                result -> {
                    if (result.answer() instanceof ClientAnswer.Stored) {
                        sequences.merge(id, batch.sending().count(), Integer::sum);
                    } else if (result.reason().equals("OFFSET_MISMATCH")
                            || (result.reason().equals("OFFSET_OUT_OF_RANGE") && !result.isInDoubt())) {
                        events.conditionRefused(id, batch.id()); // T28: the next batch reuses the sequence.
                    } else {
                        producer = new ProducerIdAndEpoch(current.id(), (short) (current.epoch() + 1));
                        sequences.clear();
                    }
                    start();
                });
    }
}
