// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceFailure.Reason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends requests to the brokers of one source, over the connections of X24. <i>Confined to the link's thread</i>, except for {@link #wakeup}. */
final class Router {
    /** In place of a broker id: any broker that answers. */
    static final int ANY = Integer.MIN_VALUE;

    /** The lane of all requests other than Fetch. */
    static final int CONTROL = -1;

    private static final long REREAD_MILLIS = 1_000;

    /** A broker that has lost its controller keeps answering with old metadata, so requests for any broker move on after this time. */
    private static final long ROTATE_MILLIS = 10_000;

    private static final int ATTEMPTS_MAX = 8;

    /** The failures that another broker may not have. */
    private static final Set<Reason> OF_ONE_BROKER = EnumSet.of(
            Reason.ADDRESS_REFUSED,
            Reason.UNREACHABLE,
            Reason.DISCONNECTED,
            Reason.TLS_FAILED,
            Reason.WRONG_CLUSTER,
            Reason.MALFORMED,
            Reason.UNAVAILABLE);

    private static final SourceFailure CLOSED = new SourceFailure(Reason.CLOSED, "the client of the source is closed");

    private final Connection.Shared shared;
    private final Supplier<Answer<SourceConfig>> configs;
    private final Map<Route, Connection> connections = new LinkedHashMap<>();

    /** Futures complete from this queue, so that their callbacks never run in the middle of a connection's work. */
    private final Queue<Runnable> completions = new ArrayDeque<>();

    private @Nullable Answer<SourceConfig> config;
    private long configReadMillis;
    private List<Endpoint> bootstrap = List.of();
    private @Nullable Endpoint preferred;
    private long preferredMillis;
    private @Nullable CompletableFuture<Answer<Boolean>> refresh;
    private boolean closed;

    private record Route(Endpoint endpoint, int lane) {}

    /** Work on a session that is ready. */
    private interface Action<T> extends BiConsumer<Session, Consumer<Answer<T>>> {}

    Router(Connection.Shared shared, Supplier<Answer<SourceConfig>> configs) {
        this.shared = shared;
        this.configs = configs;
    }

    KnownCluster cluster() {
        return shared.cluster();
    }

    /** @param broker an id, or {@link #ANY} */
    <T> CompletableFuture<Answer<T>> send(int broker, Request<?, T> request) {
        return send(broker, CONTROL, request);
    }

    <T> CompletableFuture<Answer<T>> send(int broker, int lane, Request<?, T> request) {
        return route(broker, lane, (session, done) -> session.send(request, done));
    }

    /** Returns what a broker supports. It needs no round trip if the control connection is open. */
    CompletableFuture<Answer<Versions>> versions(int broker) {
        return route(broker, CONTROL, (session, done) -> done.accept(Answer.of(session.versions())));
    }

    /** Reads the list of brokers again. Concurrent callers share one request. */
    CompletableFuture<Answer<Boolean>> refreshBrokers() {
        if (refresh == null || refresh.isDone()) {
            refresh = send(ANY, ClusterRequests.metadata(cluster(), List.of(), metadata -> true));
        }
        return refresh;
    }

    private <T> CompletableFuture<Answer<T>> route(int broker, int lane, Action<T> action) {
        if (closed) {
            return CompletableFuture.completedFuture(Answer.failed(CLOSED));
        }
        Answer<SourceConfig> current = config();
        if (!current.isOk()) {
            var future = new CompletableFuture<Answer<T>>();
            completions.add(() -> future.complete(Answer.failed(current.failure())));
            return future;
        }
        if (broker == ANY) {
            return tryEach(candidates(), action, null);
        }
        Endpoint known = cluster().broker(broker);
        if (known != null) {
            return enqueue(new Route(known, lane), action);
        }
        return refreshBrokers().thenCompose(refreshed -> {
            Endpoint found = cluster().broker(broker);
            if (found != null) {
                return enqueue(new Route(found, lane), action);
            }
            return CompletableFuture.completedFuture(refreshed.flatMap(unused -> Answer.failed(
                    Reason.UNREACHABLE, "source broker " + broker + " is not among the source's live brokers")));
        });
    }

