// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import com.google.common.io.Resources;
import io.varve.broker.Broker;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.Caller;
import io.varve.broker.security.ClientText;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.transport.http.HttpCall;
import io.varve.transport.http.HttpHandler;
import io.varve.transport.http.HttpReply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Checks the site of a request, finds its route, authenticates it, and maps its failure. <i>Thread-safe.</i> */
final class Router implements HttpHandler {
    /** With these, a browser neither shows a stored value as a page nor loads it into another site's. */
    private static final Map<String, String> HEADERS = Map.of(
            "Cache-Control", "no-store",
            "Content-Security-Policy", "sandbox; default-src 'none'",
            "Cross-Origin-Resource-Policy", "same-origin",
            "X-Content-Type-Options", "nosniff");

    /** It covers a long poll with its last answers, and the search for an old key. */
    private static final Duration TIMEOUT = Duration.ofSeconds(100);

    private static final int UNUSED_BODY_BYTES = 1 << 10;

    /**
     * @param path its segments, with a name in braces for any text
     * @param name in the metrics and the audit log
     */
    record Route(
            String method, List<String> path, String name, Function<Request, CompletableFuture<HttpReply>> handler) {
        Route(String method, String path, String name, Function<Request, CompletableFuture<HttpReply>> handler) {
            this(method, List.of(path.substring(1).split("/")), name, handler);
        }

        boolean matches(List<String> segments) {
            return segments.size() == path.size()
                    && IntStream.range(0, path.size())
                            .allMatch(i ->
                                    path.get(i).startsWith("{") || path.get(i).equals(segments.get(i)));
        }
    }

    final List<Route> routes;

    private final ListenerPolicy policy;
    private final Sites sites;
    private final Broker broker;
    private final CallObserver observer;

    Router(ListenerPolicy policy, Sites sites, Broker broker, CallObserver observer) {
        this.policy = policy;
        this.sites = sites;
        this.broker = broker;
        this.observer = observer;
        var posts = new Posts(broker.pubSub());
        var keys = new Keys(broker);
        var queues = new Queues(broker);
        routes = List.of(
                new Route("POST", "/v1/topics/{topic}/records", "HttpProduce", posts::records),
                new Route("GET", "/v1/topics/{topic}/records", "HttpConsume", new Reads(broker)::records),
                new Route("GET", "/v1/topics/{topic}/keys/{key}", "HttpGetKey", keys::get),
                new Route("PUT", "/v1/topics/{topic}/keys/{key}", "HttpPutKey", keys::put),
                new Route("DELETE", "/v1/topics/{topic}/keys/{key}", "HttpDeleteKey", keys::delete),
                new Route("POST", "/v1/queues/{queue}/receive", "HttpReceive", queues::receive),
                new Route("POST", "/v1/queues/{queue}/acknowledge", "HttpAcknowledge", queues::acknowledge),
                new Route("POST", "/topics/{topic}", "HttpProxyProduce", new ProxyPosts(broker.pubSub())::records),
                new Route("GET", "/v1/openapi.json", "HttpDescribe", _ -> description()));
    }

