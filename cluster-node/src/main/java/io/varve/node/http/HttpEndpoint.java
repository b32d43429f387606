// SPDX-License-Identifier: Apache-2.0
package io.varve.node.http;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.varve.node.health.NodeHealth;
import io.varve.node.metrics.NodeMetrics;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * {@code /health/live}, {@code /health/ready} (200 or 503, with the reasons as JSON) and {@code /metrics} (Prometheus
 * text). Answers GET and HEAD. Two threads, so that one slow reader does not hide the node's health. <i>Thread-safe.</i>
 */
public final class HttpEndpoint implements AutoCloseable {

    private static final int QUEUED_REQUESTS = 64;
    private static final int BACKLOG = 16;
    private static final int SEND_SECONDS = 10;

    /** The server keeps twice the largest write for as long as a connection lives. */
    private static final int WRITE_BYTES = 16 << 10;

    static {
        // Somebody who sends or reads one byte a minute may not keep a thread (seconds).
        System.setProperty("sun.net.httpserver.maxReqTime", "10");
        System.setProperty("sun.net.httpserver.maxRspTime", "30");
        // Head and body are written apart: the second would wait 40 ms for the first to be acknowledged.
        System.setProperty("sun.net.httpserver.nodelay", "true");
    }

    private final HttpServer server;
    private final ExecutorService threads;
    private final @Nullable HttpSecurity security; // null: open
    private final NodeHealth health;
    private final Supplier<String> metrics;
    private final ObjectMapper json = new ObjectMapper();

    private HttpEndpoint(
            InetSocketAddress bind, @Nullable HttpSecurity security, NodeHealth health, Supplier<String> metrics)
            throws IOException {
        this.server = server(bind, security);
        this.security = security;
        this.health = health;
        this.metrics = metrics;
        this.threads =
                new ThreadPoolExecutor(2, 2, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(QUEUED_REQUESTS), task -> {
                    Thread thread = new Thread(task, "http");
                    thread.setDaemon(true);
                    return thread;
                });
        server.setExecutor(threads);
        server.createContext("/health/live", get(this::live));
        server.createContext("/health/ready", get(this::ready));
        server.createContext("/metrics", get(this::metrics));
    }

    private static HttpServer server(InetSocketAddress bind, @Nullable HttpSecurity security) throws IOException {
        if (security == null) {
            return HttpServer.create(bind, BACKLOG);
        }
        HttpsServer server = HttpsServer.create(bind, BACKLOG);
        server.setHttpsConfigurator(new HttpsConfigurator(security.tls()) {
            @Override
            public void configure(HttpsParameters connection) {
                var parameters = getSSLContext().getDefaultSSLParameters();
                parameters.setWantClientAuth(true); // a login at the console
                connection.setSSLParameters(parameters);
            }
        });
        return server;
    }

    /** Binds and answers from now on; throws BindException if the address is taken. */
    public static HttpEndpoint start(
            InetSocketAddress bind, @Nullable HttpSecurity security, NodeHealth health, Supplier<String> metrics)
            throws IOException {
        HttpEndpoint endpoint = new HttpEndpoint(bind, security, health, metrics);
        endpoint.server.start();
        return endpoint;
    }

    /** Gives it all other paths. It must not wait on these threads. */
    public void serve(HttpHandler console) {
        server.createContext("/", console);
    }

    public int port() {
        return server.getAddress().getPort();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }

    private void live(HttpExchange exchange) throws IOException {
        sendJson(exchange, health.isAlive(), Map.of("live", health.isAlive()));
    }

    private void ready(HttpExchange exchange) throws IOException {
        List<NodeHealth.Problem> problems =
                "caught-up=true".equalsIgnoreCase(exchange.getRequestURI().getQuery())
                        ? health.problemsUntilCaughtUp()
                        : health.problems();
        sendJson(
                exchange,
                problems.isEmpty(),
                mayKnow(exchange)
                        ? Map.of("ready", problems.isEmpty(), "problems", problems, "warnings", health.warnings())
                        : Map.of("ready", problems.isEmpty()));
    }

    /** Names of topics, nodes and files. */
    private boolean mayKnow(HttpExchange exchange) {
        return security == null || security.isToken(exchange.getRequestHeaders().getFirst("Authorization"));
    }

    private void metrics(HttpExchange exchange) throws IOException {
        if (!mayKnow(exchange)) {
            exchange.getResponseHeaders().set("WWW-Authenticate", "Bearer");
            send(exchange, 401, "text/plain", "metrics need the bearer token in this node's http.token.file\n");
            return;
        }
        String scrape = metrics.get();
        boolean onlyCurrent =
                "deprecated=false".equalsIgnoreCase(exchange.getRequestURI().getQuery());
        send(
                exchange,
                200,
                "text/plain; version=0.0.4; charset=utf-8",
                onlyCurrent ? NodeMetrics.withoutDeprecated(scrape) : scrape);
    }

    private void sendJson(HttpExchange exchange, boolean ok, Map<String, ?> body) throws IOException {
        send(exchange, ok ? 200 : 503, "application/json", json.writeValueAsString(body) + "\n");
    }

    private static HttpHandler get(HttpHandler handler) {
        return exchange -> {
            try (exchange) {
                boolean exactPath = exchange.getRequestURI()
                        .getPath()
                        .equals(exchange.getHttpContext().getPath());
                if (!exactPath) {
                    send(exchange, 404, "text/plain", "not found\n");
                } else if (!List.of("GET", "HEAD").contains(exchange.getRequestMethod())) {
                    exchange.getResponseHeaders().set("Allow", "GET, HEAD");
                    send(exchange, 405, "text/plain", "GET or HEAD only\n");
                } else {
                    handler.handle(exchange);
                }
            }
        };
    }

    /**
     * The whole answer; to HEAD without its body. A write that stands still is interrupted, which closes the connection: the
     * server's own limit would wait for it, with a lock that every other request needs.
     */
    public static void send(HttpExchange exchange, int status, String type, String body) throws IOException {
        FutureTask<Boolean> writing = new FutureTask<>(() -> {
            write(exchange, status, type, body);
            return true;
        });
        CompletableFuture<Boolean> watch = new CompletableFuture<>();
        var unused = watch.orTimeout(SEND_SECONDS, TimeUnit.SECONDS).exceptionally(late -> writing.cancel(true));
        writing.run();
        watch.complete(true);
        try {
            writing.get();
        } catch (ExecutionException | CancellationException | InterruptedException e) {
            throw new IOException("could not send the HTTP response", e);
        }
    }

    private static void write(HttpExchange exchange, int status, String type, String body) throws IOException {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", type);
        if (exchange.getRequestMethod().equals("HEAD")) {
            exchange.sendResponseHeaders(status, -1);
        } else {
            exchange.sendResponseHeaders(status, bytes.length);
            for (int at = 0; at < bytes.length; at += WRITE_BYTES) {
                exchange.getResponseBody().write(bytes, at, Math.min(WRITE_BYTES, bytes.length - at));
            }
            exchange.getResponseBody().flush();
        }
    }
}
