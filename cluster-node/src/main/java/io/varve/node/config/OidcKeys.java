// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.oidc.OidcSettings;
import io.varve.broker.oidc.OidcSettings.Dialect;
import io.varve.broker.oidc.OidcSettings.GroupsRequirement;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Defines and reads the {@code oidc.*} settings. */
final class OidcKeys {
    private static final String DISCOVERY = "/.well-known/openid-configuration";

    private static final SettingKey<String> ISSUER = text(
            "oidc.issuer",
            OidcKeys::issuer,
            "",
            "an https URL, or an http URL on loopback",
            "The OpenID provider whose access tokens the node accepts, exactly as in their claim iss. Setting it enables"
                    + " single sign-on on every listener. Use the same oidc settings on every node.");
    private static final SettingKey<String> AUDIENCE = text(
            "oidc.audience",
            String::strip,
            "",
            "a name, or a list of names",
            "The name of this cluster at the provider. An access token must have one of these values in its claim aud."
                    + " It is required with oidc.issuer.");
    private static final SettingKey<Boolean> CLIENT_AS_AUDIENCE = SettingKey.flag(
            "oidc.allow.client.id.as.audience",
            false,
            "Whether an access token without the claim aud is accepted if its claim client_id is in oidc.audience."
                    + " Amazon Cognito needs it.");
    private static final SettingKey<Boolean> UNTYPED = SettingKey.flag(
            "oidc.allow.untyped.tokens",
            false,
            "Whether a token is accepted that does not show whether it is an access token or an ID token. Kubernetes and"
                    + " Dex need it. Tokens with a nonce, and those of the console's client, are still refused.");
    private static final SettingKey<String> SUBJECT_CLAIM = text(
            "oidc.subject.claim",
            OidcKeys::claim,
            OidcSettings.DEFAULT_SUBJECT_CLAIM,
            "the name of a claim, or several with commas",
            "The claim that names a token's user. Choose one that users cannot change, and that the provider never"
                    + " gives to another user. Of several claims, the first that a token has counts. Dots select a nested"
                    + " claim.");
    private static final SettingKey<String> NAME_CLAIM = text(
            "oidc.name.claim",
            String::strip,
            Dialect.DEFAULT.nameClaim(),
            "the name of a claim, several with commas, or empty",
            "The claim with a readable name, which whoami, the console, denials and the audit log show beside the"
                    + " principal. It never decides access. If it is empty, no name is shown or logged.");
    private static final SettingKey<String> GROUPS_CLAIM = text(
            "oidc.groups.claim",
            String::strip,
            OidcSettings.DEFAULT_GROUPS_CLAIM,
            "the name of a claim, or empty",
            "The claim that lists a token's groups, which roles can have as members. Dots select a nested claim, as in"
                    + " realm_access.roles. If it is empty, groups are ignored.");
    private static final SettingKey<String> REQUIRE_GROUPS = text(
            "oidc.require.groups.claim",
            value -> value.strip().equalsIgnoreCase("auto") ? "auto" : Boolean.toString(SettingKey.isTrue(value)),
            "auto",
            "auto, true, false",
            "Whether a token without the claim oidc.groups.claim is refused. With auto, it is refused while a role with a group as a"
                    + " member has an enforced deny. With false, it has no groups. An empty list is always accepted.");
    private static final SettingKey<String> PREFIX = text(
            "oidc.principal.prefix",
            OidcKeys::prefix,
            OidcSettings.DEFAULT_PRINCIPAL_PREFIX,
            "a word with a final colon, or empty",
            "The text before a token's subject in its user name. If it is empty, a token has the permissions of the local"
                    + " user or certificate of the same name, including those of a super user.");
    private static final SettingKey<String> CA_FILE = SettingKey.file(
                    "oidc.ca.file", "The CA certificates, in PEM format, that verify the provider's HTTPS certificate.")
            .withDefaultNote("the JVM's trust store");
    private static final SettingKey<String> BACKCHANNEL = text(
                    "oidc.backchannel.url",
                    OidcKeys::backchannel,
                    "",
                    "an https URL, or an http URL on loopback, without a path",
                    "The scheme, host and port at which the node reaches the provider, if browsers use others.")
            .withDefaultNote("those of oidc.issuer");
    private static final SettingKey<String> CONSOLE_CLIENT = text(
            "oidc.console.client.id",
            String::strip,
            "",
            "any text",
            "The console's client id at the provider. Setting it lets people log in to the console through the provider.");
    private static final SettingKey<String> CONSOLE_SECRET = SettingKey.file(
            "oidc.console.client.secret.file",
            "A file whose first line is the secret of the console's client. Leave it unset for a public client.");
    private static final SettingKey<String> CONSOLE_SCOPES = text(
            "oidc.console.scopes",
            OidcKeys::scopes,
            Dialect.DEFAULT.consoleScopes(),
            "scopes separated by spaces, including openid",
            "The scopes that the console requests. Add offline_access if the provider issues no refresh token without"
                    + " it, and the scope that puts the groups into the ID token.");

