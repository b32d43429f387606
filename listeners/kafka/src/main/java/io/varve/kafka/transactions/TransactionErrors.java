// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.transactions;

import io.varve.broker.error.BrokerException;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.proto.v1.Error;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Maps the transaction coordinator's errors to those that a client expects in its version of a request. */
public final class TransactionErrors {
    private static final short FIRST_INIT_WITH_FENCED = 4;
    private static final short FIRST_OTHER_WITH_FENCED = 2;
    private static final short FIRST_PRODUCE_WITH_ABORTABLE = 11;

    /** From this version on, a write adds its partition to the transaction (T10). */
    public static final short FIRST_PRODUCE_OF_V2 = 12;

    private TransactionErrors() {}

    /** Answers a request to the coordinator with the operation's result, or with its error. */
    static <T> void answer(Call call, CompletableFuture<T> operation, Function<T, ApiMessage> response) {
        var unused = operation.whenComplete((result, failure) -> {
            if (failure == null) {
                call.answer(response.apply(result));
            } else {
                call.fail(ofCoordinator(BrokerException.errorOf(failure), call).exception());
            }
        });
    }

    /**
     * As in Kafka, a producer whose transaction has timed out counts as fenced. Kafka Streams recovers from that error, but not from
     * TRANSACTION_ABORTABLE or INVALID_TXN_STATE (T6).
     */
    static Errors ofCoordinator(Error error, Call call) {
        short firstWithFenced =
                call.key() == ApiKeys.INIT_PRODUCER_ID ? FIRST_INIT_WITH_FENCED : FIRST_OTHER_WITH_FENCED;
        return switch (error.getReason()) {
            case ERROR_REASON_PRODUCER_FENCED, ERROR_REASON_TRANSACTION_ABORTABLE ->
                call.version() >= firstWithFenced ? Errors.PRODUCER_FENCED : Errors.INVALID_PRODUCER_EPOCH;
            case ERROR_REASON_NOT_COORDINATOR,
                    ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS,
                    ERROR_REASON_CONCURRENT_TRANSACTIONS -> Codes.of(error);
            // T3: older clients treat every other retriable code as fatal.
            default -> error.getRetriable() ? Errors.COORDINATOR_NOT_AVAILABLE : Codes.of(error);
        };
    }

    /** Returns the code for a transactional batch that is not in the log. */
    public static Errors ofBatch(Error error, short produceVersion) {
        return switch (error.getReason()) {
            case ERROR_REASON_PRODUCER_FENCED, ERROR_REASON_TRANSACTION_ABORTABLE -> Errors.INVALID_PRODUCER_EPOCH;
            case ERROR_REASON_INVALID_TXN_STATE ->
                produceVersion >= FIRST_PRODUCE_WITH_ABORTABLE
                        ? Errors.TRANSACTION_ABORTABLE
                        : Errors.INVALID_TXN_STATE;
            // In V2, Kafka too requires a first sequence of 0, and reports it with this code.
            case ERROR_REASON_UNKNOWN_PRODUCER_ID ->
                produceVersion >= FIRST_PRODUCE_OF_V2
                        ? Errors.OUT_OF_ORDER_SEQUENCE_NUMBER
                        : Errors.UNKNOWN_PRODUCER_ID;
            // Every client retries NOT_ENOUGH_REPLICAS, and does not refresh its metadata for it.
            case ERROR_REASON_CONCURRENT_TRANSACTIONS ->
                produceVersion >= FIRST_PRODUCE_OF_V2 ? Errors.CONCURRENT_TRANSACTIONS : Errors.NOT_ENOUGH_REPLICAS;
            case ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                    ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS,
                    ERROR_REASON_NOT_COORDINATOR -> Errors.NOT_ENOUGH_REPLICAS;
            default -> Codes.notStored(error.getReason());
        };
    }
}
