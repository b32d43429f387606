// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.rest;

import io.varve.broker.error.BrokerException;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ClientListener;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.record.Sizes;
import io.varve.schemas.format.SchemaLimits;
import io.varve.schemas.registry.SchemaRegistry;
import io.varve.transport.EventLoops;
import io.varve.transport.ListenerSocket;
import io.varve.transport.http.AllowedHosts;
import io.varve.transport.http.HttpCall;
import io.varve.transport.http.HttpHandler;
import io.varve.transport.http.HttpLimits;
import io.varve.transport.http.HttpReply;
import io.varve.transport.http.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A listener with the protocol {@code schema-registry}. It authenticates each request, and passes it to {@link RestApi}. <i>Thread-safe.</i> */
public final class RestListener implements ClientListener {
    private final HttpServer server;

    private RestListener(HttpServer server) {
        this.server = server;
    }

    /**
     * Listens from now on, on one of the node's event loops.
     *
     * @param hosts applies unless the listener has TLS, authentication or a loopback address
     * @param calls parses the bodies of requests
     * @throws IOException if the address cannot be bound
     */
    public static RestListener start(
            ListenerPolicy policy,
            ListenerSocket socket,
            AllowedHosts hosts,
            EventLoops loops,
            Authentication authentication,
            SchemaRegistry registry,
            Executor calls,
            CallObserver observer)
            throws IOException {
        boolean isLoopback = ((InetSocketAddress) socket.address()).getAddress().isLoopbackAddress();
        boolean isProtected = policy.tls() || policy.requiresLogin();
        return new RestListener(HttpServer.start(
                socket,
                loops,
                new Handler(
                        policy,
                        isProtected ? AllowedHosts.ANY : isLoopback ? AllowedHosts.LOOPBACK : hosts,
                        authentication,
                        new RestApi(registry),
                        calls,
                        observer),
                HttpLimits.LISTENER));
    }

    private record Handler(
            ListenerPolicy policy,
            AllowedHosts hosts,
            Authentication authentication,
            RestApi api,
            Executor calls,
            CallObserver observer)
            implements HttpHandler {
        @Override
        public int maxBodyBytes(HttpCall call) {
            return SchemaLimits.REQUEST_BYTES;
        }

        @Override
        public CompletableFuture<HttpReply> handle(HttpCall call, byte @Nullable [] body) {
            if (call.header("Origin") != null) {
                return refuse(40301, "the request has an Origin header; the schema registry does not serve web pages");
            }
            if (!hosts.allows(call.header("Host"))) {
                return refuse(
                        40301,
                        "the Host header of the request could be that of a web page; connect to localhost, or see the setting schema.registry.hosts");
            }
            if (body == null) {
                return refuse(
                        413,
                        "the request has more than " + Sizes.of(SchemaLimits.REQUEST_BYTES)
                                + "; move some of the schema's types to references");
            }
            List<String> path = call.segments();
            List<RestApi.Route> routes = api.routes(path);
            for (RestApi.Route route : routes) {
                if (route.method().equals(call.method().equals("HEAD") ? "GET" : call.method())) {
                    return serve(route, call, path, body);
                }
            }
            // Confluent's serializers try newer paths first, and fall back only after a 404.
            return routes.isEmpty() ? refuse(404, "HTTP 404 Not Found") : refuse(405, "HTTP 405 Method Not Allowed");
        }

        private CompletableFuture<HttpReply> serve(RestApi.Route route, HttpCall call, List<String> path, byte[] body) {
            observer.started(route.name());
            return policy.authenticate(call, authentication)
                    .thenComposeAsync(
                            login -> {
                                Caller caller = ListenerPolicy.caller(
                                        call, authentication, login, route.name(), Caller.DEFAULT_TIMEOUT);
                                caller.admitRequest();
                                return caller.metered(route.handler()).apply(new RestCall(caller, call, path, body));
                            },
                            body.length == 0 ? Runnable::run : calls)
                    .handle((response, failure) -> {
                        Error error = failure == null ? null : BrokerException.errorOf(failure);
                        observer.ended(
                                route.name(), error == null ? "OK" : ErrorReasons.grpcCodeName(error.getReason()));
                        return error == null ? RestReplies.of(response) : RestReplies.error(error);
                    });
        }

        private static CompletableFuture<HttpReply> refuse(int code, String message) {
            return CompletableFuture.completedFuture(RestReplies.error(code, message));
        }
    }

    @Override
    public int port() {
        return server.port();
    }

    /** A load balancer keeps an open connection on its node even when that node is no longer ready. */
    @Override
    public void sendClientsAway() {
        server.closeConnections();
    }

    @Override
    public void drain() {
        server.drain();
    }

    @Override
    public void close() {
        server.close();
    }
}
