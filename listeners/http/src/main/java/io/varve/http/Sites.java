// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import io.varve.broker.error.Refusals;
import io.varve.broker.security.ClientText;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.transport.CertificateNames;
import io.varve.transport.http.AllowedHosts;
import io.varve.transport.http.HttpCall;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The web sites that may use a listener. Any page can make a browser send requests to it, even under the page's own host name (DNS rebinding).
 * <i>Immutable.</i>
 *
 * @param hosts names in lower case, besides the local ones and those of the certificate; {@code *} for all
 * @param origins in lower case, such as {@code https://app.example.com}; {@code *} for all
 */
public record Sites(List<String> hosts, List<String> origins) {
    private static final String ANY = "*";

    /** Returns why the request is refused, or null. */
    @Nullable
    Error refusal(HttpCall call) {
        String host = call.header("Host");
        if (host != null && !isOwn(host, call)) {
            return refused("the Host header names " + ClientText.escaped(host, 100), "host name to http.api.hosts");
        }
        String origin = call.header("Origin");
        boolean isForeign = origin != null
                && !origin.equalsIgnoreCase("https://" + host)
                && !(call.tls() == null && origin.equalsIgnoreCase("http://" + host));
        return isForeign && headers(call).isEmpty()
                ? refused(
                        "the request comes from a page of " + ClientText.escaped(String.valueOf(origin), 100),
                        "origin to http.api.origins")
                : null;
    }

    private boolean isOwn(String header, HttpCall call) {
        if (hosts.contains(ANY) || AllowedHosts.LOCAL.allows(header)) {
            return true;
        }
        String name = header.toLowerCase(Locale.ROOT).replaceFirst(":\\d+$", "");
        SSLSession tls = call.tls();
        return hosts.contains(name)
                || (tls != null
                        && tls.getLocalCertificates()[0] instanceof X509Certificate own
                        && CertificateNames.of(own).covers(name));
    }

    private static Error refused(String problem, String setting) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED,
                problem + ", which this node does not serve",
                "add that " + setting + " on the nodes");
    }

    /** Returns the headers that let a configured page read the response. Only a named one may use the browser's stored login. */
    Map<String, String> headers(HttpCall call) {
        String origin = call.header("Origin");
        boolean isNamed = origin != null && origins.contains(origin.toLowerCase(Locale.ROOT));
        if (origin == null || !(isNamed || origins.contains(ANY))) {
            return Map.of();
        }
        return Map.of(
                "Access-Control-Allow-Origin", isNamed ? origin : ANY,
                "Access-Control-Allow-Credentials", Boolean.toString(isNamed),
                "Access-Control-Allow-Methods", "GET, POST, PUT, DELETE",
                "Access-Control-Allow-Headers",
                        "Authorization, Content-Encoding, Content-Type, If-Match, If-None-Match, Last-Event-ID, X-Client-Id",
                "Access-Control-Expose-Headers", "ETag, Retry-After, Varve-Offset, Varve-Partition, Varve-Timestamp",
                "Access-Control-Max-Age", "600");
    }
}
