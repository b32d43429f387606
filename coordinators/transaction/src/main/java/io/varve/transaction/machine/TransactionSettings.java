// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import io.varve.coordinator.CoordinatorTopic;
import java.time.Duration;

/**
 * The limits of the transaction coordinator. <i>Immutable.</i>
 *
 * @param maxTimeout the longest timeout that a producer may ask for
 * @param idExpiry how long an idle transactional id is kept
 * @param expiryCheck how often idle ids are looked for
 * @param idsPerShard the most ids in one shard; a further one replaces the id that has been idle for the longest time
 */
public record TransactionSettings(Duration maxTimeout, Duration idExpiry, Duration expiryCheck, int idsPerShard) {
    public static final CoordinatorTopic TOPIC = new CoordinatorTopic("__transactions", 16, "transaction");

    /** The longest transactional id, in characters. */
    public static final int ID_LENGTH_MAX = 1024;

    public static final TransactionSettings DEFAULT =
            new TransactionSettings(Duration.ofHours(1), Duration.ofDays(7), Duration.ofMinutes(10), 16_384);
}
