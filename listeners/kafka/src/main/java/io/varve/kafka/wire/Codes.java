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

/** Maps the broker's errors to Kafka's error codes and messages. */
public final class Codes {

    private Codes() {}

    public static Errors of(ErrorReason reason) {
        if (reason == ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE) {
            return Errors.REQUEST_TIMED_OUT; // Kafka has no code for this, and its clients see a timeout.
        }
        return Errors.forCode((short) ErrorReasons.of(reason).getKafkaCode());
    }

    public static Errors of(Error error) {
        return of(error.getReason());
    }

    /** Unwraps a failure, and converts a broker's or coordinator's error to Kafka's exception. Any other cause is returned unchanged. */
    public static Throwable toKafka(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof BrokerException refused) {
            // A denial gets Kafka's own text, because the broker's could reveal the name behind a topic id.
            Errors code = of(refused.error());
            return Caller.isDenial(refused.error()) ? code.exception() : code.exception(describe(refused.error()));
        }
        return cause instanceof CoordinatorException refused
                ? of(refused.error()).exception(refused.error().getMessage())
                : cause;
    }

    public static @Nullable String describe(Throwable failure) {
        return toKafka(failure).getMessage();
    }

    /** Returns the error's message, followed by its hint if it has one. */
    public static String describe(Error error) {
        return error.getHint().isEmpty() ? error.getMessage() : error.getMessage() + " (" + error.getHint() + ")";
    }

    public static Errors error(Throwable failure) {
        return Errors.forException(toKafka(failure));
    }

    /** Returns the code for a failed read or offset query. Consumers handle few codes, so a transient error makes them refresh metadata. */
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
     * Returns the code for a batch that is not in the log. Old producers retry only a few codes and fail all their batches on any other, so a
     * transient error gets a code that they retry.
     */
    public static Errors notStored(ErrorReason reason) {
        return switch (reason) {
            case ERROR_REASON_DISK_FULL -> Errors.KAFKA_STORAGE_ERROR;
            case ERROR_REASON_THROTTLING_QUOTA_EXCEEDED -> Errors.REQUEST_TIMED_OUT;
            case ERROR_REASON_KEY_CONFLICT -> Errors.POLICY_VIOLATION; // No client retries it, or stops because of it.
            case ERROR_REASON_LEADER_NOT_AVAILABLE,
                    ERROR_REASON_NETWORK_EXCEPTION,
                    ERROR_REASON_FENCED_LEADER_EPOCH,
                    ERROR_REASON_UNKNOWN_LEADER_EPOCH -> Errors.NOT_LEADER_OR_FOLLOWER;
            default -> of(reason);
        };
    }

    /** Returns the code for a batch that may be in the log. The code never implies that the batch was not stored. */
    public static Errors perhapsStored(ErrorReason reason) {
        Errors error = of(reason);
        return error == Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND ? error : Errors.REQUEST_TIMED_OUT;
    }

    /** Returns the code of an item's result. A result without an error has the default instance. */
    public static short code(Error error) {
        return error.equals(Error.getDefaultInstance())
                ? Errors.NONE.code()
                : of(error).code();
    }

    /** Returns the message of an item's result, or null if the result has no error. */
    public static @Nullable String message(Error error) {
        return error.equals(Error.getDefaultInstance()) ? null : describe(error);
    }
}
