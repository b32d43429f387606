// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.grpc.Grpc;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The token for the calls of one channel. A call that finds none waits for a login. The token is replaced after half of its lifetime,
 * after a refusal, and for each new connection, because the node may have restarted. <i>Thread-safe.</i>
 */
final class NodeLogin extends CallLogin {

    private final Supplier<CompletableFuture<Token>> logIn;
    private final Executor executor;

    // All guarded by this.
    private @Nullable CompletableFuture<Token> token;
    private @Nullable SocketAddress connection;
    private long begunNanos;

    /** @param header the value of the authorization header */
    record Token(String header, long lifetimeMillis) {
        static Token issued(String token, long lifetimeMillis) {
            return new Token("Varve " + token, lifetimeMillis);
        }

        static Token ofOwnerFile(ClientSettings.Login owner) {
            return new Token("Varve-Owner " + owner.secret().get(), Long.MAX_VALUE);
        }
    }

    /** @param executor one thread, on which {@code logIn} is called */
    NodeLogin(Supplier<CompletableFuture<Token>> logIn, Executor executor) {
        this.logIn = logIn;
        this.executor = executor;
    }

    @Override
    CompletableFuture<String> header(RequestInfo request) {
        return token(request.getTransportAttrs().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR))
                .thenApply(Token::header);
    }

    private synchronized CompletableFuture<Token> token(@Nullable SocketAddress now) {
        if (token == null || !Objects.equals(now, connection) || needsRenewal(token)) {
            connection = now;
            begunNanos = System.nanoTime();
            token = CompletableFuture.completedFuture(logIn).thenComposeAsync(Supplier::get, executor);
        }
        return token;
    }

    private boolean needsRenewal(CompletableFuture<Token> one) {
        return one.isDone()
                && (one.isCompletedExceptionally()
                        || System.nanoTime() - begunNanos
                                > TimeUnit.MILLISECONDS.toNanos(one.join().lifetimeMillis()) / 2);
    }

    @Override
    synchronized void refused() {
        if (token != null && token.isDone()) {
            token = null;
        }
    }
}
