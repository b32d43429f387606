// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.coordinator.Coordinator;
import io.varve.coordinator.core.Reply;
import io.varve.group.machine.KafkaGroups;
import io.varve.group.machine.KafkaTransactionalOffsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/** Fetches of offsets that no open transaction can change, which wait for markers if they must (T22). Confined to the coordinator's loop. */
final class StableReads {
    static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** Per shard. Every marker repeats the waiting reads, so further ones get their unstable result at once. */
    static final int WAITING_MAX = 256;

    /** With this offset, Kafka's state machine reads its newest state and reports pending offsets. */
    private static final long NEWEST = Long.MAX_VALUE;

    private final Coordinator<KafkaGroups> runtime;
    private final List<BoundedWaits<Read<?>>> waiting = new ArrayList<>();

    StableReads(Coordinator<KafkaGroups> runtime) {
        this.runtime = runtime;
        for (int shard = 0; shard < GroupSettings.PARTITIONS; shard++) {
            waiting.add(new BoundedWaits<>(runtime.loop(), TIMEOUT, read -> read.attempt(false)));
        }
    }

    <A> void read(int shard, BiFunction<KafkaGroups, Long, A> query, Predicate<A> isStable, Reply<A> reply) {
        new Read<>(shard, query, isStable, reply).attempt(waiting.get(shard).size() < WAITING_MAX);
    }

    /** Called as soon as a marker is applied, so that the reads come before the producer's next transaction. */
    void markerApplied(int shard) {
        waiting.get(shard).items().forEach(read -> read.attempt(true));
    }

    private final class Read<A> {
        private final int shard;
        private final BiFunction<KafkaGroups, Long, A> query;
        private final Predicate<A> isStable;
        private final Reply<A> reply;

        Read(int shard, BiFunction<KafkaGroups, Long, A> query, Predicate<A> isStable, Reply<A> reply) {
            this.shard = shard;
            this.query = query;
            this.isStable = isStable;
            this.reply = reply;
        }

        void attempt(boolean mayWait) {
            runtime.readNow(
                    shard,
                    (groups, committedOffset) -> {
                        // Kafka's Java consumer always asks for stable offsets, so a cluster without transactions
                        // answers it without a write.
                        boolean needsWrite = KafkaTransactionalOffsets.areInUse(groups)
                                || !groups.producers().isSettled(committedOffset);
                        return new Found<>(query.apply(groups, needsWrite ? NEWEST : committedOffset), needsWrite);
                    },
                    Reply.of(found -> take(found, mayWait), error -> {
                        waiting.get(shard).remove(this);
                        reply.failed(error);
                    }));
        }

        private void take(Found<A> found, boolean mayWait) {
            if (mayWait && !isStable.test(found.result)) {
                waiting.get(shard).add(this);
                return;
            }
            waiting.get(shard).remove(this);
            if (found.needsWrite) {
                // I37: a successor may have committed later offsets. The write also commits all that the query has
                // seen.
                runtime.writeNow(shard, groups -> KafkaTransactionalOffsets.confirmLeadership(found.result), reply);
            } else {
                reply.answered(found.result);
            }
        }
    }

    private record Found<A>(A result, boolean needsWrite) {}
}
