// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Futures;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;

/**
 * Collects the log sizes of all partitions from their leaders, in rounds. A leader that did not answer is not asked again, so all silent
 * leaders together cost one timeout. Only one round runs at a time.
 */
final class LogSizes {

    /** The most requests in flight to one leader. */
    static final int MAX_IN_FLIGHT = 64;

    private final LeaderQueries leaders;
    private final Map<Integer, Queue<Query>> open = new TreeMap<>();
    private final Map<ReplicaId, Long> known = new HashMap<>();
    private final CompletableFuture<ToLongFunction<ReplicaId>> answer = new CompletableFuture<>();

    private record Query(ReplicaId id, PartitionImage partition) {}

    private record Answered(Query query, InspectPartitionResponse answer) {}

    private LogSizes(MetadataImage image, LeaderQueries leaders) {
        this.leaders = leaders;
        for (var topic : image.topics().all()) {
            for (PartitionImage p : topic.partitions()) {
                if (p.hasLeader()) {
                    open.computeIfAbsent(p.leader(), leader -> new ArrayDeque<>())
                            .add(new Query(new ReplicaId(topic.id(), p.partition()), p));
                }
            }
        }
    }

    /** Returns the bytes of each partition. A partition whose leader does not answer gets the average. Never fails. */
    static CompletableFuture<ToLongFunction<ReplicaId>> ask(MetadataImage image, LeaderQueries leaders) {
        LogSizes sizes = new LogSizes(image, leaders);
        sizes.runRounds();
        return sizes.answer;
    }

    private void runRounds() {
        // This is a loop because rounds that complete at once would overflow the stack in a recursion.
        while (!open.isEmpty()) {
            CompletableFuture<Void> round = startRound();
            if (!round.isDone()) {
                var unused = round.whenComplete((none, failure) -> runRounds());
                return;
            }
        }
        long average =
                (long) known.values().stream().mapToLong(size -> size).average().orElse(0);
        answer.complete(id -> known.getOrDefault(id, average));
    }

    private CompletableFuture<Void> startRound() {
        List<CompletableFuture<Answered>> asked = new ArrayList<>();
        open.values().forEach(queries -> {
            for (int i = 0; i < MAX_IN_FLIGHT && !queries.isEmpty(); i++) {
                Query one = queries.remove();
                asked.add(leaders.partition(one.id().topicId(), one.partition())
                        .thenApply(response -> new Answered(one, response)));
            }
        });
        return Futures.all(asked).thenAccept(answers -> {
            answers.forEach(this::take);
            open.values().removeIf(Queue::isEmpty);
        });
    }

    private void take(Answered one) {
        if (one.answer().hasView()) {
            known.put(one.query().id(), one.answer().getView().getSizeBytes());
        } else if (one.answer().getError().getReason() == ErrorReason.ERROR_REASON_NETWORK_EXCEPTION) {
            open.getOrDefault(one.query().partition().leader(), new ArrayDeque<>())
                    .clear();
        }
    }
}
