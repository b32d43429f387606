// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.simulation.check.ClientEvents;
import io.varve.simulation.check.TransactionEvents;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer that writes a few contended keys, mostly on the condition that they are unchanged since a position that it has read, now or
 * long ago (T31 to T38). <i>Confined to its machine.</i>
 */
public final class SimKeyWriter {
    private static final int ATTEMPTS = 4;
    private static final int KEYS = 3;
    private static final int RECORDS_MAX = 3;
    private static final int ONE_IN_PLAIN = 4;
    private static final int ONE_IN_STALE = 3;

    private final RoutedCalls calls;
    private final SharedTopics topics;
    private final int number;
    private final BatchWriter writer;
    private final TransactionEvents events;
    private final Map<LogId, Integer> sequences = new HashMap<>();
    private final Map<LogId, ClientAnswer.LatestOffset> positions = new HashMap<>();
    private @Nullable ProducerIdAndEpoch producer;

    /** @param number names the producer in the checks */
    public SimKeyWriter(
            RoutedCalls calls, SharedTopics topics, int number, ClientEvents batches, TransactionEvents events) {
        this.calls = calls;
        this.topics = topics;
        this.number = number;
        this.writer = new BatchWriter(calls, number, batches);
        this.events = events;
    }

    public void start() {
        if (!topics.isStopped()) {
            calls.within(topics.pauseMillis() / 2, this::next);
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
                ClientAnswer.LatestOffset earlier = positions.put(id, latest);
                append(
                        id,
                        current,
                        earlier != null && !topics.isCalm() && calls.host.chance(ONE_IN_STALE) == 0 ? earlier : latest);
            } else {
                start();
            }
        });
    }

    private void append(LogId id, ProducerIdAndEpoch current, ClientAnswer.LatestOffset read) {
        boolean isCalm = topics.isCalm();
        int count = isCalm ? 1 : 1 + calls.host.chance(RECORDS_MAX);
        BatchWriter.Built batch = writer.build(
                id,
                current,
                sequences.getOrDefault(id, 0),
                false,
                count,
                () -> new BatchWriter.Label(
                        SimKeys.key(calls.host.chance(KEYS)),
                        !isCalm && calls.host.chance(ONE_IN_PLAIN) == 0
                                ? List.of()
                                : SimKeys.condition(read.offset(), read.leaderEpoch())));
        events.keysSent(batch.id(), Objects.requireNonNull(SimKeys.of(batch.bytes(), 1)));
        writer.send(batch, produce -> produce, attempts -> attempts < ATTEMPTS, result -> {
            if (result.answer() instanceof ClientAnswer.Stored) {
                sequences.merge(id, count, Integer::sum);
                events.keysAnswered(number, id, batch.id(), true);
            } else if (result.reason().equals("KEY_CONFLICT")) {
                events.keysAnswered(number, id, batch.id(), false); // T36: the next batch reuses the sequence.
            } else {
                producer = new ProducerIdAndEpoch(current.id(), (short) (current.epoch() + 1));
                sequences.clear();
            }
            start();
        });
    }
}
