// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.util.concurrent.EventExecutor;
import io.varve.client.VarveException;
import io.varve.proto.v1.SecurityServiceGrpc;
import io.varve.proto.v1.WhoAmIRequest;
import io.varve.record.BatchCheck;
import io.varve.transport.ChannelFactory;
import io.varve.transport.ChannelSettings;
import io.varve.transport.ClientTrust;
import io.varve.transport.EventLoops;
import io.varve.transport.ReconnectingChannel;
import io.varve.transport.TlsFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens connections on demand, and owns their threads. An address usually has one connection. A client with many streams opens more,
 * because a node limits the concurrent calls of a connection, and a further call would wait indefinitely. <i>Thread-safe.</i>
 */
public final class Connections implements AutoCloseable {
    /** The largest batch that any topic accepts, which also bounds the size of a node's messages. */
    public static final int MAX_BATCH_BYTES = BatchCheck.READABLE_BYTES;

    private static final Metadata.Key<String> CLIENT_ID =
            Metadata.Key.of("x-client-id", Metadata.ASCII_STRING_MARSHALLER);
    /** The credit of consumers and workers bounds what a node sends, so HTTP/2 need not, and a long round trip needs more. */
    private static final int WINDOW_BYTES = 64 << 20;

    /** This is short, because a dead machine never refuses the connection, and its partitions may get new leaders meanwhile. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(1_500);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    /** A node accepts 64 concurrent calls per connection. The rest are reserved for unary calls. */
    private static final int STREAMS_PER_CONNECTION = 48;

    private static final long RENEWAL_SECONDS = 30;
    private static final Duration TLS_RELOAD_INTERVAL = Duration.ofSeconds(10);
    private static final Logger LOG = LoggerFactory.getLogger(Connections.class);

    private final String clientId;
    private final ClientSettings.Access access;
    private final List<NodeAddress> bootstrap;
    private final Routes routes;
    private final EventLoops loops;
    private final Timer timer;
    private final Timer tokenRequests; // Token requests block. The thread starts with the first one.
    private final @Nullable AccessTokens tokens;
    private final List<ManagedChannel> retired =
            new ArrayList<>(); // guarded by channels; opened with earlier TLS files, and may still have streams
    private ChannelFactory factory; // guarded by channels

    private final Map<NodeAddress, List<Connection>> channels = new HashMap<>(); // guarded by itself
    private boolean closed; // guarded by channels

    Connections(ClientSettings settings, Routes routes, Timer timer) {
        this.timer = timer;
        this.clientId = settings.clientId();
        this.access = settings.access();
        this.bootstrap = settings.bootstrap();
        this.routes = routes;
        this.loops = EventLoops.open("varve-" + clientId, 1);
        this.factory = factory(loops, access.trust());
        this.tokenRequests = new Timer("varve-" + clientId + "-tokens");
        this.tokens = tokens(access.login());
        if (access.trust() != null && access.reloads()) {
            scheduleTlsReload(access.trust());
        }
    }

    private @Nullable AccessTokens tokens(ClientSettings.@Nullable Login login) {
        if (login != null && login.isAccessToken()) {
            return new AccessTokens(
                    "the client cannot use its access token",
                    new SuppliedToken(login.secret(), System::currentTimeMillis),
                    tokenRequests::after,
                    System::nanoTime,
                    this::renewStreams);
        }
        TokenEndpoint endpoint = login == null ? null : login.tokens();
        if (login == null || endpoint == null) {
            return null;
        }
        return new AccessTokens(
                "the client " + login.user() + " cannot get a token from " + endpoint.url(),
                () -> endpoint.request(login.user(), login.secret().get()),
                tokenRequests::after,
                System::nanoTime,
                this::renewStreams);
    }

    /** Presents the new token. A node ends a stream when its token expires, unless the connection has called WhoAmI with a later one. */
    private void renewStreams() {
        List<Connection> all;
        synchronized (channels) {
            all = channels.values().stream().flatMap(List::stream).toList();
        }
        for (Connection connection : all) {
            if (connection.login != null && connection.streams.get() > 0) {
                CallOptions options = CallOptions.DEFAULT
                        .withCallCredentials(connection.login.get())
                        .withDeadlineAfter(RENEWAL_SECONDS, TimeUnit.SECONDS);
                var call = connection.channel.newCall(SecurityServiceGrpc.getWhoAmIMethod(), options);
                // If it fails, the streams end at their old time and are reopened.
                call.start(new ClientCall.Listener<>() {}, new Metadata());
                call.request(1);
                call.sendMessage(WhoAmIRequest.getDefaultInstance());
                call.halfClose();
            }
        }
    }

