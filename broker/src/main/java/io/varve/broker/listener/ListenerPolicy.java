// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.listener;

import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.broker.security.Origin;
import io.varve.transport.http.HttpCall;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * How a listener admits clients. <i>Immutable.</i>
 *
 * @param name selects the addresses that metadata responses contain
 * @param requiresLogin whether anonymous clients are refused
 * @param takesPlainPasswords whether the operator allows passwords without TLS from other machines
 */
public record ListenerPolicy(String name, boolean tls, boolean requiresLogin, boolean takesPlainPasswords) {
    public ListenerPolicy(String name, boolean tls, boolean requiresLogin) {
        this(name, tls, requiresLogin, false);
    }

    /** Whether a password that a client sends as it is may be checked. */
    public boolean takesPasswordFrom(InetAddress client) {
        return tls || takesPlainPasswords || client.isLoopbackAddress();
    }

    /**
     * Authenticates an HTTP request. Webhooks, and the clients of an earlier registry, send credentials that were not meant for this cluster, so
     * those are ignored where no login is needed or possible.
     */
    public CompletableFuture<Caller> authenticate(HttpCall call, Authentication authentication) {
        InetAddress client = call.remote().getAddress();
        String header = call.header("Authorization");
        return authentication.byHeader(
                !requiresLogin && authentication.isDummyLogin(header) ? null : header,
                new Authentication.HttpConnection(
                        new Origin(name, client),
                        client.isLoopbackAddress(),
                        call.tls(),
                        requiresLogin,
                        takesPlainPasswords));
    }

    /** Returns the caller of an authenticated HTTP request, and lists its client. */
    public static Caller caller(
            HttpCall call, Authentication authentication, Caller login, String name, Duration timeout) {
        Caller caller = login.during(name, Objects.requireNonNullElse(call.header("X-Client-Id"), ""), timeout);
        return caller.listedIn(
                authentication.clients().of(call.channel(), "http"),
                Objects.requireNonNullElse(call.header("User-Agent"), ""));
    }
}
