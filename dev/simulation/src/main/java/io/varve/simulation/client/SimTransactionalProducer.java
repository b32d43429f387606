// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.simulation.check.ClientEvents;
import io.varve.simulation.check.TransactionEvents;
import io.varve.storage.LogId;
import io.varve.transaction.machine.TransactionSettings;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The application behind one transactional id. It runs one {@link ProducerInstance} after another; an instance that was replaced may go on as a zombie.
 * <i>Confined to its machine.</i>
 */
public final class SimTransactionalProducer {
    /** The longest transaction timeout that an instance chooses. */
    public static final int TIMEOUT_MAX_MILLIS = 6_000;

    private static final int BATCHES_MAX = 3;

    /**
     * @param number names the producer in the checks
     * @param group the group of a consume-transform-produce loop; empty for a producer that only writes
     */
    public record Setup(int number, String id, boolean v2, String group) {}

    final Setup setup;
    final RoutedCalls calls;
    final SharedTopics topics;
    final BatchWriter writer;
    final TransactionEvents events;
    private @Nullable ProducerInstance current;
    private int waiting;

    public SimTransactionalProducer(
            RoutedCalls calls, SharedTopics topics, Setup setup, ClientEvents batches, TransactionEvents events) {
        this.setup = setup;
        this.calls = calls;
        this.topics = topics;
        this.writer = new BatchWriter(calls, setup.number(), batches);
        this.events = events;
    }

    public void start() {
        if (topics.isStopped()) {
            return;
        }
        TransactionWork work = this::randomContent;
        current = new ProducerInstance(
                this, setup.group().isEmpty() ? work : new Transformer(calls, events, setup, topics.first(), work));
        current.init(null);
    }

    /** Returns the number of calls to the coordinator that have no final answer. */
    public int waiting() {
        return waiting;
    }

    private void randomContent(Consumer<TransactionWork.@Nullable Content> then) {
        List<LogId> batches = Stream.generate(() -> topics.any(calls))
                .limit(1 + calls.host.chance(BATCHES_MAX))
                .filter(Objects::nonNull)
                .toList();
        then.accept(batches.isEmpty() ? null : new TransactionWork.Content(batches, null));
    }

    /** Starts a new instance within this time, unless this instance was replaced already. */
    void replace(ProducerInstance instance, int millis) {
        if (instance == current) {
            current = null;
            calls.within(millis, this::start);
        }
    }

    /** Calls the coordinator until it gives a final answer. */
    void ask(TransactionRequest request, Runnable onUnanswered, Consumer<RoutedCalls.Result> done) {
        RoutedCalls.Retries forever = new RoutedCalls.Retries() {
            @Override
            public boolean allow(int attempts) {
                return true;
            }

            @Override
            public void unanswered() {
                onUnanswered.run();
            }
        };
        waiting++;
        calls.call(TransactionSettings.TOPIC, setup.id(), request, forever, result -> {
            waiting--;
            done.accept(result);
        });
    }
}
