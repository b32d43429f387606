// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.record.CoordinatorPosition;
import org.jspecify.annotations.Nullable;

/** One producer's transaction in one log, from its first record until its marker is committed. <i>Confined to the partition loop.</i> */
public final class Transaction {
    static final long NO_MARKER = Long.MAX_VALUE;

    final long producerId;
    final short producerEpoch;
    final long firstOffset;
    final long startMillis;
    long markerOffset = NO_MARKER;
    private @Nullable CoordinatorPosition admission;

    Transaction(long producerId, short producerEpoch, long firstOffset, long startMillis) {
        this.producerId = producerId;
        this.producerEpoch = producerEpoch;
        this.firstOffset = firstOffset;
        this.startMillis = startMillis;
    }

    public short producerEpoch() {
        return producerEpoch;
    }

    public long firstOffset() {
        return firstOffset;
    }

    /** The position at which the coordinator admitted the first batch (T11). It is never stored, so it is null unless this replica asked. */
    public @Nullable CoordinatorPosition admission() {
        return admission;
    }

    public void admittedAt(CoordinatorPosition position) {
        admission = position;
    }

    @Override
    public String toString() {
        return "transaction of epoch " + producerEpoch + " from " + firstOffset;
    }
}
