// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.simulation.check.TransactionEvents;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One instance of a transactional producer. It commits most transactions, and aborts, abandons or neglects the others. A V1 instance takes a new epoch
 * after any request that had no answer, so that its delayed requests cannot enter a later transaction (T8). <i>Confined to its machine.</i>
 */
final class ProducerInstance {
    private static final int TIMEOUT_MIN_MILLIS = 500;
    private static final int WRITE_ATTEMPTS = 6;
    private static final int RESTART_MILLIS = 200;
    private static final int AWAY_MILLIS = 3_000;
    private static final int EARLY_ABORT_MILLIS = 15;

    /** How a transaction is meant to end. */
    private enum Plan {
        COMMIT(24),
        ABORT(5),
        /** The producer aborts without waiting for its writes. */
        ABORT_EARLY(5),
        /** The instance dies, and another one starts later. */
        ABANDON(1),
        /** Another instance starts, while this one goes on writing and then commits. */
        ZOMBIE(3),
        /** The producer pauses, often beyond its timeout, and then writes again and commits. */
        HANG(1),
        /** An operator's abort races with the commit. */
        OPERATOR(1);

        final int weight;

        Plan(int weight) {
            this.weight = weight;
        }
    }

    private static final List<Plan> PLANS = Arrays.stream(Plan.values())
            .flatMap(plan -> Collections.nCopies(plan.weight, plan).stream())
            .toList();

    private final SimTransactionalProducer owner;
    private final TransactionWork work;
    private final RoutedCalls calls;
    private final TransactionEvents events;
    private final String id;
    private final boolean isV2;
    private final int timeoutMillis;
    private final Map<LogId, Integer> sequences = new HashMap<>();

    ProducerInstance(SimTransactionalProducer owner, TransactionWork work) {
        this.owner = owner;
        this.work = work;
        this.calls = owner.calls;
        this.events = owner.events;
        this.id = owner.setup.id();
        this.isV2 = owner.setup.v2();
        this.timeoutMillis = TIMEOUT_MIN_MILLIS
                + calls.host.chance(SimTransactionalProducer.TIMEOUT_MAX_MILLIS - TIMEOUT_MIN_MILLIS);
    }

    void init(@Nullable ProducerIdAndEpoch given) {
        owner.ask(new TransactionRequest.Init(id, timeoutMillis, given), () -> {}, result -> {
            ProducerIdAndEpoch producer = result.value(ProducerIdAndEpoch.class);
            if (producer == null) {
                owner.replace(this, RESTART_MILLIS);
            } else {
                events.initialized(producer);
                sequences.clear();
                next(producer);
            }
        });
    }

    /** Half of the transactions follow at once, while the markers of the last one are in flight. */
    private void next(ProducerIdAndEpoch producer) {
        boolean isAtOnce = !owner.topics.isCalm() && calls.host.chance(2) == 0;
        calls.within(isAtOnce ? 1 : 2 * owner.topics.pauseMillis(), () -> {
            if (!owner.topics.isStopped()) {
                work.next(content -> {
                    if (content == null) {
                        calls.within(owner.topics.pauseMillis(), () -> next(producer));
                    } else {
                        new Transaction(producer, content).begin();
                    }
                });
            }
        });
    }

    private final class Transaction implements RoutedCalls.Retries {
        private final ProducerIdAndEpoch producer;
        private final TransactionWork.Content content;
        private final int number;
        private final Plan plan;
        private int outstanding;
        private boolean hasFailed;
        private boolean hasUnanswered;
        private boolean isEnding;

        Transaction(ProducerIdAndEpoch producer, TransactionWork.Content content) {
            this.producer = producer;
            this.content = content;
            this.number = events.begins(id, producer, isV2);
            this.plan = owner.topics.isCalm() ? Plan.COMMIT : PLANS.get(calls.host.chance(PLANS.size()));
        }

        @Override
        public boolean allow(int attempts) {
            return attempts < WRITE_ATTEMPTS && !isEnding;
        }

        @Override
        public void unanswered() {
            hasUnanswered = true;
            events.leftUnanswered(number);
        }

        void begin() {
            if (isV2) {
                write();
                return;
            }
            List<LogId> partitions = new ArrayList<>(content.batches());
            if (content.progress() != null) {
                partitions.add(content.progress().shard());
            }
            ClientRequest add = new TransactionRequest.Add(id, producer, partitions);
            calls.call(TransactionSettings.TOPIC, id, add, this, result -> {
                if (result.answer() instanceof ClientAnswer.Value) {
                    write();
                } else {
                    init(producer);
                }
            });
        }

