// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.broker.error.BrokerException;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.proto.v1.Error;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Maps the failures of the requests for a share group's offsets, which are all safe to repeat (Q21). */
final class OffsetErrors {
    private OffsetErrors() {}

    /** Kafka's admin client repeats these requests only after the errors of a coordinator. */
    static Throwable ofGroup(Throwable failure) {
        Error error = BrokerException.errorOf(failure);
        return error.getRetriable()
                ? Errors.COORDINATOR_NOT_AVAILABLE.exception(Codes.describe(error))
                : Codes.toKafka(failure);
    }

    static void answer(Call call, CompletableFuture<? extends ApiMessage> response) {
        call.answer(response.exceptionallyCompose(failure -> CompletableFuture.failedFuture(ofGroup(failure))));
    }
}
