// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

/**
 * A snapshot of one idempotent producer's state in a partition. <i>Immutable.</i>
 *
 * @param lastSequence the sequence of its newest record in its epoch, or -1
 * @param lastSeenMillis when its newest batch arrived
 * @param coordinatorEpoch the coordinator epoch of its last marker, or -1
 * @param transactionFirstOffset the first offset of its open transaction, or -1
 */
public record ProducerView(
        long producerId,
        short epoch,
        int lastSequence,
        long lastSeenMillis,
        int coordinatorEpoch,
        long transactionFirstOffset) {}
