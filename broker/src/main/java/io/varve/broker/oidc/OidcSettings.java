// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import io.varve.transport.LoopbackHost;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The {@code oidc.*} settings of a node that has an issuer. <i>Immutable.</i>
 *
 * @param issuer exactly as the provider writes it in the claim {@code iss}
 * @param audiences an access token must name at least one of them
 * @param subjectClaim claims separated by commas, of which the first that a token has counts; each is a name, or a path with dots
 * @param groupsClaim one such claim; empty to ignore groups
 * @param principalPrefix comes between {@code User:} and the subject; if it is empty, tokens share their names with local users
 * @param caFile the CAs of the provider's certificate; null for those of the JVM
 * @param consoleClientId empty if the console has no single sign-on
 * @param consoleClientSecretFile null for a public client
 */
public record OidcSettings(
        String issuer,
        List<String> audiences,
        String subjectClaim,
        String groupsClaim,
        String principalPrefix,
        @Nullable Path caFile,
        String consoleClientId,
        @Nullable Path consoleClientSecretFile,
        Dialect dialect) {

    public static final String DEFAULT_SUBJECT_CLAIM = "sub";
    public static final String DEFAULT_GROUPS_CLAIM = "groups";
    public static final String DEFAULT_PRINCIPAL_PREFIX = "oidc:";

    /** When a token without the groups claim is refused. */
    public enum GroupsRequirement {
        /** While it could escape an enforced denial, like a token that says that its groups were left out. */
        UNDER_DENIALS,
        ALWAYS,
        /** The operator knows that the provider omits the claim only for a user without groups. */
        NEVER
    }

    /**
     * What differs between providers.
     *
     * @param nameClaim as the subject claim, for the name that is shown beside the principal; empty to show none
     * @param allowsUntyped whether a token needs no sign of being an access token
     * @param allowsClientIdAsAudience whether the claim {@code client_id} stands in for a missing {@code aud}
     * @param backchannel the scheme, host and port at which the node reaches the provider; empty for those of the issuer
     * @param consoleScopes separated by spaces
     */
    public record Dialect(
            String nameClaim,
            boolean allowsUntyped,
            boolean allowsClientIdAsAudience,
            String backchannel,
            String consoleScopes,
            GroupsRequirement requiresGroups) {
        public static final Dialect DEFAULT = new Dialect(
                "preferred_username,email,name",
                false,
                false,
                "",
                "openid profile email",
                GroupsRequirement.UNDER_DENIALS);
    }

    public OidcSettings {
        audiences = List.copyOf(audiences);
        if (!isSecure(URI.create(issuer))) {
            throw new IllegalArgumentException("the issuer " + issuer + " is neither an https URL nor on loopback");
        }
    }

    /** Whether the URL uses HTTPS, or HTTP to a loopback address. No name is resolved, because DNS is not trusted. */
    public static boolean isSecure(URI url) {
        String host = url.getHost();
        return host != null
                && url.getUserInfo() == null
                && (isHttps(url)
                        || ("http".equalsIgnoreCase(url.getScheme())
                                && LoopbackHost.is(host.toLowerCase(Locale.ROOT))));
    }

    static boolean isHttps(URI url) {
        return "https".equalsIgnoreCase(url.getScheme());
    }
}
