// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The details of a failure. <i>Immutable.</i>
 *
 * @param code the category of the failure
 * @param reason a reason code from {@code varve/v1/error.proto}, such as {@code NOT_LEADER_OR_FOLLOWER}. Where Kafka
 *     has the same error, the code is the name of Kafka's {@code Errors} constant. Failures that the client detects use
 *     the same codes where one applies
 * @param message a human-readable description
 * @param hint how to resolve the failure; empty if there is no hint
 * @param retriable true if the same request may succeed later
 * @param outcome whether the operation may have been applied
 * @param metadata machine-readable details, with keys such as {@code topic}, {@code partition}, {@code broker},
 *     {@code limit} and {@code actual}
 * @param cause the underlying exception, or null if there is none
 */
public record ErrorDetails(
        ErrorCode code,
        String reason,
        String message,
        String hint,
        boolean retriable,
        Outcome outcome,
        Map<String, String> metadata,
        @Nullable Throwable cause) {

    public ErrorDetails {
        metadata = Map.copyOf(metadata);
    }

    /** Returns a copy with a different outcome. */
    public ErrorDetails withOutcome(Outcome other) {
        return new ErrorDetails(code, reason, message, hint, retriable, other, metadata, cause);
    }

    /** Returns a copy with a different message. */
    public ErrorDetails withMessage(String other) {
        return new ErrorDetails(code, reason, other, hint, retriable, outcome, metadata, cause);
    }
}
