// SPDX-License-Identifier: Apache-2.0
package io.varve.node.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.grpc.call.Replies;
import io.varve.loop.BoundedPool;
import io.varve.node.http.HttpEndpoint;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;

/** Answers the console's requests, on threads of its own: health never waits for a browser. <i>Thread-safe.</i> */
public final class ConsoleHandler implements HttpHandler, AutoCloseable {
    private static final String CALLS = "/console/api/";
    private static final String TEXT = "text/plain";
    private static final String JSON = "application/json";
    private static final int THREADS = 4;
    private static final int QUEUED_REQUESTS = 128;
    private static final int REQUEST_BYTES = 64 << 10;

    /** An action has room for a record of 1 MiB in Base64. */
    private static final int ACTION_BYTES = 2 << 20;

    /** Nothing but our own files runs, and the browser refuses whatever would turn a string into markup. */
    private static final String POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
                    + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

    private final SameSite site;
    private final ConsoleCalls calls;
    private final ConsoleActions actions;
    private final ThreadPoolExecutor threads;

    public ConsoleHandler(SameSite site, ConsoleCalls calls, ConsoleActions actions) {
        this.site = site;
        this.calls = calls;
        this.actions = actions;
        this.threads = BoundedPool.of("console", THREADS, QUEUED_REQUESTS);
    }

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        try {
            threads.execute(() -> {
                try (exchange) {
                    answer(exchange);
                } catch (IOException e) {
                    // The browser has gone.
                }
            });
        } catch (RejectedExecutionException e) {
            try (exchange) {
                send(
                        exchange,
                        503,
                        TEXT,
                        "this node's console is overloaded or shutting down; try again, or use the console of another node");
            }
        }
    }

    private void answer(HttpExchange exchange) throws IOException {
        var headers = exchange.getRequestHeaders();
        String refusal = site.refusal(
                exchange.getRemoteAddress().getAddress(), headers.getFirst("Host"), headers.getFirst("Origin"));
        String path = exchange.getRequestURI().getPath();
        List<String> methods = path.startsWith(CALLS) ? List.of("POST") : List.of("GET", "HEAD");
        if (!refusal.isEmpty()) {
            send(exchange, 403, TEXT, refusal);
        } else if (!methods.contains(exchange.getRequestMethod())) {
            exchange.getResponseHeaders().set("Allow", String.join(", ", methods));
            send(exchange, 405, TEXT, String.join(" or ", methods) + " only");
        } else if (path.startsWith(CALLS)) {
            call(exchange, path.substring(CALLS.length()));
        } else if (path.equals("/console/settings.js")) {
            send(exchange, 200, "text/javascript", "export const HAS_ACTIONS = " + actions.isEnabled() + ";");
        } else {
            Optional<ConsoleFiles.Content> file = ConsoleFiles.find(path);
            ConsoleFiles.Content content = file.orElse(new ConsoleFiles.Content(TEXT, "not found"));
            send(exchange, file.isPresent() ? 200 : 404, content.type(), content.text());
        }
    }

    private void call(HttpExchange exchange, String method) throws IOException {
        boolean isAction = ConsoleActions.METHODS.contains(method);
        String refusal = isAction ? actions.refusal(exchange.getRequestHeaders().getFirst("Content-Type")) : "";
        if (!refusal.isEmpty()) {
            send(exchange, 403, TEXT, refusal);
            return;
        }
        int limit = isAction ? ACTION_BYTES : REQUEST_BYTES;
        byte[] body = exchange.getRequestBody().readNBytes(limit + 1);
        if (body.length > limit) {
            send(
                    exchange,
                    413,
                    TEXT,
                    "the request is larger than the limit of " + limit + " bytes; send a smaller one");
            return;
        }
        try {
            send(exchange, 200, JSON, json(calls.call(method, new String(body, UTF_8), exchange)));
        } catch (RuntimeException e) {
            StatusRuntimeException failure = Replies.status(e);
            Error error = ErrorReasons.fromThrowable(failure)
                    .orElseGet(() -> Error.newBuilder()
                            .setMessage(String.valueOf(failure.getMessage()))
                            .build());
            send(exchange, httpStatus(failure.getStatus().getCode()), JSON, json(error));
        }
    }

    private static int httpStatus(Status.Code code) {
        return switch (code) {
            case INVALID_ARGUMENT, OUT_OF_RANGE, FAILED_PRECONDITION -> 400;
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND, UNIMPLEMENTED -> 404;
            case ALREADY_EXISTS, ABORTED -> 409;
            case RESOURCE_EXHAUSTED -> 429;
            case UNAVAILABLE, DEADLINE_EXCEEDED -> 503;
            default -> 500;
        };
    }

    private static String json(Message message) throws IOException {
        return JsonFormat.printer()
                .alwaysPrintFieldsWithNoPresence()
                .omittingInsignificantWhitespace()
                .print(message);
    }

    private static void send(HttpExchange exchange, int status, String type, String body) throws IOException {
        var headers = exchange.getResponseHeaders();
        headers.set("Content-Security-Policy", POLICY);
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("Cache-Control", "no-store");
        HttpEndpoint.send(exchange, status, type + "; charset=utf-8", body + "\n");
    }

    @Override
    public void close() {
        threads.shutdownNow();
        calls.close();
    }
}
