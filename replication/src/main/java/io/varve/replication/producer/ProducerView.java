// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

/**
 * What is known of one idempotent producer of a partition. *Immutable.*
 *
 * @param lastSequence of the newest record that it sent in its epoch, or -1
 * @param lastSeenMillis when its newest batch came
 * @param coordinatorEpoch that of its last marker, or -1
 * @param transactionFirstOffset the first offset of its open transaction, or -1
 */
public record ProducerView(
        long producerId,
        short epoch,
        int lastSequence,
        long lastSeenMillis,
        int coordinatorEpoch,
        long transactionFirstOffset) {}
