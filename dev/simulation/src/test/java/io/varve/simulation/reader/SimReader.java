// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.reader;

import io.varve.client.ConsumerRecord;
import io.varve.client.ErrorDetails;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.internal.group.PartitionChanges;
import io.varve.client.internal.position.Commit;
import io.varve.client.internal.position.PartitionPosition;
import io.varve.client.internal.position.Position;
import io.varve.client.internal.position.Question;
import io.varve.client.internal.position.ReaderCore;
import io.varve.client.internal.position.ReaderPort;
import io.varve.client.internal.position.RecordsInProgress;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PartitionName;
import io.varve.simulation.client.NodeErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** A process that reads with the real {@link ReaderCore}. Its subclasses finish and commit records as the three kinds of reader do. */
abstract class SimReader implements ReaderPort {
    /** A record that a poll has returned. */
    record Call(PartitionPosition partition, RecordsInProgress progress, int index, long id) {}

    final ReaderRun run;
    final SimMembership membership;
    final ReaderCore core;

    /** The returned records that are not finished, oldest first. */
    final List<Call> calls = new ArrayList<>();

    /** Whether the reader's thread waits for something. Heartbeats go on. */
    boolean isBlocked;

    private boolean isClosing;
    private long frozenUntilNanos;

    SimReader(ReaderRun run) {
        this.run = run;
        this.membership = new SimMembership(run);
        this.core = new ReaderCore(run.settings, this);
    }

    /** Works on the returned records, and returns whether it polls next. */
    abstract boolean work();

    /** Makes the last commit of partitions that the reader still owns, and then lets them go. */
    abstract void revoke(List<PartitionPosition> partitions, Runnable remove, Runnable release);

    /** Handles partitions that other members may already be reading. */
    void lost() {
        calls.clear();
    }

    final void start() {
        membership.perform(membership.core.subscribe(
                GroupSubscription.newBuilder().addTopics(GroupHost.TOPIC).build(), run.now()));
        step();
    }

    final void close() {
        isClosing = true;
    }

    final void freeze(long nanos) {
        frozenUntilNanos = run.now() + nanos;
    }

    private void step() {
        if (membership.isDead) {
            return;
        }
        membership.perform(membership.core.tick(run.now()));
        if (!isBlocked && run.now() >= frozenUntilNanos) {
            if (isClosing) {
                leave();
            } else if (work()) {
                poll();
            }
        }
        run.after(run.random.between(1, 40) * ReaderRun.MILLI, this::step);
    }

    private void leave() {
        run.ledger.count(calls.isEmpty() ? "closes" : "closes with records in progress");
        isBlocked = true;
        giveUp(
                Set.copyOf(core.assignment()),
                () -> membership.commit("", Commit.ofProgress(List.of()), unused -> {
                    membership.perform(membership.core.leave(run.now()));
                    membership.isDead = true;
                }));
    }

    private void giveUp(Set<TopicPartition> partitions, Runnable then) {
        String member = membership.core.memberId();
        revoke(
                core.partitions().stream()
                        .filter(one -> partitions.contains(one.partition()))
                        .toList(),
                () -> {
                    partitions.forEach(core::remove);
                    membership.core.givenUp(partitions);
                },
                () -> {
                    membership.perform(membership.core.released(member, partitions, run.now()));
                    then.run();
                });
    }

    private void poll() {
        membership.perform(membership.core.polled(run.now()));
        PartitionChanges changes = membership.core.changes();
        if (!changes.lost().isEmpty()) {
            run.ledger.count("lost assignments");
            changes.lost().forEach(core::remove);
            lost();
        }
        changes.assigned().forEach(partition -> core.assign(partition, membership.core.topicId(partition)));
        if (!changes.revoked().isEmpty()) {
            run.ledger.count("revocations");
            giveUp(changes.revoked(), () -> {});
            return;
        }
        core.maintain(run.now());
        for (PartitionPosition partition : core.partitions()) {
            ErrorDetails failure = partition.takeFailure();
            if (failure != null) { // The application reports it, and continues where the records begin.
                reportLoss(partition.partition(), failure.message());
                partition.seek(Start.EARLIEST);
            } else if (partition.isReading()) {
                Position position = partition.position();
                run.log(position.topicId(), partition.partition().partition())
                        .filter(log -> log.divergence(position) == null)
                        .ifPresent(log -> run.ledger.started(log, Math.min(log.end(), position.offset())));
                if (run.random.chance(0.5)) {
                    fetch(partition);
                }
            }
        }
    }