    /** Returns the addresses to try: first those with an open connection, beginning at the one that answered last. */
    private List<Endpoint> candidates() {
        List<Endpoint> all = new ArrayList<>(bootstrap);
        all.addAll(cluster().brokers());
        int first = all.indexOf(preferred);
        if (first >= 0) {
            Collections.rotate(all, now() - preferredMillis >= ROTATE_MILLIS ? -first - 1 : -first);
        }
        all.sort(Comparator.comparing(endpoint -> {
            Connection connection = connections.get(new Route(endpoint, CONTROL));
            return connection == null || !connection.isReady();
        }));
        return all.subList(0, Math.min(all.size(), ATTEMPTS_MAX));
    }

    /** @param reported the failure to report if all fail, which is the first that says more than that a broker is down */
    private <T> CompletableFuture<Answer<T>> tryEach(
            List<Endpoint> endpoints, Action<T> action, @Nullable Answer<T> reported) {
        Endpoint endpoint = endpoints.get(0);
        return enqueue(new Route(endpoint, CONTROL), action).thenCompose(answer -> {
            if (answer.isOk() || !OF_ONE_BROKER.contains(answer.failure().reason())) {
                prefer(endpoint);
                return CompletableFuture.completedFuture(answer);
            }
            Answer<T> failure = reported == null || (isDown(reported) && !isDown(answer)) ? answer : reported;
            if (endpoints.size() > 1) {
                return tryEach(endpoints.subList(1, endpoints.size()), action, failure);
            }
            prefer(endpoint); // The next call continues here, and so reaches the addresses beyond this call's attempts.
            return CompletableFuture.completedFuture(failure);
        });
    }

    private static boolean isDown(Answer<?> answer) {
        return answer.failedAs(Reason.UNREACHABLE) || answer.failedAs(Reason.DISCONNECTED);
    }

    private void prefer(Endpoint endpoint) {
        if (!endpoint.equals(preferred)) {
            preferred = endpoint;
            preferredMillis = now();
        }
    }

    private <T> CompletableFuture<Answer<T>> enqueue(Route route, Action<T> action) {
        if (closed) {
            return CompletableFuture.completedFuture(Answer.failed(CLOSED));
        }
        var future = new CompletableFuture<Answer<T>>();
        Consumer<Answer<T>> done = answer -> completions.add(() -> future.complete(answer));
        connections
                .computeIfAbsent(route, unused -> new Connection(shared, route.endpoint()))
                .add(new Connection.Call(
                        session -> action.accept(session, done), failure -> done.accept(Answer.failed(failure))));
        return future;
    }

    // X2
    private Answer<SourceConfig> config() {
        if (config == null || now() - configReadMillis >= REREAD_MILLIS) {
            Answer<SourceConfig> next = configs.get();
            if (config != null
                    && next.isOk()
                    && !(config.isOk() && config.value().equals(next.value()))) {
                connections.values().forEach(Connection::reset);
            }
            if (next.isOk() && !next.value().bootstrap().equals(bootstrap)) {
                bootstrap = next.value().bootstrap();
                cluster().forgetAddresses();
            }
            config = next;
            configReadMillis = now();
        }
        return config;
    }

    /** Sends and receives, waits for at most this long if nothing has happened, and completes futures. */
    void poll(long timeoutMillis) {
        if (closed) {
            return;
        }
        long due = advance();
        long wait = completions.isEmpty() ? Math.min(timeoutMillis, due == Long.MAX_VALUE ? due : due - now()) : 0;
        try {
            if (wait > 0) {
                shared.selector().select(wait);
            } else {
                shared.selector().selectNow();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        advance();
        shared.selector().selectedKeys().clear();
        // A callback that calls again and fails at once must not keep this loop from returning.
        for (int count = completions.size(); count > 0 && !completions.isEmpty(); count--) {
            completions.remove().run();
        }
    }

    /** Returns when a connection next needs attention. */
    private long advance() {
        long due = Long.MAX_VALUE;
        if (connections.isEmpty()) {
            return due;
        }
        Answer<SourceConfig> current = config();
        for (var each = connections.values().iterator(); each.hasNext(); ) {
            Connection connection = each.next();
            connection.advance(current);
            if (connection.isUnused()) {
                connection.close(CLOSED);
                each.remove();
            }
            due = Math.min(due, connection.dueMillis());
        }
        return due;
    }

    void wakeup() {
        shared.selector().wakeup();
    }

    void close() {
        closed = true;
        connections.values().forEach(connection -> connection.close(CLOSED));
        connections.clear();
        for (Runnable completion = completions.poll(); completion != null; completion = completions.poll()) {
            completion.run();
        }
        try {
            shared.selector().close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private long now() {
        return shared.clockMillis().getAsLong();
    }
}
