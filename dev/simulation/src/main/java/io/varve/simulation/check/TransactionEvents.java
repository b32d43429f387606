// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.record.BatchKeys;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.nio.ByteBuffer;
import java.util.List;

/** What nodes and clients tell the checks about transactions and conditional appends, when it happens. Calls never change the world. */
public interface TransactionEvents {
    // ---- nodes

    /** A replica stages a transactional batch or a marker. The buffer stays with the caller. */
    void staged(long batchId, ByteBuffer batch);

    /** A replica stages a batch of the transaction coordinator's log. The buffer stays with the caller. */
    void stagedByCoordinator(long batchId, ByteBuffer batch);

    /** The leader of this epoch answers a request for the last stable offset. */
    void stableServed(LogId id, int leaderEpoch, long offset);

    // ---- producers

    /** InitProducerId was answered with this identity, which fences the earlier ones. */
    void initialized(ProducerIdAndEpoch producer);

    /** Returns the number of the new transaction. Its committed offsets carry metadata that starts with this number and a space. */
    int begins(String transactionalId, ProducerIdAndEpoch producer, boolean v2);

    /** The transaction sends this batch, for the first time or again. */
    void writes(int transaction, long batchId);

    /** The transaction holds the output for the input offsets from {@code from} to {@code to}, which is exclusive. */
    void transforms(int transaction, LogId input, long from, long to);

    /** The group coordinator has acknowledged the transaction's offsets. */
    void offsetsAcknowledged(int transaction);

    /** A request of the transaction is, or may be, still on its way while the producer goes on (T8). */
    void leftUnanswered(int transaction);

    /** The producer sends its first request to commit. */
    void commits(int transaction);

    /** The commit was acknowledged, or it was refused with the outcome NOT_APPLIED. */
    void commitAnswered(int transaction, boolean acknowledged);

    /** A conditional batch is sent. */
    void expects(long batchId, long endOffset);

    /** A conditional batch got a final refusal (T28). */
    void conditionRefused(LogId id, long batchId);

    /** A batch of a writer of keys is sent. */
    void keysSent(long batchId, BatchKeys keys);

    /** Such a batch is stored, or got a final refusal (T36). */
    void keysAnswered(int writer, LogId id, long batchId, boolean isStored);

    /** Whether a permitted loss has removed the transaction's decision, its offsets or their marker. */
    boolean isLost(int transaction);

    // ---- readers

    /** A leader of this epoch has told a reader the last stable offset. */
    void stableSeen(LogId id, int leaderEpoch, long offset);

    /**
     * A committed reader has moved from offset {@code from} to offset {@code to}.
     *
     * @param visible the batches that it passed to its application
     */
    void read(LogId id, int leaderEpoch, long from, long to, List<BatchSeen> visible);

    /** The group whose offsets this transactional id commits has answered a fetch of its stable offset, or has refused it as unstable (T22). */
    void offsetFetched(String transactionalId, boolean isStable);

    // ---- time

    /** All faults are healed. */
    void faultsEnded();

    /** The longest transaction timeout plus 20 s has passed since {@link #faultsEnded}. */
    void deadlinePassed();

    /** This id is expected to commit a transaction that begins after the faults have ended. */
    void expectsProgress(String transactionalId);
}
