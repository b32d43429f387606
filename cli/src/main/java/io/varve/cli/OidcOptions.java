// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.cli.profile.Profile;
import io.varve.client.Credentials;
import io.varve.client.Secret;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The client credentials with which a command gets tokens. The secret is never an argument. Confined to the thread of the command. */
public final class OidcOptions implements ConnectionMixin {
    private static final String SECRET = "VARVE_OIDC_SECRET";

    @Option(
            names = "--oidc-client-id",
            paramLabel = "ID",
            description =
                    "Authenticate with tokens that an identity provider issues to this client (default: VARVE_OIDC_CLIENT_ID).")
    private @Nullable String clientId;

    @Option(
            names = "--oidc-token-url",
            paramLabel = "URL",
            description = "The provider's token endpoint (default: VARVE_OIDC_TOKEN_URL).")
    private @Nullable String tokenUrl;

    @Option(
            names = "--oidc-secret-file",
            paramLabel = "FILE",
            description =
                    "Read the client secret from the first line of this file (default: VARVE_OIDC_SECRET_FILE, then"
                            + " VARVE_OIDC_SECRET, then a prompt).")
    private @Nullable Path secretFile;

    @Option(
            names = "--oidc-scope",
            paramLabel = "SCOPE",
            description = "The scopes to request, separated by spaces (default: VARVE_OIDC_SCOPE).")
    private @Nullable String scope;

    private @Nullable String knownSecret;

    /** The secret's file alone chooses no login, because it may complete that of a profile. */
    boolean isGiven() {
        return clientId != null || tokenUrl != null || scope != null;
    }

    /** Returns the login that options and variables name, or null. A token URL may be exported for all commands, so it chooses none. */
    Profile.@Nullable Oidc chosen(Function<String, Optional<String>> variables) {
        String id = Optional.ofNullable(clientId)
                .or(() -> variables.apply("VARVE_OIDC_CLIENT_ID"))
                .orElse("");
        if (id.isEmpty() && !isGiven()) {
            return null;
        }
        return new Profile.Oidc(
                Optional.ofNullable(tokenUrl)
                        .or(() -> variables.apply("VARVE_OIDC_TOKEN_URL"))
                        .orElse(""),
                id,
                "",
                Optional.ofNullable(scope)
                        .or(() -> variables.apply("VARVE_OIDC_SCOPE"))
                        .orElse(""));
    }

    Credentials credentials(Profile.Oidc login, Console console) {
        check(login); // Fail before prompting for the secret.
        Optional<Path> file = Optional.ofNullable(secretFile)
                .or(() -> Profile.given(login.secretFile()).map(Path::of))
                .or(() -> LoginOptions.fileOf(SECRET, console));
        if (knownSecret == null) { // A command may connect several times, and a pipe can be read only once.
            knownSecret =
                    LoginOptions.password(console, file.orElse(null), SECRET, "Client secret of " + login.clientId());
        }
        return credentials(
                login, file.filter(Files::isRegularFile).map(Secret::file).orElse(Secret.of(knownSecret)));
    }

    /** Fails with a usage error if no token could be requested for this login. */
    public static void check(Profile.Oidc login) {
        var unused = credentials(login, Secret.of(""));
    }

    private static Credentials credentials(Profile.Oidc login, Secret secret) {
        if (login.clientId().isEmpty() || login.tokenUrl().isEmpty()) {
            throw CommandFailure.usage(
                    "authentication with tokens needs both a client id and a token URL",
                    login.clientId().isEmpty() ? "add --oidc-client-id ID" : "add --oidc-token-url URL");
        }
        try {
            return Credentials.clientCredentials(new URI(login.tokenUrl()), login.clientId(), secret, login.scope());
        } catch (URISyntaxException | IllegalArgumentException e) {
            throw CommandFailure.usage(
                    e instanceof URISyntaxException syntax
                            ? "the token URL is malformed: " + syntax.getReason()
                            : String.valueOf(e.getMessage()),
                    "set --oidc-token-url to the token_endpoint in the provider's /.well-known/openid-configuration");
        }
    }
}
