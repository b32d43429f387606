// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.broker.data.ProducerIds;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Ids for idempotent producers. */
public final class InitProducerId implements Handler<InitProducerIdRequestData> {
    private final ProducerIds ids;

    public InitProducerId(ProducerIds ids) {
        this.ids = ids;
    }

    @Override
    public void handle(Call call, InitProducerIdRequestData request) {
        var next = ids.of(call.caller());
        if (request.transactionalId() != null) {
            throw Errors.INVALID_REQUEST.exception("transactions are not supported: remove transactional.id");
        }
        if ((request.producerId() == RecordBatch.NO_PRODUCER_ID)
                != (request.producerEpoch() == RecordBatch.NO_PRODUCER_EPOCH)) {
            throw Errors.INVALID_REQUEST.exception("producer id " + request.producerId() + ", epoch "
                    + request.producerEpoch() + ": either both must be set or both must be -1");
        }
        call.answer(next.get()
                .handle((id, failure) -> failure == null
                        ? new InitProducerIdResponseData().setProducerId(id).setProducerEpoch((short) 0)
                        : new InitProducerIdResponseData()
                                .setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code()))); // clients try that again
    }
}
