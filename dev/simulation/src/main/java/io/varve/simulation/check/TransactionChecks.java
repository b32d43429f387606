// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.record.BatchKeys;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;

/** Passes the events of transactions to the truth and to the invariants I31 to I38 and L10. */
final class TransactionChecks implements TransactionEvents {
    private final Evidence evidence;
    private final TransactionTruth truth;
    private final AtomicTransactions atomicity;
    private final CommittedReads reads;
    private final ConditionsHold conditions;
    private final KeysUnchanged keys;
    private final TransactionsEnd liveness;
    private boolean haveFaultsEnded;

    TransactionChecks(Evidence evidence) {
        this.evidence = evidence;
        this.truth = evidence.transactions;
        this.atomicity = new AtomicTransactions(evidence);
        this.reads = new CommittedReads(evidence);
        this.conditions = new ConditionsHold(evidence);
        this.keys = new KeysUnchanged(evidence);
        this.liveness = new TransactionsEnd(evidence);
    }

    /** Returns the others, followed by the invariants of transactions. */
    List<Invariant> after(List<Invariant> others) {
        return Stream.concat(others.stream(), Stream.of(atomicity, reads, conditions, keys))
                .toList();
    }

    /** Returns what is missing at the end of a run (L10). */
    List<Violation> missing() {
        return liveness.missing();
    }

    /** Whether the transactions from the time of the faults have ended, and their producers have resumed. */
    boolean haveResumed() {
        return liveness.stalled().isEmpty()
                && liveness.unfinished(transaction -> !transaction.beganAfterFaults)
                        .isEmpty();
    }

    @Override
    public boolean isLost(int transaction) {
        TransactionTruth.Transaction one = truth.transaction(transaction);
        return truth.isDecisionLost(one) || truth.areOffsetsLost(one);
    }

    @Override
    public void staged(long batchId, ByteBuffer batch) {
        truth.staged(batchId, batch);
    }

    @Override
    public void stagedByCoordinator(long batchId, ByteBuffer batch) {
        truth.stagedByCoordinator(batchId, batch);
    }

    @Override
    public void stableServed(LogId id, int leaderEpoch, long offset) {
        reads.stableServed(evidence.partition(id), leaderEpoch, offset);
    }

    @Override
    public void initialized(ProducerIdAndEpoch producer) {
        atomicity.initialized(producer);
    }

    @Override
    public int begins(String transactionalId, ProducerIdAndEpoch producer, boolean v2) {
        return truth.begin(transactionalId, producer, v2, haveFaultsEnded);
    }

    @Override
    public void writes(int transaction, long batchId) {
        atomicity.writes(truth.transaction(transaction), batchId);
        truth.sent(transaction, batchId);
    }

    @Override
    public void transforms(int transaction, LogId input, long from, long to) {
        truth.transaction(transaction).input = new TransactionTruth.Input(input, from, to);
    }

    @Override
    public void offsetsAcknowledged(int transaction) {
        atomicity.offsetsAcknowledged(truth.transaction(transaction));
    }

    @Override
    public void leftUnanswered(int transaction) {
        truth.transaction(transaction).hasUnansweredRequest = true;
    }

    @Override
    public void commits(int transaction) {
        truth.transaction(transaction).isCommitRequested = true;
    }

    @Override
    public void commitAnswered(int transaction, boolean acknowledged) {
        atomicity.commitAnswered(truth.transaction(transaction), acknowledged);
    }

    @Override
    public void expects(long batchId, long endOffset) {
        conditions.expects(batchId, endOffset);
    }

    @Override
    public void conditionRefused(LogId id, long batchId) {
        conditions.conditionRefused(evidence.partition(id), batchId);
    }

    @Override
    public void keysSent(long batchId, BatchKeys sent) {
        keys.sent(batchId, sent);
    }

    @Override
    public void keysAnswered(int writer, LogId id, long batchId, boolean isStored) {
        keys.answered(writer, id, batchId, isStored, haveFaultsEnded);
    }

    @Override
    public void stableSeen(LogId id, int leaderEpoch, long offset) {
        reads.stableSeen(evidence.partition(id), leaderEpoch, offset);
    }

    @Override
    public void read(LogId id, int leaderEpoch, long from, long to, List<BatchSeen> visible) {
        reads.read(evidence.partition(id), leaderEpoch, from, to, visible);
    }

    @Override
    public void offsetFetched(String transactionalId, boolean isStable) {
        liveness.offsetFetched(transactionalId, isStable);
    }

    @Override
    public void faultsEnded() {
        haveFaultsEnded = true;
    }

    @Override
    public void deadlinePassed() {
        evidence.violations().addAll(liveness.unfinished(transaction -> !transaction.beganAfterFaults));
    }

    @Override
    public void expectsProgress(String transactionalId) {
        liveness.expectsProgress(transactionalId);
    }
}
