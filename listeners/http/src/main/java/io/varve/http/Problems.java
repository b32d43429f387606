// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.transport.http.HttpReply;
import java.util.Map;

/** Maps errors to statuses and to {@code application/problem+json} (RFC 9457). */
final class Problems {
    private static final String STATUS = "http_status";

    private Problems() {}

    static BrokerException invalid(String message, String hint) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, message, hint);
    }

    /** Returns a refusal that only HTTP distinguishes from other invalid requests. */
    static BrokerException invalid(int status, String message, String hint) {
        return new BrokerException(Refusals.of(
                ErrorReason.ERROR_REASON_INVALID_REQUEST, message, hint, Map.of(STATUS, Integer.toString(status))));
    }

    static int status(Error error) {
        return switch (error.getReason()) {
            case ERROR_REASON_INVALID_REQUEST -> Integer.parseInt(error.getMetadataOrDefault(STATUS, "400"));
            case ERROR_REASON_UNSUPPORTED_SASL_MECHANISM -> 401;
            case ERROR_REASON_LOG_TRUNCATED -> 410;
            case ERROR_REASON_KEY_CONFLICT -> 412;
            case ERROR_REASON_MESSAGE_TOO_LARGE -> 413;
            case ERROR_REASON_CORRUPT_MESSAGE -> 500;
            case ERROR_REASON_DISK_FULL -> 507;
            default ->
                switch (ErrorReasons.grpcCodeName(error.getReason())) {
                    case "INVALID_ARGUMENT" -> 400;
                    case "UNAUTHENTICATED" -> 401;
                    case "PERMISSION_DENIED" -> 403;
                    case "NOT_FOUND" -> 404;
                    case "OUT_OF_RANGE" -> 410;
                    case "RESOURCE_EXHAUSTED" -> error.getRetriable() ? 429 : 409;
                    case "UNAVAILABLE", "DEADLINE_EXCEEDED" -> 503;
                    case "ABORTED", "ALREADY_EXISTS", "FAILED_PRECONDITION" -> error.getRetriable() ? 503 : 409;
                    default -> 500;
                };
        };
    }

    static boolean isTemporary(Error error) {
        return status(error) == 429 || status(error) == 503;
    }

    static ObjectNode json(Error error) {
        int status = status(error);
        // The broker's hints for these name the options of the varve command, or an offset.
        String hint = switch (status) {
            case 401 -> "log in with HTTP Basic, a bearer token or a client certificate";
            case 410 -> "start again with from=beginning or from=end";
            default -> error.getHint();
        };
        return JsonNodeFactory.instance
                .objectNode()
                .put("status", status)
                .put("reason", ErrorReasons.name(error.getReason()))
                .put("detail", error.getMessage())
                .put("hint", hint)
                .put("retriable", isTemporary(error) || status == 507)
                .put("mayBeApplied", error.getOutcome() == Outcome.OUTCOME_INDETERMINATE);
    }

    static HttpReply reply(Error error) {
        return reply(error, json(error));
    }

    /** @param json that of {@link #json}, with further members */
    static HttpReply reply(Error error, ObjectNode json) {
        HttpReply reply = HttpReply.of(status(error), "application/problem+json", json + "\n");
        if (isTemporary(error)) {
            long millis = Long.parseLong(error.getMetadataOrDefault("throttle_ms", "1"));
            return reply.with("Retry-After", Long.toString(Math.max(1, Math.ceilDiv(millis, 1000))));
        }
        return status(error) == 401
                ? reply.with("WWW-Authenticate", "Basic realm=\"varve\", charset=\"UTF-8\"")
                : reply;
    }
}
