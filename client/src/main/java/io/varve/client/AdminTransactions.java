// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/**
 * Administrative operations for transactional ids and their transactions. Obtain an instance from
 * {@link Admin#transactions}. {@link Admin} describes failures, retries and threads. <i>Thread-safe.</i>
 */
public interface AdminTransactions {
    /**
     * Lists the transactional ids in ascending order, without their partitions. If a coordinator cannot be reached, its
     * ids are omitted and {@link Listed#errors} reports the failure.
     */
    CompletableFuture<Listed<TransactionDescription>> list();

    /**
     * Lists the ids that are in one of the given states. Otherwise equivalent to {@link #list()}.
     *
     * @throws IllegalArgumentException if the states include {@link TransactionState#UNKNOWN}
     */
    CompletableFuture<Listed<TransactionDescription>> list(Collection<TransactionState> states);

    /** Lists the ids that have one of the given producer ids, such as those that {@link #listOpen} returns. */
    CompletableFuture<Listed<TransactionDescription>> listByProducerIds(Collection<Long> producerIds);

    /** Describes a transactional id and its latest transaction. The future fails if the id does not exist. */
    CompletableFuture<TransactionDescription> describe(String transactionalId);

    /**
     * Aborts the open transaction of a transactional id, as its timeout would. The future fails with
     * {@link io.varve.client.errors.InvalidTxnStateException} if no transaction is open or a commit has been decided.
     */
    CompletableFuture<Void> abort(String transactionalId);

    /** Lists the transactions that are open in a partition. The oldest one determines its last stable offset. */
    CompletableFuture<OpenTransactions> listOpen(TopicPartition partition);

    /**
     * Aborts a transaction in one partition, without its coordinator. Use it only for a transaction that the coordinator
     * no longer knows after an unclean recovery, because any other one could still commit in its other partitions.
     */
    CompletableFuture<Void> abortHanging(TopicPartition partition, long producerId, int producerEpoch);
}