    /** The reader and the leader may both be late to learn that the topic is gone. */
    private void fetch(PartitionPosition partition) {
        List<ModelLog> known = run.lateView();
        if (known.isEmpty()) {
            return;
        }
        if (!partition.belongsTo(known.get(0).topicId)) {
            partition.topicReplaced();
            return;
        }
        if (partition.partition().partition() >= known.size()) {
            return;
        }
        ModelLog log = known.get(partition.partition().partition());
        Position from = partition.position();
        Position agreed = log.divergence(from);
        if (agreed != null) {
            run.ledger.count("truncations found");
            partition.truncated(agreed.offset(), agreed.leaderEpoch(), error(ErrorReason.ERROR_REASON_LOG_TRUNCATED));
        } else if (from.offset() < log.start || from.offset() > log.end()) {
            partition.outOfRange(error(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE));
        } else {
            take(
                    partition,
                    log,
                    (int) from.offset(),
                    Math.min(log.end(), (int) from.offset() + 1 + run.random.nextInt(8)));
        }
    }

    private void take(PartitionPosition partition, ModelLog log, int from, int end) {
        List<ConsumerRecord<Void, Long>> records = new ArrayList<>();
        for (int offset = from; offset < end; offset++) {
            ModelLog.Entry entry = log.entries.get(offset);
            if (entry.id() != 0) {
                records.add(new ConsumerRecord<>(
                        GroupHost.TOPIC, log.partition, offset, 0, entry.epoch(), null, entry.id(), List.of()));
            }
        }
        if (!records.isEmpty()) {
            partition.returned(records);
            for (int i = 0; i < records.size(); i++) {
                calls.add(new Call(
                        partition, partition.lastReturned(), i, records.get(i).value()));
            }
        }
        partition.passed(end, log.at(end).leaderEpoch());
    }

    private static ErrorDetails error(ErrorReason reason) {
        return NodeErrors.details(reason, reason.name(), Outcome.OUTCOME_NOT_APPLIED);
    }

    /** Commits the finished records now and then, without waiting. */
    final void commitSometimes() {
        if (!membership.isCommitting() && run.random.chance(0.05)) {
            membership.commit(membership.core.memberId(), core.commitProgress(), unused -> {});
        }
    }

    // ---- the core's port

    @Override
    public final void fetchCommitted(List<Question> questions) {
        for (Question question : questions) {
            var name = PartitionName.newBuilder()
                    .setTopic(GroupHost.TOPIC)
                    .setPartition(question.partition().partition());
            membership.send(() -> run.host
                    .coordinator
                    .stablePositions(GroupHost.GROUP, List.of(name.build()))
                    .whenComplete((found, failure) -> membership.reply(() -> {
                        CommittedOffset offset = found == null ? null : found.get(0);
                        if (offset == null || offset.hasError()) {
                            question.failed(null, run.now());
                        } else {
                            question.answer(offset.getOffset() < 0 ? null : GroupHost.position(offset), run.now());
                        }
                    })));
        }
    }

    @Override
    public final void lookUp(List<Question> questions) {
        for (Question question : questions) {
            membership.send(() -> {
                List<ModelLog> known = run.lateView();
                int number = question.partition().partition();
                ModelLog log = number < known.size() ? known.get(number) : null;
                if (log == null) {
                    membership.reply(() -> question.failed(null, run.now()));
                } else {
                    Position found = log.at(question.start() instanceof Start.Latest ? log.end() : log.start);
                    membership.reply(() -> question.answer(found, run.now()));
                }
            });
        }
    }

    @Override
    public void store(Commit starts, List<Question> questions) {
        run.ledger.count("starts stored");
        membership.commit(membership.core.memberId(), starts, isStored -> {
            if (!isStored) {
                questions.forEach(question -> question.failed(null, run.now()));
            }
        });
    }

    @Override
    public final void jumped(TopicPartition partition) {} // Nothing is prefetched.

    @Override
    public final void reportLoss(TopicPartition partition, String message) {
        run.log(core.get(partition).topicId(), partition.partition()).ifPresent(run.ledger::lossReported);
    }
}
