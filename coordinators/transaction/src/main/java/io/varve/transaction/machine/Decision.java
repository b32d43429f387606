// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import io.varve.proto.v1.EndCause;
import io.varve.record.TransactionMarker;

/**
 * The outcome of a transaction. <i>Immutable.</i>
 *
 * @param writer the identity that the transaction's writes used
 * @param next the identity for the next transaction
 * @param offset the offset of a record that contains this decision; it is not stored, and it tells equal decisions of V1 transactions apart
 */
record Decision(ProducerIdAndEpoch writer, ProducerIdAndEpoch next, boolean commit, EndCause cause, long offset) {
    boolean raisedEpoch() {
        return !writer.equals(next);
    }

    TransactionMarker marker(int coordinatorEpoch) {
        short epoch = raisedEpoch() ? writer.nextEpoch().epoch() : writer.epoch();
        return new TransactionMarker(writer.id(), epoch, commit, coordinatorEpoch);
    }
}
