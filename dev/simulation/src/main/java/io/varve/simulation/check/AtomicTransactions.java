// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.MetadataImage;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.StoredPartitions;
import io.varve.proto.coordinator.v1.TransactionRecord;
import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.TransactionState;
import io.varve.simulation.check.TransactionTruth.Outcome;
import io.varve.simulation.check.TransactionTruth.Transaction;
import io.varve.simulation.check.TransactionTruth.Write;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A transaction has one outcome, which is the coordinator's committed decision (I31), and its producer is told no other (I32). A fenced producer commits
 * nothing (I35), and the committed transactions of a transformer cover its input exactly once (I37).
 */
final class AtomicTransactions extends Invariant {
    private final TransactionTruth truth;
    private final Map<Long, Short> initializedEpochs = new HashMap<>(); // by producer id
    private final Set<Long> sentAfterFencing = new HashSet<>(); // batch ids
    private final Set<Transaction> ongoing = new HashSet<>();
    private final Map<LogId, Transaction> lastTransformers = new HashMap<>(); // by input

    AtomicTransactions(Evidence evidence) {
        super("I31", evidence);
        this.truth = evidence.transactions;
    }

    // ---- producers

    void initialized(ProducerIdAndEpoch producer) {
        initializedEpochs.merge(producer.id(), producer.epoch(), (a, b) -> a > b ? a : b);
    }

    private boolean isFenced(Transaction transaction) {
        return transaction.producer.epoch() < initializedEpochs.getOrDefault(transaction.producer.id(), (short) 0);
    }

    void writes(Transaction transaction, long batchId) {
        if (truth.writer(batchId) == null && isFenced(transaction)) {
            sentAfterFencing.add(batchId);
        }
    }

    void offsetsAcknowledged(Transaction transaction) {
        if (!transaction.hasStoredOffsets && !truth.areOffsetsLost(transaction)) {
            report("I32", transaction, null, "had its offsets acknowledged, but they are not committed in any log");
        }
    }

    void commitAnswered(Transaction transaction, boolean acknowledged) {
        transaction.isCommitRefused = !acknowledged;
        if (acknowledged != (transaction.decision == Outcome.COMMITTED)) {
            report(
                    "I32",
                    transaction,
                    null,
                    "had its commit " + (acknowledged ? "acknowledged" : "refused") + ", but it is "
                            + transaction.decision + " in the coordinator's log");
        }
    }

    // ---- logs

    @Override
    void committed(MetadataImage now) {
        truth.imageCommitted(now, evidence.partitions());
    }

    @Override
    void elected(ReplicaMirror leader, ReplicaView view) {
        if (truth.isCoordinatorPartition(leader.id()) && leader.partition.committed.size() > 0) {
            truth.count("coordinator failovers");
        }
    }

    @Override
    void forgiven(PartitionTruth partition) {
        truth.cut(partition);
    }

    @Override
    void advanced(ReplicaMirror leader, ReplicaView view, int fromIndex) {
        PartitionTruth partition = leader.partition;
        for (int i = fromIndex; i < partition.committed.size(); i++) {
            BatchSeen batch = partition.committed.at(i);
            for (TransactionRecord record : truth.coordinatorRecords(batch.batchId())) {
                truth.issued(partition, record.getProducer().getId());
                recorded(record, batch.baseOffset());
            }
            truth.committed(partition.id, batch).forEach(write -> ended(partition.id, write, batch));
            Transaction writer = truth.writer(batch.batchId());
            if (writer != null) {
                stored(partition.id, batch, writer);
            }
        }
    }

    private void stored(LogId id, BatchSeen batch, Transaction writer) {
        writer.hasStoredOffsets |= truth.isOffsetsPartition(id);
        if (sentAfterFencing.contains(batch.batchId())) {
            report("I35", writer, id, "was fenced before it sent " + batch + ", which is stored");
        } else if (!writer.partitions.contains(id)) {
            report("I31", writer, id, "has stored " + batch + ", but its coordinator does not list the partition");
        }
    }

