// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A transactional id and its latest transaction. <i>Immutable.</i>
 *
 * @param coordinatorId the id of the coordinator's node
 * @param endCause what ended the most recent transaction that has ended; empty if none has
 * @param partitions the partitions of an open transaction, or those that still lack their marker; empty in a listing
 */
public record TransactionDescription(
        String transactionalId,
        TransactionState state,
        long producerId,
        int producerEpoch,
        int coordinatorId,
        Times times,
        Optional<EndCause> endCause,
        List<Partition> partitions) {

    public TransactionDescription {
        partitions = List.copyOf(partitions);
    }

    /** What ended a transaction. */
    public enum EndCause {
        /** A cause that this version of the client does not know. */
        UNKNOWN,
        /** The producer committed or aborted it. */
        PRODUCER,
        /** It was open for longer than its timeout. */
        TIMEOUT,
        /** Another producer started with the same transactional id. */
        FENCED,
        /** An operator aborted it. */
        OPERATOR
    }

    /**
     * The times of a transactional id.
     *
     * @param timeout how long a transaction may stay open
     * @param start when the latest transaction began; empty in the state {@link TransactionState#EMPTY}
     * @param lastUpdate when the id was last used
     */
    public record Times(Duration timeout, Optional<Instant> start, Instant lastUpdate) {}

    /**
     * A partition that takes part in the transaction.
     *
     * @param markerProblem why the latest attempt to write the marker failed; empty if none has failed
     */
    public record Partition(TopicPartition partition, String markerProblem) {}
}
