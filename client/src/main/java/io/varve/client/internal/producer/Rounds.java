// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import java.util.ArrayDeque;

/**
 * Paces the batches that are not full on their way to a busy node. A node's cost is mostly per batch, so records should
 * wait in open batches, which still grow, and not in the node's queues. Such batches leave together, in rounds, and only
 * two rounds are in flight. <i>Confined to the core's thread.</i>
 */
final class Rounds {
    static final int MAX_IN_FLIGHT = 2;
    static final int MAX_BYTES = 1 << 20;

    /** Limits how long stalled partitions can delay the next round. */
    static final long TIMEOUT_NANOS = 200_000_000;

    /** The batches that were sealed together. */
    static final class Round {
        private final long endNanos;
        private int batches;
        private int answered;
        private long bytes;

        private Round(long endNanos) {
            this.endNanos = endNanos;
        }

        void add(Batch batch) {
            batch.round = this;
            batches++;
            bytes += batch.sizeBytes();
        }

        void answered() {
            answered++;
        }

        boolean isFull() {
            return bytes >= MAX_BYTES;
        }

        /** Half of the answers are enough, so that a slow partition does not set the pace for the others. */
        private boolean isAnswered() {
            return 2 * answered >= batches;
        }
    }

    private final ArrayDeque<Round> inFlight = new ArrayDeque<>();

    /** Returns when the next round may begin unless answers come first, or {@code Long.MIN_VALUE} for at once. */
    long nextNanos() {
        inFlight.removeIf(Round::isAnswered);
        return inFlight.size() < MAX_IN_FLIGHT ? Long.MIN_VALUE : inFlight.element().endNanos;
    }

    Round begin(long now) {
        if (inFlight.size() == MAX_IN_FLIGHT) {
            inFlight.remove();
        }
        Round round = new Round(now + TIMEOUT_NANOS);
        inFlight.add(round);
        return round;
    }
}
