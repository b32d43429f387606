// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.transactions;

import io.varve.broker.transaction.TransactionOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;

/** Adds a group's partition of the offsets topic to a V1 producer's transaction. */
public record AddOffsetsToTxn(TransactionOperations transactions) implements Handler<AddOffsetsToTxnRequestData> {

    @Override
    public void handle(Call call, AddOffsetsToTxnRequestData request) {
        var producer = new ProducerIdAndEpoch(request.producerId(), request.producerEpoch());
        TransactionErrors.answer(
                call,
                transactions.addOffsets(call.caller(), request.transactionalId(), producer, request.groupId()),
                added -> new AddOffsetsToTxnResponseData());
    }
}
