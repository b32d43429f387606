// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.rest;

import io.varve.proto.v1.Error;
import io.varve.proto.v1.Outcome;
import io.varve.schemas.core.SchemaError;
import io.varve.schemas.core.SchemaJson;
import io.varve.transport.http.HttpReply;
import java.util.Map;

/** Encodes responses, and maps errors to Confluent's codes. */
final class RestReplies {
    private static final String CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";
    /** Clients recognize these errors by the beginning of their text. */
    private static final Map<Integer, String> OPENINGS = Map.of(
            409, "Schema being registered is incompatible with an earlier schema: ",
            42201, "Invalid schema: ",
            42203, "Invalid compatibility level: ");

    private RestReplies() {}

    /** @param body a schema's text, which is sent as it is, or else a JSON tree, a number or a list of those or of strings */
    static HttpReply of(Object body) {
        return reply(
                200,
                body instanceof String text
                        ? text
                        : SchemaJson.object().pojoNode(body).toString());
    }

    static HttpReply error(Error error) {
        int code = code(error);
        // Clients compare the whole text of a 404, and the hints of a failed login name the options of the varve
        // command.
        boolean hasHint = !error.getHint().isEmpty() && status(code) != 404 && code != 401;
        HttpReply reply = error(
                code,
                OPENINGS.getOrDefault(code, "")
                        + error.getMessage().replaceFirst("^the schema is invalid: ", "")
                        + (hasHint ? "; " + error.getHint() : ""));
        return code == 401 ? reply.with("WWW-Authenticate", "Basic realm=\"varve\", charset=\"UTF-8\"") : reply;
    }

    static HttpReply error(int code, String message) {
        return reply(
                status(code),
                SchemaJson.object()
                        .put("error_code", code)
                        .put("message", message)
                        .toString());
    }

    private static HttpReply reply(int status, String body) {
        return HttpReply.of(status, CONTENT_TYPE, body).with("X-Content-Type-Options", "nosniff");
    }

    private static int status(int code) {
        return code < 1000 ? code : code / 100;
    }

    private static int code(Error error) {
        if (error.containsMetadata(SchemaError.CODE)) {
            return Integer.parseInt(error.getMetadataOrThrow(SchemaError.CODE));
        }
        return switch (error.getReason()) {
            case ERROR_REASON_INVALID_REQUEST -> 400;
            case ERROR_REASON_SASL_AUTHENTICATION_FAILED,
                    ERROR_REASON_LOGIN_EXPIRED,
                    ERROR_REASON_UNSUPPORTED_SASL_MECHANISM -> 401;
            case ERROR_REASON_SUBJECT_AUTHORIZATION_FAILED, ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED -> 40301;
            case ERROR_REASON_MESSAGE_TOO_LARGE -> 413;
            case ERROR_REASON_THROTTLING_QUOTA_EXCEEDED -> 429;
            case ERROR_REASON_UNKNOWN_SERVER_ERROR -> 50001;
            default -> error.getOutcome() == Outcome.OUTCOME_INDETERMINATE ? 50002 : 503; // R5
        };
    }
}