    private static CompletableFuture<HttpReply> description() {
        try {
            String text =
                    Resources.toString(Resources.getResource(Router.class, "openapi.json"), StandardCharsets.UTF_8);
            return CompletableFuture.completedFuture(HttpReply.of(200, "application/json", text));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A request that waits or streams would keep a body that it does not need, and that no budget counts any more. */
    @Override
    public int maxBodyBytes(HttpCall call) {
        List<String> path = call.segments();
        boolean usesBody = call.method().equals("PUT")
                || (call.method().equals("POST")
                        && !(path.size() == 4 && path.getLast().equals("receive")));
        return usesBody ? broker.data().limits().maxBatchBytes() : UNUSED_BODY_BYTES;
    }

    @Override
    public CompletableFuture<@Nullable HttpReply> admit(HttpCall call) {
        return login(call)
                .<@Nullable HttpReply>handle((_, failure) ->
                        failure == null ? null : finish(call, Problems.reply(BrokerException.errorOf(failure))));
    }

    private CompletableFuture<Caller> login(HttpCall call) {
        Error refusal = sites.refusal(call);
        return refusal == null
                ? policy.authenticate(call, broker.authentication())
                : CompletableFuture.failedFuture(new BrokerException(refusal));
    }

    @Override
    public HttpReply refusal(int status, String message) {
        Error error = switch (status) {
            case 500 -> BrokerException.errorOf(new IllegalStateException(message));
            case 503 -> Refusals.of(ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED, message, "");
            default -> Problems.invalid(status, message, "").error();
        };
        return Problems.reply(error).with(HEADERS);
    }

    @Override
    public CompletableFuture<HttpReply> handle(HttpCall call, byte @Nullable [] body) {
        return dispatch(call, body).thenApply(reply -> finish(call, reply));
    }

    private HttpReply finish(HttpCall call, HttpReply reply) {
        return reply.with(HEADERS).with(sites.headers(call));
    }

    private CompletableFuture<HttpReply> dispatch(HttpCall call, byte @Nullable [] body) {
        List<String> segments = call.segments();
        List<Route> found =
                routes.stream().filter(route -> route.matches(segments)).toList();
        for (Route route : found) {
            if (route.method.equals(call.method().equals("HEAD") ? "GET" : call.method())) {
                return serve(route, call, body);
            }
        }
        Error foreign = sites.refusal(call);
        if (foreign != null) {
            return CompletableFuture.completedFuture(Problems.reply(foreign));
        }
        String allowed = found.stream().map(Route::method).collect(Collectors.joining(", "));
        String path = ClientText.escaped(call.path(), 100);
        BrokerException refusal = found.isEmpty()
                ? Problems.invalid(
                        404,
                        "there is no path " + path,
                        "/v1/openapi.json lists the paths; write a slash in a key as %2F")
                : Problems.invalid(
                        405,
                        path + " does not have the method " + ClientText.escaped(call.method(), 20),
                        "use " + allowed);
        // A browser asks with OPTIONS, and without a login, before it lets a page send a request.
        HttpReply reply = call.method().equals("OPTIONS") && !found.isEmpty()
                ? HttpReply.text(200, allowed)
                : Problems.reply(refusal.error());
        return CompletableFuture.completedFuture(found.isEmpty() ? reply : reply.with("Allow", allowed));
    }

    private CompletableFuture<HttpReply> serve(Route route, HttpCall call, byte @Nullable [] body) {
        observer.started(route.name);
        AtomicReference<String> status = new AtomicReference<>("OK");
        call.whenEnded(isSent -> observer.ended(route.name, isSent ? String.valueOf(status.get()) : "CANCELLED"));
        return login(call)
                .thenComposeAsync(
                        login -> {
                            Caller caller =
                                    ListenerPolicy.caller(call, broker.authentication(), login, route.name, TIMEOUT);
                            caller.admitRequest();
                            Runnable uncount = caller.openCall();
                            call.whenEnded(_ -> uncount.run());
                            if (body == null) {
                                throw maxBodyBytes(call) == UNUSED_BODY_BYTES
                                        ? Problems.invalid("this request takes no body", "omit it")
                                        : Request.tooLarge("the body", maxBodyBytes(call));
                            }
                            return caller.metered(route.handler)
                                    .apply(new Request(route.name, call, caller, body, broker.data(), observer));
                        },
                        broker.data().resources().calls())
                .exceptionally(failure -> {
                    Error error = BrokerException.errorOf(failure);
                    status.set(ErrorReasons.grpcCodeName(error.getReason()));
                    return Reads.isEventStream(call) && Problems.isTemporary(error)
                            ? EventStream.retryLater(error)
                            : Problems.reply(error);
                });
    }
}
