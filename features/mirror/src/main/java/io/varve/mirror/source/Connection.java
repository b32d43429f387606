// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceFailure.Reason;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.Selector;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The calls for one address and lane. It opens a {@link Session} when there are calls, and backs off after a failure. <i>Confined to the link's thread.</i> */
final class Connection {
    private static final long BACKOFF_MILLIS_MIN = 50;
    private static final long BACKOFF_MILLIS_MAX = 1_000;

    /** Brokers log and throttle failed authentications. */
    private static final long REFUSED_BACKOFF_MILLIS = 3_000;

    /** This is below the idle timeouts of brokers and of common load balancers. */
    private static final long IDLE_MILLIS = 180_000;

    private final Shared shared;
    private final Endpoint endpoint;
    private final Queue<Call> waiting = new ArrayDeque<>();

    /** The resolved addresses that the current attempt has not tried yet. */
    private final Queue<InetAddress> untried = new ArrayDeque<>();

    private @Nullable CompletableFuture<List<InetAddress>> lookup;
    private long lookupDeadlineMillis;
    private @Nullable Session session;
    private long backoffMillis = BACKOFF_MILLIS_MIN;
    private long retryMillis = Long.MIN_VALUE;
    private long usedMillis;
    private boolean sessionCarriedCalls;

    /** What the connections of one link share. */
    record Shared(
            Selector selector,
            KnownCluster cluster,
            Resolver resolver,
            ResponsePool fetchPool,
            ResponsePool controlPool,
            LongSupplier clockMillis,
            LongSupplier sessionNumbers) {}

    /** Exactly one of the two is called. */
    record Call(Consumer<Session> start, Consumer<SourceFailure> fail) {}

    Connection(Shared shared, Endpoint endpoint) {
        this.shared = shared;
        this.endpoint = endpoint;
    }

    void add(Call call) {
        waiting.add(call);
        usedMillis = now();
    }

    boolean isReady() {
        return session != null && session.isReady();
    }

    /** Returns whether the connection can be closed and forgotten, because it has been idle for long or its broker has moved. */
    boolean isUnused() {
        return waiting.isEmpty()
                && (session == null || session.isIdle())
                && (now() - usedMillis >= IDLE_MILLIS
                        || !(endpoint.isBootstrap()
                                || endpoint.equals(shared.cluster().broker(endpoint.broker()))));
    }

    /** Returns when {@link #advance} must be called even without an event. */
    long dueMillis() {
        if (session != null) {
            return session.dueMillis();
        }
        if (lookup != null) {
            return lookupDeadlineMillis;
        }
        return waiting.isEmpty() ? Long.MAX_VALUE : Math.max(retryMillis, now());
    }

    /** Does all that is possible without blocking. */
    void advance(Answer<SourceConfig> config) {
        if (!config.isOk()) {
            close(config.failure());
            return;
        }
        try {
            if (session != null) {
                session.receive();
            }
            if (session != null && session.isIdle() && session.isOutdated(config.value())) {
                endSession(new SourceFailure(Reason.DISCONNECTED, "the connection to " + endpoint + " was renewed"));
            }
            if (session == null && !waiting.isEmpty() && now() >= retryMillis) {
                sessionCarriedCalls = false;
                if (!untried.isEmpty() || resolve(config.value())) {
                    session = connect(config.value());
                    session.receive();
                }
            }
            if (session != null) {
                while (!waiting.isEmpty() && session.canSend() && !session.isOutdated(config.value())) {
                    backoffMillis = BACKOFF_MILLIS_MIN;
                    sessionCarriedCalls = true;
                    waiting.remove().start().accept(session);
                }
                session.flush();
            }
        } catch (SourceException e) {
            failed(e.failure());
        }
    }

    private Session connect(SourceConfig config) {
        // The socket gets the very address that the guard has seen, so a second look-up cannot change it.
        var address = new InetSocketAddress(untried.remove(), endpoint.port());
        try {
            SourceTls tls = config.tls();
            return new Session(
                    shared,
                    endpoint,
                    config,
                    Wire.open(endpoint, address, tls == null ? null : tls.engine(endpoint), shared.selector()));
        } catch (IOException | RuntimeException e) {
            throw ConnectionFailures.unreachable(endpoint, Failures.cause(e));
        }
    }

    /** Begins or continues a lookup, and returns whether it has found addresses to try. */
    private boolean resolve(SourceConfig config) {
        if (lookup == null) {
            lookup = shared.resolver().resolve(endpoint.host());
            lookupDeadlineMillis = now() + Session.CONNECT_TIMEOUT_MILLIS;
            var unused = lookup.thenRun(shared.selector()::wakeup);
        }
        if (!lookup.isDone() && now() < lookupDeadlineMillis) {
            return false;
        }
        List<InetAddress> addresses = lookup.getNow(null);
        lookup = null;
        if (addresses == null || addresses.isEmpty()) {
            throw ConnectionFailures.unreachable(
                    endpoint, addresses == null ? "the lookup of its name timed out" : "the name does not resolve");
        }
        guard(addresses, config);
        return true;
    }

    // X3
    private void guard(List<InetAddress> addresses, SourceConfig config) {
        String refused = "";
        for (InetAddress address : addresses) {
            if (endpoint.isBootstrap() && AddressGuard.isLoopback(address.getAddress())) {
                shared.cluster().noteLoopbackBootstrap();
            }
            Optional<String> refusal = AddressGuard.refusal(
                    address.getAddress(), shared.cluster().bootstrapIsLoopback(), config.allowedNetworks());
            if (refusal.isEmpty()) {
                untried.add(address);
            } else if (refused.isEmpty()) {
                refused = address.getHostAddress() + " is " + refusal.get();
            }
        }
        if (untried.isEmpty()) {
            throw new SourceException(
                    Reason.ADDRESS_REFUSED,
                    "the node does not connect to " + endpoint + ", because " + refused + ": correct "
                            + (endpoint.isBootstrap() ? "the bootstrap address" : "the source's advertised.listeners")
                            + (config.allowedNetworks().isEmpty() ? "" : " or allowed.networks"));
        }
    }

    private void failed(SourceFailure failure) {
        endSession(failure);
        if (!untried.isEmpty()) {
            return; // The name has another address.
        }
        if (!sessionCarriedCalls) {
            // Calls that were never sent wait for a new session if a working one broke, as when a broker closes an idle
            // connection.
            failWaiting(failure);
        }
        retryMillis =
                now() + (failure.reason() == Reason.AUTHENTICATION_FAILED ? REFUSED_BACKOFF_MILLIS : backoffMillis);
        backoffMillis = Math.min(2 * backoffMillis, BACKOFF_MILLIS_MAX);
    }

    /** Fails all calls. The connection can be used again. */
    void close(SourceFailure failure) {
        reset();
        endSession(failure);
        failWaiting(failure);
    }

    /** Drops the resolved addresses and the back-off, as after a change of the source file. */
    void reset() {
        lookup = null;
        untried.clear();
        retryMillis = Long.MIN_VALUE;
    }

    private void endSession(SourceFailure failure) {
        if (session != null) {
            if (session.isConnected()) {
                untried.clear();
            }
            session.close(failure);
            session = null;
        }
    }

    private void failWaiting(SourceFailure failure) {
        for (Call call = waiting.poll(); call != null; call = waiting.poll()) {
            call.fail().accept(failure);
        }
    }

    private long now() {
        return shared.clockMillis().getAsLong();
    }
}
