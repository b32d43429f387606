// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.SourceFailure.Reason;
import java.io.EOFException;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Turns Kafka's error codes and exceptions into sentences. */
final class Failures {
    private static final int QUOTE_CHARS_MAX = 200;

    private Failures() {}

    /**
     * Returns the value if the error code is 0, and the code's failure otherwise.
     *
     * @param operation the permission that the request needs
     * @param subject what the request was about, such as "topic orders"
     */
    static <T> Answer<T> unless(short code, String operation, String subject, Supplier<Answer<T>> value) {
        return code == 0 ? value.get() : of(code, operation, subject);
    }

    static <T> Answer<T> of(short code, String operation, String subject) {
        Errors error = Errors.forCode(code);
        String name = error.code() == code ? error.name() : "error code " + code;
        String what = quote(subject);
        return switch (error) {
            case TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED ->
                Answer.failed(
                        Reason.NOT_AUTHORIZED,
                        "the link's principal lacks the permission " + operation + " for " + what
                                + ": grant it on the source");
            case NOT_LEADER_OR_FOLLOWER,
                    FENCED_LEADER_EPOCH,
                    UNKNOWN_LEADER_EPOCH,
                    LEADER_NOT_AVAILABLE,
                    REPLICA_NOT_AVAILABLE,
                    KAFKA_STORAGE_ERROR ->
                Answer.failed(Reason.NOT_LEADER, "the source's leader of " + what + " is changing (" + name + ")");
            case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, INCONSISTENT_TOPIC_ID, INVALID_TOPIC_EXCEPTION ->
                Answer.failed(Reason.UNKNOWN_TOPIC, "the source does not have " + what + " (" + name + ")");
            case OFFSET_OUT_OF_RANGE ->
                Answer.failed(Reason.OFFSET_OUT_OF_RANGE, "the fetch offset is outside the source's log of " + what);
            case UNSTABLE_OFFSET_COMMIT ->
                Answer.failed(
                        Reason.UNSTABLE_OFFSETS,
                        what + " has offsets in a transaction that is still open on the source");
            case SECURITY_DISABLED ->
                Answer.failed(Reason.ACLS_DISABLED, "the source has no authorizer, and therefore no ACLs");
            case UNSUPPORTED_VERSION ->
                Answer.failed(Reason.UNSUPPORTED, "the source does not support this request for " + what);
            case NOT_COORDINATOR,
                    COORDINATOR_NOT_AVAILABLE,
                    COORDINATOR_LOAD_IN_PROGRESS,
                    OFFSET_NOT_AVAILABLE,
                    REQUEST_TIMED_OUT,
                    BROKER_NOT_AVAILABLE,
                    NETWORK_EXCEPTION,
                    THROTTLING_QUOTA_EXCEEDED ->
                Answer.failed(
                        Reason.UNAVAILABLE, "the source cannot answer for " + what + " at the moment (" + name + ")");
            default ->
                Answer.failed(
                        Reason.SOURCE_ERROR,
                        "the source answered with " + name + " for " + what + ": see the source's logs");
        };
    }

    /** Returns the failure of an item that a response left out. */
    static <T> Answer<T> omitted(String subject) {
        return Answer.failed(Reason.UNAVAILABLE, "the source's response leaves out " + quote(subject));
    }

    /** Makes text from outside fit into one line of a log or a terminal. */
    static String quote(@Nullable String text) {
        if (text == null) {
            return "";
        }
        String cut = text.length() > QUOTE_CHARS_MAX ? text.substring(0, QUOTE_CHARS_MAX) + "..." : text;
        return cut.replaceAll("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]", "?");
    }

    /** Returns the message of the innermost cause that has one. */
    static String cause(Throwable failure) {
        if (failure instanceof EOFException) {
            return "the other side closed it";
        }
        String message = failure.getClass().getSimpleName();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause.getMessage() != null) {
                message = cause.getMessage();
            }
        }
        return quote(message);
    }
}
