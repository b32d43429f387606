// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.error;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.image.MetadataError;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A request that failed as a whole. Each listener maps its {@link Error} to the listener's own protocol. */
public final class BrokerException extends RuntimeException {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerException.class);
    private static final long serialVersionUID = 1;

    private final transient Error error;

    public BrokerException(Error error) {
        super(error.getMessage(), null, false, false);
        this.error = error;
    }

    /** For a request that changed nothing. */
    public BrokerException(ErrorReason reason, String message, String hint) {
        this(Refusals.of(reason, message, hint));
    }

    /** For a request that changed nothing. */
    public BrokerException(ErrorReason reason, String message) {
        this(reason, message, "");
    }

    public Error error() {
        return error;
    }

    /** Throws the error of a result. It is null or, in a message that has none, empty if the result is a success. */
    public static void throwIfSet(@Nullable Error error) {
        if (error != null && !error.equals(Error.getDefaultInstance())) {
            throw new BrokerException(error);
        }
    }

    /** Returns the error to report for any failure. An unexpected one is logged under an id that the error contains. */
    public static Error errorOf(Throwable failure) {
        Throwable cause = unwrap(failure);
        if (cause instanceof BrokerException known) {
            return known.error();
        }
        if (cause instanceof CoordinatorException known) {
            return known.error();
        }
        if (cause instanceof MetadataRejection rejection) {
            return errorOf(rejection.error(), rejection.outcome());
        }
        // A pool rejects the rest of a request when it is full, or when the node has stopped it.
        if (cause instanceof TimeoutException || cause instanceof RejectedExecutionException) {
            return ErrorReasons.error(
                    ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT,
                    "the cluster did not complete the request in time",
                    "check whether the request took effect before you retry it",
                    Outcome.OUTCOME_INDETERMINATE,
                    Map.of());
        }
        String id = Long.toString(ThreadLocalRandom.current().nextLong(1L << 40), 36);
        LOG.error("unexpected error in a request, failure {}", id, cause);
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR,
                "the node failed to handle this request; its log has the cause under failure " + id,
                "",
                Outcome.OUTCOME_INDETERMINATE,
                Map.of("failure", id));
    }

    public static Error errorOf(MetadataError error, Outcome outcome) {
        return ErrorReasons.error(error.reason(), error.message(), error.hint(), outcome, Map.of());
    }

    /** Removes the wrappers that futures put around a failure. */
    public static Throwable unwrap(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }
}
