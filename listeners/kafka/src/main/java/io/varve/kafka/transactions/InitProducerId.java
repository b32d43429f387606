// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.transactions;

import io.varve.broker.Broker;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Gives an idempotent producer an id, or starts an instance of a transactional one (T5). From version 3, a producer can ask for its next epoch. */
public record InitProducerId(Broker broker) implements Handler<InitProducerIdRequestData> {

    private static final long CUT_OFF_WAIT_MILLIS = 500;

    @Override
    public void handle(Call call, InitProducerIdRequestData request) {
        if (request.transactionalId() == null) {
            idempotent(call, request);
            return;
        }
        TransactionErrors.answer(
                call,
                broker.transactions()
                        .init(
                                call.caller(),
                                request.transactionalId(),
                                request.transactionTimeoutMs(),
                                identity(request)),
                producer -> new InitProducerIdResponseData()
                        .setProducerId(producer.id())
                        .setProducerEpoch(producer.epoch()));
    }

    private void idempotent(Call call, InitProducerIdRequestData request) {
        var next = broker.data().producerIds().of(call.caller());
        var unused = identity(request); // It must be valid, but an idempotent producer always gets a new id.
        var producerId = next.get();
        if (broker.data().progress().superseded()) { // P69: after an error, the client would ask this node again.
            Runnable leave = () -> {
                if (!producerId.isDone() || producerId.isCompletedExceptionally()) {
                    call.connection().network().close();
                }
            };
            call.connection().schedule(leave, CUT_OFF_WAIT_MILLIS);
        }
        call.answer(producerId.handle((id, failure) -> failure == null
                ? new InitProducerIdResponseData().setProducerId(id).setProducerEpoch((short) 0)
                : new InitProducerIdResponseData()
                        .setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code()))); // Clients retry it.
    }

    private static @Nullable ProducerIdAndEpoch identity(InitProducerIdRequestData request) {
        boolean isNew = request.producerId() == RecordBatch.NO_PRODUCER_ID;
        if (isNew != (request.producerEpoch() == RecordBatch.NO_PRODUCER_EPOCH)) {
            throw Errors.INVALID_REQUEST.exception("producer id " + request.producerId() + ", epoch "
                    + request.producerEpoch() + ": either both must be set or both must be -1");
        }
        return isNew ? null : new ProducerIdAndEpoch(request.producerId(), request.producerEpoch());
    }
}
