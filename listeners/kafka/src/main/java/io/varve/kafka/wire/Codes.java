// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.broker.error.BrokerException;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.replication.RejectReason;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Why something failed, as Kafka's clients know it. */
public final class Codes {
    private static final String PREFIX = "ERROR_REASON_";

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

    public static Errors of(RejectReason reason) {
        return of(ErrorReason.valueOf(PREFIX + reason.name()));
    }

    /** What a handler's future failed with, as an exception that has a code. */
    static Throwable known(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof BrokerException refused) {
            return of(refused.error()).exception(sentence(refused.error()));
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

    /** Of a read: consumers know few errors, and what passes by itself sends them to the metadata. */
    public static Errors read(RejectReason reason) {
        return switch (reason) {
            case LEADER_NOT_AVAILABLE, NETWORK_EXCEPTION, THROTTLING_QUOTA_EXCEEDED -> Errors.NOT_LEADER_OR_FOLLOWER;
            default -> of(reason);
        };
    }

    /**
     * Of a batch that is not in the log. Old clients retry few errors and give up at the rest, a producer with all its batches: what passes by itself has a
     * code that they retry.
     */
    public static Errors notStored(ErrorReason reason) {
        return switch (reason) {
            case ERROR_REASON_DISK_FULL -> Errors.KAFKA_STORAGE_ERROR;
            case ERROR_REASON_THROTTLING_QUOTA_EXCEEDED -> Errors.REQUEST_TIMED_OUT;
            case ERROR_REASON_NETWORK_EXCEPTION, ERROR_REASON_FENCED_LEADER_EPOCH, ERROR_REASON_UNKNOWN_LEADER_EPOCH ->
                Errors.NOT_LEADER_OR_FOLLOWER;
            default -> of(reason);
        };
    }

    public static Errors notStored(RejectReason reason) {
        return notStored(ErrorReason.valueOf(PREFIX + reason.name()));
    }

    /** Of a batch that may be in the log: no code that says it is not. */
    public static Errors perhapsStored(RejectReason reason) {
        Errors error = of(reason);
        return error == Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND || error == Errors.DUPLICATE_SEQUENCE_NUMBER
                ? error
                : Errors.REQUEST_TIMED_OUT;
    }
}
