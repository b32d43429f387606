// SPDX-License-Identifier: Apache-2.0
package io.varve.node.console;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The conditions under which the console may change something, and the audit lines of its changes. <i>Thread-safe.</i>
 *
 * @param isEnabled the setting {@code console.actions}
 */
public record ConsoleActions(boolean isEnabled, AuditLog audit) {
    private static final Set<String> PREVIEW_FIELDS = Set.of("dry_run", "validate_only");

    /** Returns why an action is refused before its request is parsed, or an empty text. */
    String refusal(@Nullable String contentType) {
        if (!isEnabled) {
            return "this node's console is read-only; set console.actions: true and restart the node, or use the varve command";
        }
        // This backs up the Origin check: another origin can send JSON only after a preflight, which is never granted.
        boolean isJson =
                contentType != null && contentType.toLowerCase(Locale.ROOT).matches("application/json\\s*(;.*)?");
        return isJson ? "" : "an action requires the header Content-Type: application/json";
    }

    /** Audits an action, unless it was a preview, or a denial, which has a rate-limited line already. */
    void ended(Caller caller, Message request, @Nullable Object response, @Nullable Throwable failure) {
        boolean isPreview =
                request.getAllFields().keySet().stream().anyMatch(field -> PREVIEW_FIELDS.contains(field.getName()));
        if (isPreview
                || (failure != null && Status.fromThrowable(failure).getCode() == Status.Code.PERMISSION_DENIED)) {
            return;
        }
        Optional<Error> error = failure == null ? firstError(response) : ErrorReasons.fromThrowable(failure);
        audit.consoleAction(
                caller,
                request,
                error.map(found -> found.getReason().name().replace("ERROR_REASON_", ""))
                        .orElse(failure == null ? "OK" : "UNKNOWN"));
    }

    /** Returns the first error in a response. A call for several items succeeds even if some of them fail. */
    private static Optional<Error> firstError(@Nullable Object value) {
        if (value instanceof Error error) {
            return Optional.of(error);
        }
        if (value instanceof Message message) {
            return firstError(List.copyOf(message.getAllFields().values()));
        }
        return value instanceof List<?> items
                ? items.stream().flatMap(item -> firstError(item).stream()).findFirst()
                : Optional.empty();
    }
}
