// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.varve.client.ErrorCode;
import io.varve.client.Outcome;
import io.varve.client.VarveException;
import io.varve.proto.ErrorReasons;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Converts exceptions and API errors to {@link CommandFailure}, and prints them. Stateless. */
public final class Failures {
    private static final String HEALTH = "run varve cluster health to find the cause";
    private static final String LONGER = "to wait longer, raise --timeout or VARVE_TIMEOUT";

    private Failures() {}

    public static CommandFailure of(Throwable thrown) {
        if ((thrown instanceof CompletionException || thrown instanceof ExecutionException)
                && thrown.getCause() != null) {
            return of(thrown.getCause());
        }
        if (thrown instanceof CommandFailure failure) {
            return failure;
        }
        if (thrown instanceof VarveException failure) {
            return ofClient(failure);
        }
        if (thrown instanceof OutOfMemoryError) {
            return new CommandFailure(
                    ExitStatus.FAILURE,
                    "OUT_OF_MEMORY",
                    "the command ran out of memory",
                    "raise the heap limit, for example with VARVE_JAVA_OPTS_TOOLS=-Xmx1g");
        }
        return new CommandFailure(
                ExitStatus.FAILURE,
                "INTERNAL_ERROR",
                "the command failed with an unexpected exception: " + thrown,
                "set VARVE_DEBUG=1 to print the stack trace");
    }

    /** Converts an error that is embedded in a response. */
    public static CommandFailure of(io.varve.proto.v1.Error error) {
        String code = ErrorReasons.grpcCodeName(error.getReason());
        return new CommandFailure(
                ExitStatus.of(ErrorCode.valueOf(code)),
                code,
                ErrorReasons.name(error.getReason()),
                error.getMessage(),
                error.getHint(),
                error.getMetadataMap());
    }

    private static CommandFailure ofClient(VarveException failure) {
        Map<String, String> metadata = new LinkedHashMap<>(failure.metadata());
        metadata.put("outcome", failure.outcome().name());
        String message = String.valueOf(failure.getMessage());
        if (failure.outcome() == Outcome.INDETERMINATE) {
            message += " (the request may have been applied anyway)";
        }
        return new CommandFailure(
                ExitStatus.of(failure.code()),
                failure.code().name(),
                failure.reason(),
                message,
                hint(failure),
                metadata);
    }

    /** Returns the exception's hint, extended with advice that is specific to the command line. */
    private static String hint(VarveException failure) {
        String original = failure.hint().orElse("");
        String more = switch (failure.reason()) {
            case "NETWORK_EXCEPTION" -> LONGER;
            case "REQUEST_TIMED_OUT" -> HEALTH + "; " + LONGER;
            case "LEADER_NOT_AVAILABLE",
                    "NOT_LEADER_OR_FOLLOWER",
                    "NOT_CONTROLLER",
                    "NOT_ENOUGH_REPLICAS",
                    "QUORUM_UNAVAILABLE" -> HEALTH;
            default -> "";
        };
        return original.isEmpty() || more.isEmpty() ? original + more : original + "; " + more;
    }

    /** Prints a failure as an error line and a hint line, or as a JSON object. VARVE_DEBUG adds the stack trace. */
    public static void print(Throwable thrown, boolean json, Console console) {
        CommandFailure failure = of(thrown);
        if (console.variable("VARVE_DEBUG").isPresent()) {
            thrown.printStackTrace(console.err());
        }
        if (json) {
            console.err().println(Table.printableDocument(asJson(failure)));
            return;
        }
        String label = console.takesColour() ? "\u001b[31merror:\u001b[0m " : "error: ";
        console.err().println(label + failure.reason() + ": " + oneLine(failure.message()));
        if (!failure.hint().isEmpty()) {
            console.err().println("hint: " + oneLine(failure.hint()));
        }
    }

    private static String oneLine(String text) {
        // A message may quote a name from another cluster.
        return Table.printable(text.strip().replaceAll("\\s*\\R\\s*", " "));
    }

    private static String asJson(CommandFailure failure) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("code", failure.code())
                .put("reason", failure.reason())
                .put("message", failure.message())
                .putPOJO("metadata", failure.metadata())
                .put("hint", failure.hint())
                .toString();
    }
}
