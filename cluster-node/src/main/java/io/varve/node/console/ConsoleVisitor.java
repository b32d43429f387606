// SPDX-License-Identifier: Apache-2.0
package io.varve.node.console;

import io.varve.broker.security.Origin;
import io.varve.transport.http.HttpCall;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a browser's request that single sign-on uses. <i>Immutable.</i>
 *
 * @param host the Host header, which {@link SameSite} has accepted
 * @param cookies the Cookie header; empty without one
 * @param authorization that header; null without one
 */
record ConsoleVisitor(
        Origin origin,
        boolean isTls,
        String host,
        String cookies,
        @Nullable String authorization) {
    private static final String SCHEME = "Session ";

    static ConsoleVisitor of(HttpCall request, String listener) {
        return new ConsoleVisitor(
                new Origin(listener, request.remote().getAddress()),
                request.tls() != null,
                Objects.requireNonNullElse(request.header("Host"), "").toLowerCase(Locale.ROOT),
                Objects.requireNonNullElse(request.header("Cookie"), ""),
                request.header("Authorization"));
    }

    /** Returns whether the connection may carry a password. */
    boolean isPrivate() {
        return isTls || origin.address().isLoopbackAddress();
    }

    String redirectUri() {
        return (isTls ? "https://" : "http://") + host + "/";
    }

    /** Returns the page's half of a session's secret; empty if the request does not use a session. */
    String sessionKey() {
        return authorization != null && authorization.startsWith(SCHEME)
                ? authorization.substring(SCHEME.length())
                : "";
    }

    /** Returns the value of the console's cookie; empty without it. */
    String cookie() {
        String prefix = cookieName() + "=";
        for (String cookie : cookies.split(";", -1)) {
            if (cookie.strip().startsWith(prefix)) {
                return cookie.strip().substring(prefix.length());
            }
        }
        return "";
    }

    /** Returns a Set-Cookie header. An empty value deletes the cookie, and any other lasts until the browser is closed. */
    String setCookie(String value) {
        return cookieName() + "=" + value + "; Path=/; HttpOnly; SameSite=Strict" + (isTls ? "; Secure" : "")
                + (value.isEmpty() ? "; Max-Age=0" : "");
    }

    /** Browsers share cookies between the ports of a host, and several nodes may run on one. */
    private String cookieName() {
        return (isTls ? "__Host-" : "") + "varve" + host.replaceFirst("^.*?(?::(\\d+))?$", "$1");
    }

    @Override
    public String toString() {
        return "a browser at " + origin.host();
    }
}