    /** All of these settings, in the order of the reference. */
    static final List<SettingKey<?>> ALL = List.of(
            ISSUER,
            AUDIENCE,
            CLIENT_AS_AUDIENCE,
            UNTYPED,
            SUBJECT_CLAIM,
            NAME_CLAIM,
            GROUPS_CLAIM,
            REQUIRE_GROUPS,
            PREFIX,
            CA_FILE,
            BACKCHANNEL,
            CONSOLE_CLIENT,
            CONSOLE_SECRET,
            CONSOLE_SCOPES);

    private OidcKeys() {}

    /** Returns null if there is no valid issuer. */
    static @Nullable OidcSettings take(SettingValues values, Function<SettingKey<String>, @Nullable Path> file) {
        String issuer = values.take(ISSUER);
        List<String> audiences = values.takeList(AUDIENCE.name()).stream()
                .map(given -> given.text().strip())
                .filter(name -> !name.isEmpty())
                .toList();
        values.show(AUDIENCE.name(), String.join(",", audiences));
        String subjectClaim = values.take(SUBJECT_CLAIM);
        String groupsClaim = values.take(GROUPS_CLAIM);
        String prefix = values.take(PREFIX);
        Path caFile = file.apply(CA_FILE);
        String client = values.take(CONSOLE_CLIENT);
        Path secretFile = file.apply(CONSOLE_SECRET);
        var dialect = new Dialect(
                values.take(NAME_CLAIM),
                values.take(UNTYPED),
                values.take(CLIENT_AS_AUDIENCE),
                values.take(BACKCHANNEL),
                values.take(CONSOLE_SCOPES),
                switch (values.take(REQUIRE_GROUPS)) {
                    case "true" -> GroupsRequirement.ALWAYS;
                    case "false" -> GroupsRequirement.NEVER;
                    default -> GroupsRequirement.UNDER_DENIALS;
                });

        RawSetting givenIssuer = values.takeRaw(ISSUER.name());
        boolean hasIssuer = givenIssuer != null && !givenIssuer.text().isBlank();
        if (hasIssuer && audiences.isEmpty()) {
            values.problem(
                    "oidc.audience must be set with oidc.issuer, or the tokens of every other application would be accepted");
        } else if (!hasIssuer && !(audiences.isEmpty() && client.isEmpty())) {
            values.problem("oidc.issuer must be set with oidc.audience and oidc.console.client.id");
        }
        if (secretFile != null && client.isEmpty()) {
            values.problem("oidc.console.client.id must be set with oidc.console.client.secret.file");
        }
        if (dialect.requiresGroups() == GroupsRequirement.ALWAYS && groupsClaim.isEmpty()) {
            values.problem("oidc.groups.claim must name a claim while oidc.require.groups.claim is set");
        }
        if (dialect.allowsUntyped() && audiences.contains(client)) {
            values.problem("oidc.audience must not contain the console's client " + client
                    + " while oidc.allow.untyped.tokens is set, or its ID tokens would pass for access tokens:"
                    + " give the console a client of its own");
        }
        return issuer.isEmpty()
                ? null
                : new OidcSettings(
                        issuer, audiences, subjectClaim, groupsClaim, prefix, caFile, client, secretFile, dialect);
    }

    private static SettingKey<String> text(
            String name, Function<String, String> parser, String fallback, String range, String description) {
        return new SettingKey<>(name, parser, fallback, false, "", range, description);
    }

    private static String issuer(String given) {
        String text = given.strip();
        if (text.endsWith(DISCOVERY)) {
            throw new IllegalArgumentException(
                    "must be the issuer's URL without " + DISCOVERY + ", but is '" + text + "'");
        }
        if (!text.isEmpty() && !isIssuer(text)) {
            throw new IllegalArgumentException(
                    "must be an https URL without a query, or an http URL on loopback, but is '" + text + "'");
        }
        return text;
    }

    private static boolean isIssuer(String text) {
        try {
            URI url = new URI(text);
            return OidcSettings.isSecure(url) && url.getRawQuery() == null && url.getRawFragment() == null;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    /** Keys that arrived without TLS could be an attacker's, so this URL is held to the same standard as the issuer's. */
    private static String backchannel(String given) {
        String text = given.strip().replaceFirst("/$", "");
        if (!text.isEmpty() && !(isIssuer(text) && URI.create(text).getRawPath().isEmpty())) {
            throw new IllegalArgumentException(
                    "must be an https URL, or an http URL on loopback, without a path, such as"
                            + " https://keycloak:8443, but is '" + text + "'");
        }
        return text;
    }

    private static String scopes(String text) {
        List<String> scopes = List.of(text.strip().split("[\\s,]+"));
        if (!scopes.contains("openid")) {
            throw new IllegalArgumentException("must include openid, but is '" + text + "'");
        }
        return String.join(" ", scopes);
    }

    private static String claim(String text) {
        if (text.isBlank()) {
            throw new IllegalArgumentException("must be the name of a claim, such as sub, but is empty");
        }
        return text.strip();
    }

    /** No user with a password has a colon in its name, and no certificate's subject has one before its first equals sign. */
    private static String prefix(String given) {
        String text = given.strip();
        if (!text.isEmpty() && !text.matches("(?i)(?!(user|group|role|owner|subject):)[a-z0-9._-]{1,64}:")) {
            throw new IllegalArgumentException("must be empty, or a word with a final colon such as oidc:, but is '"
                    + text + "'; the words User, Group, Role, Owner and Subject are reserved");
        }
        return text;
    }
}
