// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.PartitionImage;
import io.varve.simulation.check.TransactionTruth.Outcome;
import io.varve.simulation.check.TransactionTruth.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Once the faults have ended, every transaction ends, the LSO passes it, its offsets become stable, and producers commit again (L10). */
final class TransactionsEnd {
    private final Evidence evidence;
    private final TransactionTruth truth;
    private final Set<String> busyIds = new TreeSet<>();
    private final Set<String> unstableIds = new TreeSet<>();

    TransactionsEnd(Evidence evidence) {
        this.evidence = evidence;
        this.truth = evidence.transactions;
    }

    void expectsProgress(String transactionalId) {
        busyIds.add(transactionalId);
    }

    void offsetFetched(String transactionalId, boolean isStable) {
        if (isStable) {
            unstableIds.remove(transactionalId);
        } else {
            unstableIds.add(transactionalId);
        }
    }

    /** Returns a violation for each of the chosen transactions that lacks its decision or a marker. */
    List<Violation> unfinished(Predicate<Transaction> chosen) {
        List<Violation> found = new ArrayList<>();
        Predicate<Transaction> owed = chosen.and(transaction -> !truth.isExempt(transaction));
        truth.transactions().stream()
                .filter(one -> one.decision == Outcome.UNDECIDED && !one.partitions.isEmpty())
                .filter(owed)
                .forEach(one -> found.add(new Violation("L10", null, one + " is still undecided")));
        for (PartitionTruth partition : List.copyOf(evidence.partitions())) {
            truth.writes(partition.id)
                    .open()
                    .filter(write -> !truth.isLost(write.transaction, partition.id) && owed.test(write.transaction))
                    .forEach(write -> found.add(new Violation(
                            "L10",
                            partition.id,
                            write + " has no marker, and the transaction is " + write.transaction.decision)));
        }
        return found;
    }

    /** Returns what is missing at the end of a run. */
    List<Violation> missing() {
        List<Violation> found = unfinished(transaction -> true);
        evidence.partitions().forEach(partition -> checkStableOffset(partition, found));
        found.addAll(stalled());
        return found;
    }

    /** Returns a violation for each producer that has not resumed its work since the faults ended. */
    List<Violation> stalled() {
        List<Violation> found = new ArrayList<>();
        for (String id : busyIds) {
            boolean hasCommitted = truth.transactions().stream()
                    .anyMatch(one -> one.id.equals(id) && one.beganAfterFaults && one.decision == Outcome.COMMITTED);
            if (!hasCommitted) {
                found.add(new Violation("L10", null, id + " has committed nothing since the faults ended"));
            }
        }
        for (String id : unstableIds) {
            if (!hasHangingOffsets(id)) {
                found.add(new Violation("L10", null, "the offset that " + id + " commits is still unstable"));
            }
        }
        return found;
    }

    /** Whether a loss has left offsets without a marker, so that they wait for an operator (T14). */
    private boolean hasHangingOffsets(String id) {
        return List.copyOf(evidence.partitions()).stream()
                .filter(partition -> truth.isOffsetsPartition(partition.id) && !partition.deleted)
                .flatMap(partition -> truth.writes(partition.id).open())
                .map(write -> write.transaction)
                .anyMatch(one -> one.id.equals(id) && (truth.isExempt(one) || truth.areOffsetsLost(one)));
    }

    private void checkStableOffset(PartitionTruth partition, List<Violation> found) {
        PartitionImage image = partition.image;
        ReplicaView leader =
                image == null || partition.deleted ? null : evidence.cluster.replica(image.leader(), partition.id);
        if (leader == null || evidence.userLogs.isObserved(partition.id)) { // L15 covers mirrors.
            return;
        }
        long firstOpen = truth.writes(partition.id)
                .open()
                .mapToLong(write -> write.batch.baseOffset())
                .min()
                .orElse(partition.committed.endOffset());
        long expected = Math.max(firstOpen, leader.logStartOffset());
        if (leader.lastStableOffset() != expected) {
            found.add(new Violation(
                    "L10",
                    partition.id,
                    "the leader's LSO is " + leader.lastStableOffset() + ", but its log says " + expected));
        }
    }
}
