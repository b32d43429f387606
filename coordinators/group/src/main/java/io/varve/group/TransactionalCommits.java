// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.coordinator.Coordinator;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.Reply;
import io.varve.coordinator.core.Step;
import io.varve.group.machine.KafkaGroups;
import io.varve.group.machine.OffsetProducers;
import io.varve.memory.SharedSum;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.CoordinatorPosition;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Holds a producer's offsets until its transaction coordinator has admitted them (T10, T11). Later commits of the producer to the same shard wait behind
 * them. Confined to the coordinator's loop.
 */
final class TransactionalCommits {
    static final int HELD_MAX = 10_000;

    /** A deposed coordinator repeats its outdated answer, so the producer gets a retriable error after this many questions. */
    static final int QUESTIONS_MAX = 3;

    private record Key(int shard, long producerId) {}

    private final Coordinator<KafkaGroups> runtime;
    private final Map<Key, Deque<Commit<?>>> held = new HashMap<>(); // The first of each queue has asked.
    private final SharedSum heldCount;

    TransactionalCommits(Coordinator<KafkaGroups> runtime, SharedSum heldCount) {
        this.runtime = runtime;
        this.heldCount = heldCount;
    }

    <A> void write(
            int shard, TransactionalProducer producer, Function<KafkaGroups, Step<A>> operation, Reply<A> reply) {
        if (heldCount.total() >= HELD_MAX) {
            reply.failed(unavailable(
                    shard,
                    heldCount.total() + " offset commits are waiting for transaction coordinators, and the limit is "
                            + HELD_MAX));
            return;
        }
        Key key = new Key(shard, producer.id());
        Deque<Commit<?>> queue = held.computeIfAbsent(key, absent -> new ArrayDeque<>(2));
        queue.addLast(new Commit<>(key, producer, operation, reply));
        heldCount.add(1);
        if (queue.size() == 1) {
            advance(key);
        }
    }

    /** Runs the producer's commits in order, until one has to wait for an answer. */
    private void advance(Key key) {
        Deque<Commit<?>> queue = Objects.requireNonNull(held.get(key));
        while (!queue.isEmpty()) {
            if (!queue.getFirst().proceed()) {
                return;
            }
            queue.removeFirst();
            heldCount.add(-1);
        }
        held.remove(key);
    }

    private Error unavailable(int shard, String why) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                runtime.topic().partitionName(shard) + ": " + why);
    }

    private final class Commit<A> {
        private final Key key;
        private final TransactionalProducer producer;
        private final Function<KafkaGroups, Step<A>> operation;
        private final Reply<A> reply;
        private OffsetProducers.@Nullable Question question;
        private @Nullable CoordinatorPosition position;
        private @Nullable Error refusal;
        private int questions;
        private boolean isAsking;

        Commit(Key key, TransactionalProducer producer, Function<KafkaGroups, Step<A>> operation, Reply<A> reply) {
            this.key = key;
            this.producer = producer;
            this.operation = operation;
            this.reply = reply;
        }

        /** Writes, fails or asks. Returns false if it has asked. */
        boolean proceed() {
            isAsking = false;
            if (refusal != null) {
                reply.failed(refusal);
                return true;
            }
            runtime.readNow(
                    key.shard,
                    (groups, offset) -> mayWrite(groups.producers()),
                    Reply.of(this::writeOrAsk, reply::failed));
            return !isAsking;
        }

        private boolean mayWrite(OffsetProducers producers) {
            boolean mayWrite = question != null && position != null
                    ? producers.admit(producer.id(), producer.epoch(), question, position)
                    : producers.isOpen(producer.id(), producer.epoch());
            question = producers.question();
            return mayWrite;
        }

        private void writeOrAsk(boolean mayWrite) {
            if (mayWrite) {
                runtime.writeNow(key.shard, operation, reply);
            } else if (questions++ == QUESTIONS_MAX) {
                reply.failed(unavailable(
                        key.shard, "the transaction coordinator of producer " + producer.id() + " has changed"));
            } else {
                var unused = producer.admission()
                        .get()
                        .whenComplete((admitted, failure) -> runtime.execute(() -> {
                            position = admitted;
                            refusal = failure == null ? null : errorOf(failure);
                            advance(key);
                        }));
                isAsking = true;
            }
        }

        private Error errorOf(Throwable failure) {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            return cause instanceof CoordinatorException refused
                    ? refused.error()
                    : unavailable(key.shard, "the transaction coordinator could not be asked: " + cause);
        }
    }
}
