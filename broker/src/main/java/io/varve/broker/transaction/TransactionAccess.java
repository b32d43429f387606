// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.transaction;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;

/** The checks that precede every use of a transactional id (T23). Each throws a {@link BrokerException}. */
public final class TransactionAccess {
    private TransactionAccess() {}

    /** For everything that a producer does under the id. */
    public static void requireWrite(Caller caller, String id) {
        require(caller, Operation.OPERATION_WRITE, id);
    }

    static void require(Caller caller, Operation operation, String id) {
        caller.require(operation, Resource.RESOURCE_TRANSACTIONAL_ID, id);

        if (id.isEmpty() || id.length() > TransactionSettings.ID_LENGTH_MAX) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "a transactional id must have 1 to " + TransactionSettings.ID_LENGTH_MAX
                            + " characters, but this one has " + id.length());
        }
    }

    /** Converts the producer of a native request, whose epoch is wider than a batch's. */
    public static ProducerIdAndEpoch producer(long id, int epoch) {
        if (id < 0 || epoch < 0 || epoch > Short.MAX_VALUE) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "producer_id must be 0 or more and producer_epoch from 0 to " + Short.MAX_VALUE + ", but they are "
                            + id + " and " + epoch);
        }
        return new ProducerIdAndEpoch(id, (short) epoch);
    }
}
