// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.VarveException;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.transport.CallFailure;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Converts the errors of nodes and connections to {@link ErrorDetails}. <i>Thread-safe.</i> */
public final class Errors {
    private Errors() {}

    /** Converts an error that a response contains. */
    public static ErrorDetails of(Error error) {
        return new ErrorDetails(
                code(ErrorReasons.grpcCode(error.getReason())),
                ErrorReasons.name(error.getReason()),
                error.getMessage(),
                error.getHint(),
                error.getRetriable(),
                error.getOutcome() == io.varve.proto.v1.Outcome.OUTCOME_NOT_APPLIED
                        ? Outcome.NOT_APPLIED
                        : Outcome.INDETERMINATE,
                error.getMetadataMap(),
                null);
    }

    /**
     * Converts the failure of a whole call, from the error in its trailers or else from its gRPC status.
     *
     * @param what the call and the address, as the subject of a sentence: {@code GetMetadata at localhost:7171}
     */
    public static ErrorDetails of(Throwable failure, String what) {
        if (failure instanceof VarveException known) {
            return known.details();
        }
        if (CallFailure.find(failure, LinkageError.class) != null) {
            return InternalErrors.of(failure, what, Outcome.INDETERMINATE);
        }
        Optional<Error> sent = ErrorReasons.fromThrowable(failure);
        if (sent.isPresent()) {
            return of(sent.get());
        }
        Status status = Status.fromThrowable(failure);
        ErrorDetails tls = TlsFailures.of(status, failure, what);
        if (tls != null) {
            return tls;
        }
        String description = CallFailure.text(failure);
        // gRPC reports a write to a connection that has just closed as UNKNOWN.
        boolean isClosed = status.getCode() == Status.Code.UNKNOWN
                && CallFailure.find(failure, ClosedChannelException.class) != null;
        return switch (isClosed ? Status.Code.UNAVAILABLE : status.getCode()) {
            case UNAVAILABLE, CANCELLED, ABORTED ->
                network(
                        what + " failed: " + description,
                        neverSent(failure) ? Outcome.NOT_APPLIED : Outcome.INDETERMINATE);
            case DEADLINE_EXCEEDED ->
                details(status.getCode(), "REQUEST_TIMED_OUT", what + " timed out", true, Outcome.INDETERMINATE);
            case UNIMPLEMENTED ->
                details(
                        status.getCode(),
                        "UNSUPPORTED_VERSION",
                        what + " is not supported by this node: " + description,
                        false,
                        Outcome.NOT_APPLIED);
            case RESOURCE_EXHAUSTED ->
                details(
                        status.getCode(),
                        "THROTTLING_QUOTA_EXCEEDED",
                        what + " failed: " + description,
                        true,
                        Outcome.INDETERMINATE);
            default ->
                details(
                        status.getCode(),
                        "UNKNOWN_SERVER_ERROR",
                        what + " failed: " + description,
                        false,
                        Outcome.INDETERMINATE);
        };
    }

    /** Returns the retriable error for a connection that could not be opened or was lost. */
    public static ErrorDetails network(String message, Outcome outcome) {
        return details(Status.Code.UNAVAILABLE, "NETWORK_EXCEPTION", message, true, outcome);
    }

    /** Adds the diagnosis that this client cannot reach a node that the cluster considers alive. */
    static ErrorDetails unreachable(int node, NodeAddress address, ErrorDetails error) {
        Map<String, String> metadata = new HashMap<>(error.metadata());
        metadata.put("broker", Integer.toString(node));
        metadata.put("address", address.toString());
        return new ErrorDetails(
                error.code(),
                error.reason(),
                "this client cannot reach node " + node + " at " + address
                        + ", although the cluster considers that node alive: " + error.message(),
                "check the network and firewalls between this machine and " + address
                        + ", and the address that the node advertises",
                error.retriable(),
                error.outcome(),
                metadata,
                error.cause());
    }

    /** Returns the message and the hint, for a log. */
    public static String withHint(ErrorDetails error) {
        return error.hint().isEmpty() ? error.message() : error.message() + "; " + error.hint();
    }

    /**
     * Returns the error for a stream that ended although the client did not close it.
     *
     * @param outcome the outcome of the requests in flight, if the node closed the stream without an error
     */
    public static ErrorDetails ended(Status status, Metadata trailers, String what, Outcome outcome) {
        return status.isOk()
                ? network(what + " was closed by the node", outcome)
                : of(status.asRuntimeException(trailers), what);
    }

    /** Returns a non-retriable error that the client itself detected, with the outcome NOT_APPLIED. */
    public static ErrorDetails local(ErrorCode code, String reason, String message, String hint) {
        return new ErrorDetails(code, reason, message, hint, false, Outcome.NOT_APPLIED, Map.of(), null);
    }

    private static ErrorDetails details(
            Status.Code code, String reason, String message, boolean retriable, Outcome outcome) {
        return new ErrorDetails(code(code), reason, message, "", retriable, outcome, Map.of(), null);
    }

    private static ErrorCode code(Status.Code code) {
        return switch (code) {
            case OK -> ErrorCode.UNKNOWN;
            default -> ErrorCode.valueOf(code.name());
        };
    }

    private static boolean neverSent(Throwable failure) {
        return CallFailure.find(failure, ConnectException.class) != null
                || CallFailure.find(failure, NoRouteToHostException.class) != null
                || CallFailure.find(failure, UnknownHostException.class) != null;
    }
}
