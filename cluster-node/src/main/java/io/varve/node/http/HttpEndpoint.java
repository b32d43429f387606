// SPDX-License-Identifier: Apache-2.0
package io.varve.node.http;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.loop.BoundedPool;
import io.varve.node.health.NodeHealth;
import io.varve.transport.ConnectionBudget;
import io.varve.transport.ConnectionLimit;
import io.varve.transport.ListenerSocket;
import io.varve.transport.http.AllowedHosts;
import io.varve.transport.http.HttpCall;
import io.varve.transport.http.HttpHandler;
import io.varve.transport.http.HttpReply;
import io.varve.transport.http.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers GET and HEAD for {@code /health/live}, {@code /health/ready} (200 or 503, with the reasons as JSON) and {@code /metrics} (Prometheus
 * text). Liveness is answered on the event loop. The other two read the token file and take locks, so each has threads of its own, and a slow
 * scrape delays no probe. <i>Thread-safe.</i>
 */
public final class HttpEndpoint implements AutoCloseable {
    private static final String JSON = "application/json";
    private static final HttpReply NOT_FOUND = HttpReply.text(404, "not found");
    private static final int THREADS = 2;
    private static final int QUEUED_REQUESTS = 64;

    private final ExecutorService readyThreads = BoundedPool.of("http-ready", THREADS, QUEUED_REQUESTS);
    private final ExecutorService metricsThreads = BoundedPool.of("http-metrics", THREADS, QUEUED_REQUESTS);
    private final ObjectMapper json = new ObjectMapper();
    private final @Nullable HttpSecurity security; // null without security
    private final AllowedHosts hosts;
    private final NodeHealth health;
    private final Supplier<String> metrics;
    private final Map<String, HttpHandler> paths = Map.of(
            "/health/live", get(Runnable::run, call -> live()),
            "/health/ready", get(readyThreads, this::ready),
            "/metrics", get(metricsThreads, this::metrics));
    private final HttpServer server;

    // volatile: set by the starting thread, read by the event loop
    private volatile HttpHandler console = (call, body) -> CompletableFuture.completedFuture(NOT_FOUND);

    private HttpEndpoint(
            ListenerSocket socket,
            AllowedHosts hosts,
            @Nullable HttpSecurity security,
            NodeHealth health,
            Supplier<String> metrics)
            throws IOException {
        this.security = security;
        this.hosts = hosts;
        this.health = health;
        this.metrics = metrics;
        this.server = HttpServer.start(socket, new Router());
    }

    /**
     * Starts the server for a bounded number of connections. Throws an IOException if the address cannot be bound.
     *
     * @param hosts applies without security, unless the address is loopback
     */
    public static HttpEndpoint start(
            InetSocketAddress bind,
            ConnectionBudget budget,
            AllowedHosts hosts,
            @Nullable HttpSecurity security,
            NodeHealth health,
            Supplier<String> metrics)
            throws IOException {
        var socket = new ListenerSocket(
                bind, security == null ? null : security.certificate(), new ConnectionLimit(0, budget));
        return new HttpEndpoint(
                socket,
                bind.getAddress().isLoopbackAddress() ? AllowedHosts.LOOPBACK : hosts,
                security,
                health,
                metrics);
    }

    /** Passes all other paths to the console. */
    public void serve(HttpHandler console) {
        this.console = console;
    }

    public int port() {
        return server.port();
    }

    @Override
    public void close() {
        server.close();
        readyThreads.shutdownNow();
        metricsThreads.shutdownNow();
    }

    private HttpReply live() {
        boolean isAlive = health.isAlive();
        return HttpReply.of(isAlive ? 200 : 503, JSON, isAlive ? "{\"live\":true}\n" : "{\"live\":false}\n");
    }

    private HttpReply ready(HttpCall call) {
        List<NodeHealth.Problem> problems =
                "caught-up=true".equalsIgnoreCase(call.query()) ? health.problemsUntilCaughtUp() : health.problems();
        Map<String, ?> body = isAuthorized(call)
                ? Map.of("ready", problems.isEmpty(), "problems", problems, "warnings", health.warnings())
                : Map.of("ready", problems.isEmpty());
        return HttpReply.of(problems.isEmpty() ? 200 : 503, JSON, json.valueToTree(body) + "\n");
    }

    /** Returns whether the client may see the names of topics, nodes and files. */
    private boolean isAuthorized(HttpCall call) {
        return security == null ? hosts.allows(call.header("Host")) : security.isToken(call.header("Authorization"));
    }

    private HttpReply metrics(HttpCall call) {
        if (!isAuthorized(call)) {
            return security == null
                    ? HttpReply.text(
                            403,
                            "the Host header of the request could be that of a web page; connect to localhost or an IP address of this node")
                    : HttpReply.text(401, "metrics need the bearer token in this node's http.token.file")
                            .with("WWW-Authenticate", "Bearer");
        }
        return HttpReply.of(200, "text/plain; version=0.0.4; charset=utf-8", metrics.get());
    }

    private static HttpHandler get(Executor threads, Function<HttpCall, HttpReply> answer) {
        return (call, body) -> {
            if (!List.of("GET", "HEAD").contains(call.method())) {
                return CompletableFuture.completedFuture(
                        HttpReply.text(405, "GET or HEAD only").with("Allow", "GET, HEAD"));
            }
            try {
                return CompletableFuture.supplyAsync(() -> answer.apply(call), threads);
            } catch (RejectedExecutionException e) {
                return CompletableFuture.completedFuture(HttpReply.text(
                        503, QUEUED_REQUESTS + " requests for this path are already waiting; try again"));
            }
        };
    }

    private final class Router implements HttpHandler {
        @Override
        public int maxBodyBytes(HttpCall call) {
            return route(call).maxBodyBytes(call);
        }

        @Override
        public CompletableFuture<HttpReply> handle(HttpCall call, byte @Nullable [] body) {
            return route(call).handle(call, body);
        }

        private HttpHandler route(HttpCall call) {
            HttpHandler exact = paths.get(call.path());
            if (exact != null) {
                return exact;
            }
            return paths.keySet().stream().anyMatch(call.path()::startsWith)
                    ? (below, body) -> CompletableFuture.completedFuture(NOT_FOUND)
                    : console;
        }
    }
}