    private static ChannelFactory factory(EventLoops loops, @Nullable ClientTrust trust) {
        ChannelSettings settings = ChannelSettings.forMessagesUpTo(MAX_BATCH_BYTES, "varve-java");
        return new ChannelFactory(
                loops,
                new ChannelSettings(
                        settings.maxInboundMessageBytes(),
                        WINDOW_BYTES,
                        CONNECT_TIMEOUT,
                        settings.keepAlive(),
                        settings.keepAliveTimeout(),
                        settings.userAgent()),
                trust);
    }

    private void scheduleTlsReload(ClientTrust inUse) {
        timer.after(TLS_RELOAD_INTERVAL.toNanos(), () -> scheduleTlsReload(renewed(inUse)));
    }

    /** Reloads changed TLS files and retires all connections, because a connection keeps the certificate of its handshake. */
    private ClientTrust renewed(ClientTrust inUse) {
        Optional<ClientTrust> next = Optional.empty();
        try {
            next = inUse.renewed();
        } catch (TlsFileException e) {
            LOG.warn("{}; the client keeps using the previous TLS files", e.getMessage());
        }
        synchronized (channels) {
            retired.forEach(ManagedChannel::shutdown); // Deferred, as a call may have been about to start on one.
            retired.removeIf(ManagedChannel::isTerminated);
            if (next.isPresent()) {
                factory = factory(loops, next.get());
                retireAll();
            }
        }
        return next.orElse(inUse);
    }

    private void retireAll() {
        channels.values().forEach(some -> some.forEach(connection -> retired.add(connection.channel)));
        channels.clear();
    }

    /** Returns the one thread that serves all connections. Its tasks must not block. */
    public EventExecutor loop() {
        return loops.workers().next();
    }

