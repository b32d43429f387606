// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import com.nimbusds.jose.util.JSONObjectUtils;
import io.varve.broker.error.BrokerException;
import io.varve.record.Sizes;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.text.ParseException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Requests to the provider. They never block, follow no redirect, and are bounded in time and size. <i>Thread-safe.</i> */
final class ProviderHttp {
    static final int RESPONSE_BYTES_MAX = 256 << 10;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final HttpClient client;

    /** @throws IOException if the CA file is unreadable or has no certificate */
    ProviderHttp(@Nullable Path caFile) throws IOException {
        HttpClient.Builder builder = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .followRedirects(HttpClient.Redirect.NEVER)
                .connectTimeout(TIMEOUT);
        client = (caFile == null ? builder : builder.sslContext(trusting(caFile))).build();
    }

    private static SSLContext trusting(Path caFile) throws IOException {
        if (!Files.isReadable(caFile)) {
            throw new IOException(caFile + " does not exist or is not readable");
        }
        try (InputStream in = Files.newInputStream(caFile)) {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (Certificate ca : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("ca" + store.size(), ca);
            }
            if (store.size() == 0) {
                throw new IOException(caFile + " contains no certificate");
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException(caFile + " does not contain certificates in PEM format", e);
        }
    }

    CompletableFuture<Map<String, Object>> get(URI url) {
        return send(HttpRequest.newBuilder(url)).thenApply(response -> {
            if (response.statusCode() != 200) {
                throw OidcException.unavailable(url + " answered with the status " + response.statusCode()
                        + (response.statusCode() / 100 == 3 ? ", and redirects are not followed" : ""));
            }
            return json(response);
        });
    }

    CompletableFuture<OidcProvider.Response> post(URI url, Map<String, String> form, @Nullable String authorization) {
        String body = form.entrySet().stream()
                .map(field -> encoded(field.getKey()) + "=" + encoded(field.getValue()))
                .collect(Collectors.joining("&"));
        HttpRequest.Builder request = HttpRequest.newBuilder(url)
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString(body));
        return send(authorization == null ? request : request.header("Authorization", authorization))
                .thenApply(response -> new OidcProvider.Response(
                        response.statusCode(),
                        // A revocation has no result.
                        response.statusCode() == 200 && response.body().isBlank() ? Map.of() : json(response)));
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    private CompletableFuture<HttpResponse<String>> send(HttpRequest.Builder builder) {
        // Kubernetes refuses a request for its keys that does not accept their own media type.
        HttpRequest request = builder.header("Accept", "application/json, application/jwk-set+json")
                .build();
        if (!OidcSettings.isSecure(request.uri())) {
            return CompletableFuture.failedFuture(
                    OidcException.unavailable(request.uri() + " is neither an https URL nor on loopback"));
        }
        CompletableFuture<HttpResponse<String>> exchange = client.sendAsync(
                request, BodyHandlers.limiting(BodyHandlers.ofString(StandardCharsets.UTF_8), RESPONSE_BYTES_MAX));
        // A request's own timeout ends with the response's headers, and would not cover a body that never ends.
        return exchange.copy().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).exceptionally(failure -> {
            exchange.cancel(true);
            throw OidcException.unavailable("the request to " + request.uri() + " failed: " + cause(failure));
        });
    }

    private static String cause(Throwable failure) {
        Throwable cause = BrokerException.unwrap(failure);
        if (cause instanceof TimeoutException) {
            return "there was no complete response within " + TIMEOUT.toSeconds() + " s";
        }
        String text = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
        if (text.startsWith("body exceeds capacity")) {
            return "the response has more than " + Sizes.of(RESPONSE_BYTES_MAX);
        }
        return cause instanceof SSLException ? text + " (for a private CA, set oidc.ca.file)" : text;
    }

    private static Map<String, Object> json(HttpResponse<String> response) {
        try {
            return JSONObjectUtils.parse(response.body());
        } catch (ParseException e) {
            throw OidcException.unavailable(
                    response.uri() + " answered with the status " + response.statusCode() + " and no JSON object");
        }
    }
}
