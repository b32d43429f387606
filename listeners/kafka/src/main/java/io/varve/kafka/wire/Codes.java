// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Why something failed, as Kafka's clients know it. */
public final class Codes {

    private Codes() {}

    public static Errors of(ErrorReason reason) {
        if (reason == ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE) {
            return Errors.REQUEST_TIMED_OUT; // what Kafka's own clients see then; it has no code for it
        }
        return Errors.forCode((short) ErrorReasons.of(reason).getKafkaCode());
    }

    public static Errors of(Error error) {
        return of(error.getReason());
    }

    /** What a handler's future failed with, as an exception that has a code. */
    public static Throwable known(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof BrokerException refused) {
            // A denial gets Kafka's own text, because the broker's could reveal the name behind a topic id.
            Errors code = of(refused.error());
            return Caller.isDenial(refused.error()) ? code.exception() : code.exception(sentence(refused.error()));
        }
        return cause instanceof CoordinatorException refused
                ? of(refused.error()).exception(refused.error().getMessage())
                : cause;
    }

    public static @Nullable String sentence(Throwable failure) {
        return known(failure).getMessage();
    }

    /** For people, with the way out. */
    public static String sentence(Error error) {
        return error.getHint().isEmpty() ? error.getMessage() : error.getMessage() + " (" + error.getHint() + ")";
    }

    public static Errors error(Throwable failure) {
        return Errors.forException(known(failure));
    }

    /** For reads and offset queries. Consumers know few errors, so a transient one sends them to the metadata. */
    public static Errors read(Error error) {
        return switch (error.getReason()) {
            case ERROR_REASON_LEADER_NOT_AVAILABLE,
                    ERROR_REASON_NETWORK_EXCEPTION,
                    ERROR_REASON_THROTTLING_QUOTA_EXCEEDED -> Errors.NOT_LEADER_OR_FOLLOWER;
            case ERROR_REASON_INVALID_TOPIC_EXCEPTION -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case ERROR_REASON_LOG_TRUNCATED -> Errors.OFFSET_OUT_OF_RANGE;
            default -> of(error);
        };
    }

    public static short readCode(Throwable failure) {
        return read(BrokerException.errorOf(failure)).code();
    }

    /**
     * Of a batch that is not in the log. Old clients retry few errors and give up at the rest, a producer with all its batches: what passes by itself has a
     * code that they retry.
     */
    public static Errors notStored(ErrorReason reason) {
        return switch (reason) {
            case ERROR_REASON_DISK_FULL -> Errors.KAFKA_STORAGE_ERROR;
            case ERROR_REASON_THROTTLING_QUOTA_EXCEEDED -> Errors.REQUEST_TIMED_OUT;
            case ERROR_REASON_LEADER_NOT_AVAILABLE,
                    ERROR_REASON_NETWORK_EXCEPTION,
                    ERROR_REASON_FENCED_LEADER_EPOCH,
                    ERROR_REASON_UNKNOWN_LEADER_EPOCH -> Errors.NOT_LEADER_OR_FOLLOWER;
            default -> of(reason);
        };
    }

    /** Of a batch that may be in the log: no code that says it is not. */
    public static Errors perhapsStored(ErrorReason reason) {
        Errors error = of(reason);
        return error == Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND ? error : Errors.REQUEST_TIMED_OUT;
    }

    /** The code of an item's result. A result without an error has the default instance. */
    public static short code(Error error) {
        return error.equals(Error.getDefaultInstance())
                ? Errors.NONE.code()
                : of(error).code();
    }

    /** The message of an item's result, or null if the result has no error. */
    public static @Nullable String message(Error error) {
        return error.equals(Error.getDefaultInstance()) ? null : sentence(error);
    }
}
