// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.varve.transport.LoopbackHost;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;

/**
 * An identity provider's token endpoint, which issues access tokens for client credentials (RFC 6749, section 4.4). <i>Immutable.</i>
 *
 * @param scope separated by spaces; empty for the provider's default
 * @param audience the parameter of that name, which Auth0 needs; empty to send none
 */
public record TokenEndpoint(URI url, String scope, String audience) {
    private static final int CONNECT_MILLIS = 3_000;
    private static final int READ_MILLIS = 5_000;
    private static final int MAX_RESPONSE_BYTES = 128 << 10;
    private static final int MAX_QUOTED_CHARS = 200;
    private static final Pattern TOKEN = Pattern.compile("[!-~]+");
    private static final Pattern SECONDS = Pattern.compile("\\d{1,10}([.]\\d*)?");
    static final Duration MAX_LIFETIME = Duration.ofDays(365);

    /** @throws IllegalArgumentException if the client secret would be sent to another machine without TLS */
    public TokenEndpoint {
        String scheme = Objects.requireNonNullElse(url.getScheme(), "").toLowerCase(Locale.ROOT);
        if (url.getRawUserInfo() != null) {
            throw new IllegalArgumentException(
                    "the token URL contains a user name or password: remove them, and pass the client id and secret separately");
        }
        if (url.getHost() == null || !(scheme.equals("https") || scheme.equals("http"))) {
            throw new IllegalArgumentException("the token URL \"" + url
                    + "\" is not an HTTPS URL: use the provider's token_endpoint, such as https://login.example/token");
        }
        if (scheme.equals("http") && !LoopbackHost.is(url.getHost().toLowerCase(Locale.ROOT))) {
            throw new IllegalArgumentException("the token URL " + url
                    + " would send the client secret unencrypted: use https, which only a loopback address may omit");
        }
    }

    /** An access token, with its lifetime and the time until the next request, both from the start of this request. */
    record Token(String value, Duration lifetime, Duration renewal) {
        Token(String value, Duration lifetime) {
            this(value, lifetime, lifetime.dividedBy(2));
        }

        @Override
        public String toString() {
            return "a token for " + lifetime;
        }
    }

    /** Why there is no token. The message contains no secret. */
    static final class Failure extends Exception {
        private static final long serialVersionUID = 1L;

        /** Whether the provider is unavailable, as opposed to refusing the request. */
        final boolean isOutage;

        Failure(String message, boolean isOutage) {
            super(message);
            this.isOutage = isOutage;
        }
    }

    /** Blocks until the provider responds. Redirects are not followed, because they would take the secret elsewhere. */
    Token request(String clientId, String secret) throws Failure {
        HttpURLConnection http = null;
        try {
            http = (HttpURLConnection) url.toURL().openConnection();
            http.setConnectTimeout(CONNECT_MILLIS);
            http.setReadTimeout(READ_MILLIS);
            http.setInstanceFollowRedirects(false);
            http.setDoOutput(true);
            http.setRequestProperty("Accept", "application/json");
            http.setRequestProperty("Content-Type", "application/x-www-form-urlencoded");
            byte[] login = (encoded(clientId) + ":" + encoded(secret)).getBytes(UTF_8);
            http.setRequestProperty(
                    "Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
            try (OutputStream form = http.getOutputStream()) {
                form.write(("grant_type=client_credentials" + field("scope", scope) + field("audience", audience))
                        .getBytes(UTF_8));
            }
            int status = http.getResponseCode();
            try (InputStream body = status < 400 ? http.getInputStream() : http.getErrorStream()) {
                String json = body == null ? "" : new String(body.readNBytes(MAX_RESPONSE_BYTES), UTF_8);
                return token(status, fields(json));
            }
        } catch (UnknownHostException e) {
            throw new Failure("the host " + url.getHost() + " is unknown", true);
        } catch (SSLException e) {
            throw new Failure("the TLS handshake, which uses the JVM's trust store, failed: " + e.getMessage(), true);
        } catch (IOException e) {
            throw new Failure(Objects.requireNonNullElse(e.getMessage(), e.toString()), true);
        } finally {
            if (http != null) {
                http.disconnect();
            }
        }
    }

    private static Token token(int status, Map<String, String> response) throws Failure {
        if (status != 200) {
            String description = (response.getOrDefault("error", "") + " "
                            + response.getOrDefault("error_description", ""))
                    .replaceAll("\\p{C}", " ")
                    .strip();
            // Only an OAuth error is the provider's own decision. A proxy in front of it responds with any status.
            throw new Failure(
                    "the provider responded with status " + status
                            + (description.isEmpty()
                                    ? ""
                                    : " (" + description.substring(0, Math.min(description.length(), MAX_QUOTED_CHARS))
                                            + ")"),
                    status >= 500 || status == 429 || !(status == 401 || response.containsKey("error")));
        }
        String token = response.getOrDefault("access_token", "");
        if (!TOKEN.matcher(token).matches()) {
            throw new Failure("the response is not JSON with an access_token", true);
        }
        long seconds = response.containsKey("expires_in")
                ? seconds(response.get("expires_in"))
                : expirySeconds(token) - System.currentTimeMillis() / 1000;
        if (seconds <= 0) {
            throw new Failure("the token has expired, or has neither expires_in nor an exp claim", false);
        }
        return new Token(token, Duration.ofSeconds(Math.min(seconds, MAX_LIFETIME.toSeconds())));
    }

    /** Returns the claim {@code exp}, or 0 unless the text is a JWT that has one. */
    static long expirySeconds(String token) {
        return TOKEN.matcher(token).matches() ? seconds(claims(token).getOrDefault("exp", "")) : 0;
    }

    private static long seconds(String number) {
        return SECONDS.matcher(number).matches() ? (long) Double.parseDouble(number) : 0;
    }

    private static Map<String, String> claims(String jwt) {
        String[] parts = jwt.split("[.]", -1);
        try {
            return parts.length < 2
                    ? Map.of()
                    : fields(new String(Base64.getUrlDecoder().decode(parts[1]), UTF_8));
        } catch (IllegalArgumentException e) {
            return Map.of();
        }
    }

    /** Returns the top-level strings and numbers, or an empty map if the text is not a JSON object, such as a proxy's error page. */
    private static Map<String, String> fields(String json) {
        try {
            return JsonParser.parseString(json).getAsJsonObject().entrySet().stream()
                    .filter(field -> field.getValue().isJsonPrimitive())
                    .collect(Collectors.toMap(
                            Map.Entry::getKey, field -> field.getValue().getAsString()));
        } catch (JsonParseException | IllegalStateException e) {
            return Map.of();
        }
    }

    private static String field(String name, String value) {
        return value.isEmpty() ? "" : "&" + name + "=" + encoded(value);
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, UTF_8);
    }
}