    private void ended(LogId id, Write write, BatchSeen marker) {
        if (!evidence.partition(id).losses().isEmpty() && isChecked(write.transaction, id)) {
            truth.count("outcomes checked after a loss");
        }
        if (write.outcome != write.transaction.decision) {
            report(
                    "I31",
                    write.transaction,
                    id,
                    "is " + write.transaction.decision + " in the coordinator's log, but the marker at offset "
                            + marker.baseOffset() + " says that " + write.batch + " is " + write.outcome);
        }
    }

    private void recorded(TransactionRecord record, long offset) {
        if (record.getState() == TransactionState.TRANSACTION_STATE_ONGOING) {
            Transaction transaction = truth.latest(record.getProducer());
            if (transaction != null) {
                opened(transaction, record);
            }
        } else if (record.hasDecision()) {
            Transaction transaction = truth.latest(record.getDecision().getWriter());
            if (transaction != null && ongoing.remove(transaction) && transaction.decision == Outcome.UNDECIDED) {
                truth.count(
                        record.getDecision().getCommit()
                                ? "commits"
                                : abortName(record.getDecision().getCause()));
                transaction.decisionOffset = offset;
                decided(transaction, record.getDecision().getCommit());
            }
        }
    }

    private static String abortName(EndCause cause) {
        return switch (cause) {
            case END_CAUSE_TIMEOUT -> "aborts by timeout";
            case END_CAUSE_FENCED -> "aborts by fencing";
            case END_CAUSE_OPERATOR -> "aborts by an operator";
            default -> "aborts by the producer";
        };
    }

    private void opened(Transaction transaction, TransactionRecord record) {
        if (transaction.decision != Outcome.UNDECIDED) {
            transaction.isReopened = !transaction.isV2 && transaction.hasUnansweredRequest; // T8
            report("I31", transaction, null, "is open again after it was " + transaction.decision);
        }
        ongoing.add(transaction);
        for (StoredPartitions topic : record.getPartitionsList()) {
            UUID topicId = Uuids.fromBytes(topic.getTopicId());
            topic.getPartitionsList().forEach(partition -> transaction.partitions.add(new LogId(topicId, partition)));
        }
    }

    private void decided(Transaction transaction, boolean commit) {
        transaction.decision = Outcome.of(commit);
        if (!commit) {
            return;
        }
        if (!transaction.isCommitRequested) {
            report("I32", transaction, null, "is committed, but its producer has not asked for that");
        } else if (transaction.isCommitRefused) {
            report("I32", transaction, null, "is committed after its commit was finally refused");
        } else if (isFenced(transaction)) {
            report("I35", transaction, null, "is committed after its fencing was acknowledged");
        }
        TransactionTruth.Input input = transaction.input;
        if (input != null) {
            truth.count("commits with offsets");
            Transaction last = lastTransformers.put(input.id(), transaction);
            long end = last == null ? 0 : Objects.requireNonNull(last.input).to();
            int since = Math.min(transaction.number, last == null ? 0 : last.number);
            if (input.from() != end && !isOffsetInDoubt(input.id(), since)) {
                report(
                        "I37",
                        transaction,
                        input.id(),
                        "commits the output for the offsets from " + input.from()
                                + ", but the committed output ends at offset " + end);
            }
        }
    }

    /** Whether a loss has affected a transformer from this transaction on. The next unaffected commit ends the doubt. */
    private boolean isOffsetInDoubt(LogId input, int firstTransaction) {
        return truth.transactions().stream()
                .skip(firstTransaction)
                .anyMatch(one -> one.input != null
                        && (truth.isDecisionLost(one) || truth.areOffsetsLost(one) || truth.isLost(one, input)));
    }

    private boolean isChecked(Transaction transaction, @Nullable LogId id) {
        return !truth.isExempt(transaction) && (id == null || !truth.isLost(transaction, id));
    }

    private void report(String invariant, Transaction transaction, @Nullable LogId id, String text) {
        if (isChecked(transaction, id)) {
            evidence.report(invariant, id, transaction + " " + text);
        }
    }
}