        private void write() {
            writeBatches(this::written);
            if (content.progress() != null) {
                writeOffset(content.progress());
            }
            if (plan == Plan.ABORT_EARLY) {
                calls.within(EARLY_ABORT_MILLIS, () -> end(false));
            }
        }

        private void writeBatches(Runnable then) {
            for (LogId partition : content.batches()) {
                BatchWriter.Built batch =
                        owner.writer.build(partition, producer, sequences.getOrDefault(partition, 0), true);
                sequences.merge(partition, batch.sending().count(), Integer::sum);
                events.writes(number, batch.id());
                outstanding++;
                owner.writer.send(
                        batch,
                        produce -> new TransactionRequest.Write(id, isV2, produce),
                        this,
                        result -> answered(result.answer() instanceof ClientAnswer.Stored, then));
            }
        }

        private void writeOffset(TransactionWork.Progress progress) {
            UUID topicId = progress.input().topicId();
            CommitOffsetsRequest offsets = CommitOffsetsRequest.newBuilder()
                    .setGroup(progress.group())
                    .setTransactionalId(id)
                    .setProducerId(producer.id())
                    .setProducerEpoch(producer.epoch())
                    .addOffsets(OffsetToCommit.newBuilder()
                            .setTopic(progress.topic())
                            .setTopicId(Uuids.toBytes(topicId))
                            .setPartition(progress.input().partition())
                            .setOffset(progress.to())
                            .setMetadata(number + " " + topicId))
                    .build();
            events.transforms(number, progress.input(), progress.from(), progress.to());
            outstanding++;
            ClientRequest request = new TransactionRequest.Offsets(offsets, progress.shard(), isV2);
            calls.call(progress.shard(), epoch -> request, this, result -> {
                CommitOffsetsResponse response = result.value(CommitOffsetsResponse.class);
                boolean isStored = response != null && !response.getResults(0).hasError();
                if (isStored) {
                    events.offsetsAcknowledged(number);
                }
                answered(isStored, this::written);
            });
        }

        private void answered(boolean isStored, Runnable afterLast) {
            hasFailed |= !isStored;
            if (--outstanding == 0 && !isEnding) {
                afterLast.run();
            }
        }

        private void written() {
            switch (hasFailed ? Plan.ABORT : plan) {
                case COMMIT -> end(true);
                case ABORT, ABORT_EARLY -> end(false);
                case ABANDON -> owner.replace(ProducerInstance.this, AWAY_MILLIS);
                case ZOMBIE -> {
                    owner.replace(ProducerInstance.this, RESTART_MILLIS);
                    resumeWithin(RESTART_MILLIS);
                }
                case HANG -> resumeWithin(SimTransactionalProducer.TIMEOUT_MAX_MILLIS);
                case OPERATOR -> {
                    calls.call(TransactionSettings.TOPIC, id, new TransactionRequest.Abort(id), n -> false, any -> {});
                    calls.within(2, () -> end(true));
                }
            }
        }

        private void resumeWithin(int millis) {
            calls.within(millis, () -> {
                if (calls.host.chance(2) == 0) {
                    end(true);
                } else {
                    writeBatches(() -> end(!hasFailed));
                }
            });
        }

        private void end(boolean commit) {
            if (isEnding) {
                return;
            }
            isEnding = true;
            if (outstanding > 0) {
                unanswered();
            }
            if (commit) {
                events.commits(number);
            }
            owner.ask(
                    new TransactionRequest.End(id, producer, commit, isV2),
                    this::unanswered,
                    result -> ended(commit, result));
        }

        private void ended(boolean commit, RoutedCalls.Result result) {
            ProducerIdAndEpoch next = result.value(ProducerIdAndEpoch.class);
            if (commit && (next != null || result.isNotApplied())) {
                events.commitAnswered(number, next != null);
            }
            if (commit && next != null) {
                work.committed(content);
            }
            if (next != null && (isV2 || !(hasFailed || hasUnanswered))) {
                if (!next.equals(producer)) {
                    sequences.clear();
                }
                next(next);
            } else if (isV2 && commit && result.reason().equals("TRANSACTION_ABORTABLE")) {
                isEnding = false;
                end(false);
            } else {
                init(producer);
            }
        }
    }
}
