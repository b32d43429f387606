// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.transactions;

import io.varve.broker.transaction.TransactionOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;

/** Commits or aborts a transaction (T6). From version 5, the producer takes its next id and epoch from the response. */
public record EndTxn(TransactionOperations transactions) implements Handler<EndTxnRequestData> {
    private static final short FIRST_VERSION_OF_V2 = 5;

    @Override
    public void handle(Call call, EndTxnRequestData request) {
        var producer = new ProducerIdAndEpoch(request.producerId(), request.producerEpoch());
        boolean isV2 = call.version() >= FIRST_VERSION_OF_V2;
        TransactionErrors.answer(
                call,
                transactions.end(call.caller(), request.transactionalId(), producer, request.committed(), isV2),
                next -> new EndTxnResponseData().setProducerId(next.id()).setProducerEpoch(next.epoch()));
    }
}