    /** Starts a call. Its callbacks come on an event loop, and must not block. */
    public <Q, R> ClientCall<Q, R> start(
            NodeAddress address, MethodDescriptor<Q, R> method, CallOptions options, ClientCall.Listener<R> listener) {
        boolean stream = method.getType() != MethodDescriptor.MethodType.UNARY;
        Connection connection = connection(address, stream);
        ManagedChannel channel = connection.channel;
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            // The caller has already backed off, and gRPC's own backoff grows to minutes.
            channel.resetConnectBackoff();
        }
        CallLogin login = connection.login == null ? null : connection.login.get();
        ClientCall<Q, R> call = channel.newCall(method, options.withCallCredentials(login));
        Metadata headers = new Metadata();
        headers.put(CLIENT_ID, ascii(clientId));
        ClientCall.Listener<R> counted = stream ? connection.counting(listener) : listener;
        call.start(login == null ? counted : login.watching(counted), headers);
        return call;
    }

    /** Makes a unary call. A failed status is converted by {@link Errors#of(Throwable, String)}. */
    public <Q, R> CompletableFuture<R> ask(
            NodeAddress address, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
        Answer<R> answer = new Answer<>(method.getBareMethodName() + " at " + address);
        try {
            ClientCall<Q, R> call = start(
                    address, method, CallOptions.DEFAULT.withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS), answer);
            call.request(2);
            call.sendMessage(request);
            call.halfClose();
            var unused = answer.future.whenComplete((value, failure) -> {
                if (failure instanceof VarveException known && Failovers.caused(known.details())) {
                    call.cancel("the client abandoned the call", null);
                }
            });
        } catch (RuntimeException | Error e) {
            answer.future.completeExceptionally(e);
        }
        return answer.future;
    }

    /** Returns whether the client is connected to some address, but has tried this one without success. */
    boolean reachesOnlyOthers(NodeAddress address) {
        synchronized (channels) {
            List<Connection> own = channels.get(address);
            return own != null && !isReady(own) && channels.values().stream().anyMatch(Connections::isReady);
        }
    }

    private static boolean isReady(List<Connection> connections) {
        return connections.stream().anyMatch(c -> c.channel.getState(false) == ConnectivityState.READY);
    }

    private Connection connection(NodeAddress address, boolean stream) {
        synchronized (channels) {
            if (closed) {
                throw new IllegalStateException("the client is closed");
            }
            List<Connection> all = channels.computeIfAbsent(address, a -> new ArrayList<>());
            for (Connection connection : all) {
                if (!stream || connection.streams.get() < STREAMS_PER_CONNECTION) {
                    return connection.taken(stream);
                }
            }
            Connection next = open(address);
            all.add(next);
            return next.taken(stream);
        }
    }

    private Connection open(NodeAddress address) {
        ClientTrust trust = access.trust();
        boolean isOwnersNode = access.onlyBootstrap() && bootstrap.contains(address);
        // The owner reaches its node on loopback, which the certificate need not name.
        ChannelFactory chosen = isOwnersNode && trust != null ? factory(loops, trust.forAnyName()) : factory;
        ManagedChannel channel = new ReconnectingChannel(chosen.create(address.host(), address.port()));
        ClientSettings.Login login = trust != null || address.isThisMachine() ? access.login() : null;
        if (login == null) {
            return new Connection(channel, null);
        }
        if (tokens != null) {
            return new Connection(channel, tokens::forCall);
        }
        Executor executor = timer.now();
        Supplier<CompletableFuture<NodeLogin.Token>> logIn;
        if (isOwnersNode) {
            logIn = () -> CompletableFuture.completedFuture(NodeLogin.Token.ofOwnerFile(login));
        } else if (login.isOwner()) {
            logIn = () -> new OwnerCall().start(this, bootstrap.get(0), routes.nodeAt(address));
        } else {
            logIn = () -> new LoginCall(channel, login, executor)
                    .start()
                    .thenApply(response -> NodeLogin.Token.issued(response.getToken(), response.getLifetimeMs()));
        }
        NodeLogin shared = new NodeLogin(logIn, executor);
        return new Connection(channel, () -> shared);
    }

    private static String ascii(String text) {
        return text.replaceAll("[^\\x20-\\x7e]", "?");
    }

    /** Ends all calls, then connections and their threads. */
    @Override
    public void close() {
        List<ManagedChannel> all;
        synchronized (channels) {
            if (closed) {
                return;
            }
            closed = true;
            retireAll();
            all = List.copyOf(retired);
        }
        tokenRequests.close();
        all.forEach(ManagedChannel::shutdownNow);
        long deadline = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
        try {
            for (ManagedChannel channel : all) {
                channel.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        loops.close();
    }

    private static final class Connection {
        private final ManagedChannel channel;
        private final AtomicInteger streams = new AtomicInteger();

        private final @Nullable Supplier<CallLogin> login;

        Connection(ManagedChannel channel, @Nullable Supplier<CallLogin> login) {
            this.login = login;
            this.channel = channel;
        }

        Connection taken(boolean byStream) {
            if (byStream) {
                streams.incrementAndGet();
            }
            return this;
        }

        <R> ClientCall.Listener<R> counting(ClientCall.Listener<R> listener) {
            return new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                    streams.decrementAndGet();
                    super.onClose(status, trailers);
                }
            };
        }
    }

    private static final class Answer<R> extends ClientCall.Listener<R> {
        private final String what;
        private final CompletableFuture<R> future = new CompletableFuture<>();
        private @Nullable R value;

        Answer(String what) {
            this.what = what;
        }

        @Override
        public void onMessage(R message) {
            value = message;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            try {
                end(status, trailers);
            } catch (RuntimeException | Error e) { // Otherwise the future would never complete.
                future.completeExceptionally(e);
            }
        }

        private void end(Status status, Metadata trailers) {
            R answer = value;
            if (status.isOk() && answer != null) {
                future.complete(answer);
            } else {
                Status failure = status.isOk() ? Status.INTERNAL.withDescription("the node sent no response") : status;
                future.completeExceptionally(Exceptions.of(Errors.of(failure.asRuntimeException(trailers), what)));
            }
        }
    }
}
