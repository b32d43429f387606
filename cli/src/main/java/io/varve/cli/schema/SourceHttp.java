// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.TrustedCas;
import io.varve.cli.Units;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Base64;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Reads JSON from another registry. It follows no redirect, so the credentials reach only the given address. Thread-safe. */
final class SourceHttp {
    private static final int MAX_RESPONSE_BYTES = 16 << 20;
    private static final int ATTEMPTS = 4;
    private static final int REQUESTS_IN_FLIGHT = 8;
    private static final Set<Integer> BUSY = Set.of(429, 502, 503, 504);
    private static final String CHECK_URL = "check that the URL is that of a running schema registry";

    private final ObjectMapper json = new ObjectMapper();
    private final URI address;
    private final HttpClient http;
    private final HttpRequest.Builder request =
            HttpRequest.newBuilder().header("Accept", "application/vnd.schemaregistry.v1+json, application/json");
    private final Duration timeout;

    /** @param login {@code USER:PASSWORD} */
    SourceHttp(URI address, @Nullable String login, @Nullable Path ca, Duration timeout) {
        this.address = address;
        this.timeout = timeout;
        if (login != null) {
            request.header(
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8)));
        }
        HttpClient.Builder client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        if (ca != null && !address.getScheme().equalsIgnoreCase("https")) {
            throw CommandFailure.usage(
                    "--source-ca needs a URL that begins with https://", "change the URL, or omit the option");
        }
        try {
            this.http = (ca == null ? client : client.sslContext(TrustedCas.context(ca))).build();
        } catch (IOException | GeneralSecurityException e) {
            throw CommandFailure.usage("cannot read a certificate from " + ca, "give --source-ca a readable PEM file");
        }
    }

    /** Parses the source's URL. Error messages do not repeat it, because it may contain a password. */
    static URI address(String url) {
        if (url.contains("@")) {
            throw CommandFailure.usage(
                    "the URL contains a login, which other users of this machine could see",
                    "use --source-user and --source-password-file");
        }
        try {
            URI address = new URI(url.strip().replaceFirst("/+$", ""));
            if (address.toString().matches("(?i)https?://[^?#]+")
                    && address.getHost() != null
                    && address.getPort() <= 0xffff) {
                return address;
            }
        } catch (URISyntaxException e) {
            // The message below covers it.
        }
        throw CommandFailure.usage(
                "the source is not an HTTP URL with a valid host name", "write it as in http://old-registry:8081");
    }

    /** Returns the responses in the order of the paths, and requests a few ahead. */
    Iterator<JsonNode> getAll(Stream<String> paths) {
        return paths.gather(Gatherers.mapConcurrent(REQUESTS_IN_FLIGHT, path -> {
                    try {
                        return get(path);
                    } catch (InterruptedException e) { // Another request has failed.
                        throw new CompletionException(e);
                    }
                }))
                .iterator();
    }

    /** Returns a missing node for the status 404. */
    JsonNode get(String path) throws InterruptedException {
        Map.Entry<Integer, byte[]> response = fetch(path);
        for (int attempt = 1; attempt < ATTEMPTS && BUSY.contains(response.getKey()); attempt++) {
            TimeUnit.SECONDS.sleep(attempt);
            response = fetch(path);
        }
        int status = response.getKey();
        if (status == 404) {
            return json.missingNode();
        }
        if (status == 401 || status == 403) {
            throw failure(
                    ExitStatus.DENIED,
                    path,
                    "was refused with HTTP status " + status,
                    "check --source-user, its password, and that it may read all subjects and configs");
        }
        if (status != 200) {
            throw failure(
                    status >= 429 ? ExitStatus.UNAVAILABLE : ExitStatus.FAILURE,
                    path,
                    "returned HTTP status " + status,
                    status / 100 == 3 ? "give the final URL, because redirects are not followed" : CHECK_URL);
        }
        if (response.getValue().length > MAX_RESPONSE_BYTES) {
            throw unexpected(path, "at most " + Units.humanBytes(MAX_RESPONSE_BYTES));
        }
        try {
            return json.readValue(response.getValue(), JsonNode.class);
        } catch (IOException e) {
            throw unexpected(path, "JSON");
        }
    }

    CommandFailure unexpected(String path, String expected) {
        return failure(ExitStatus.FAILURE, path, "did not return " + expected, CHECK_URL);
    }

    /** Returns the status and the body. The HTTP client's own timeout would not cover the body. */
    private Map.Entry<Integer, byte[]> fetch(String path) throws InterruptedException {
        try {
            return http.sendAsync(
                            request.copy().uri(URI.create(address + path)).build(),
                            HttpResponse.BodyHandlers.ofInputStream())
                    .thenApplyAsync(response -> {
                        try (InputStream body = response.body()) {
                            return Map.entry(response.statusCode(), body.readNBytes(MAX_RESPONSE_BYTES + 1));
                        } catch (IOException e) {
                            throw new CompletionException(e);
                        }
                    })
                    .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw failure(
                    ExitStatus.UNAVAILABLE,
                    path,
                    "took longer than " + Units.span(timeout.toMillis()),
                    "to wait longer, raise --timeout");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SSLException) {
                throw failure(
                        ExitStatus.UNAVAILABLE,
                        path,
                        "failed in the TLS handshake",
                        "check that the source uses TLS, that its certificate names this host, and that --source-ca has its CA");
            }
            throw failure(
                    ExitStatus.UNAVAILABLE,
                    path,
                    e.getCause() instanceof ConnectException ? "could not connect" : "got no complete HTTP response",
                    CHECK_URL);
        }
    }

    private CommandFailure failure(ExitStatus status, String path, String what, String hint) {
        return new CommandFailure(status, "SOURCE_REGISTRY_ERROR", "GET " + address + path + " " + what, hint);
    }
}
