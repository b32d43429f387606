// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import static io.varve.broker.oidc.OidcException.quoted;

import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jwt.JWT;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.JWTParser;
import com.nimbusds.jwt.SignedJWT;
import io.varve.broker.oidc.OidcException.Kind;
import io.varve.broker.oidc.OidcSettings.GroupsRequirement;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A token whose signature has not been verified yet, and the checks of its header and claims. Every refusal is an {@link OidcException}. */
final class ParsedToken {
    /** How far the provider's clock may be ahead. It does not apply to the expiry, at which connections end. */
    static final Duration CLOCK_SKEW = Duration.ofSeconds(30);

    private static final int NAME_CHARS_MAX = 255;
    private static final int DISPLAY_NAME_CHARS_MAX = 64;
    private static final String ACCESS_TYPE = "at+jwt";

    /** These tie an ID token to a browser's login. Its {@code at_hash} is not among them, because Dex's access tokens have one too. */
    private static final List<String> CLAIMS_OF_LOGINS = List.of("nonce", "c_hash", "s_hash");

    /** Of RFC 9068, Okta ({@code cid}) and Entra ID ({@code appid} and {@code azpacr}). */
    private static final List<String> CLAIMS_OF_ACCESS_TOKENS =
            List.of("scope", "scp", "client_id", "cid", "appid", "azpacr");

    private final OidcSettings settings;
    private final JWT jwt;
    private final JWTClaimsSet claims;

    ParsedToken(OidcSettings settings, String text) {
        this.settings = settings;
        try {
            jwt = JWTParser.parse(text);
            JWTClaimsSet parsed = jwt.getJWTClaimsSet();
            claims = parsed == null ? new JWTClaimsSet.Builder().build() : parsed;
        } catch (ParseException | RuntimeException e) {
            throw new OidcException(
                    Kind.INVALID, "the token is not a well-formed JWT: let the provider issue JWT access tokens", "");
        }
    }

    SignedJWT signed() {
        if (!(jwt instanceof SignedJWT signed)) {
            throw invalid("the token is unsigned or encrypted, and only signed tokens are accepted");
        }
        return signed;
    }

    VerifiedToken asAccessToken(long nowMillis) {
        checkHeaderAndIssuer();
        if (!isAccessToken() && !(isUntyped() && settings.dialect().allowsUntyped())) {
            throw invalid(
                    "the token is not an access token: send the access token, not the ID token or the refresh token"
                            + (isUntyped()
                                    ? ", or set oidc.allow.untyped.tokens for a provider such as Kubernetes or Dex"
                                    : ""));
        }
        checkAudience();
        if (claims.getClaim("cnf") != null) {
            throw invalid("the token is bound to a key (DPoP or mTLS), which is not supported: request a bearer token");
        }
        return identity(nowMillis);
    }

    VerifiedToken asIdToken(String nonce, boolean isRenewed, long nowMillis) {
        checkHeaderAndIssuer();
        String client = settings.consoleClientId();
        Object declared = declaredType();
        if (!headerType().equals("jwt") || (declared != null && !"id".equalsIgnoreCase(declared.toString()))) {
            throw invalid("the token is not an ID token");
        }
        Object party = claims.getClaim("azp");
        if (client.isEmpty()
                || !claims.getAudience().contains(client)
                || (party == null ? claims.getAudience().size() > 1 : !client.equals(party))) {
            throw invalid("the ID token's audience is " + audience() + " and its azp is " + quoted(party)
                    + ", but oidc.console.client.id is " + quoted(client));
        }
        if (isRenewed && claims.getClaim("nonce") == null) {
            return identity(nowMillis); // OpenID Connect Core, section 12.2
        }
        if (nonce.isEmpty()
                || !(claims.getClaim("nonce") instanceof String shown)
                || !MessageDigest.isEqual(
                        shown.getBytes(StandardCharsets.UTF_8), nonce.getBytes(StandardCharsets.UTF_8))) {
            throw invalid("the ID token's nonce belongs to another login: log in again");
        }
        return identity(nowMillis);
    }

    private void checkHeaderAndIssuer() {
        JWSHeader header = signed().getHeader();
        if (!SigningKey.ALGORITHMS.contains(header.getAlgorithm())) {
            throw invalid("the token's algorithm is " + quoted(header.getAlgorithm()) + ", but must be one of "
                    + SigningKey.ALGORITHMS);
        }
        if (header.getJWKURL() != null || header.getX509CertURL() != null || header.getJWK() != null) {
            throw invalid("the token names its own key (jku, x5u or jwk), but keys come only from oidc.issuer");
        }
        if (!settings.issuer().equals(claims.getIssuer())) {
            throw invalid("the token's issuer is " + quoted(claims.getIssuer()) + ", but oidc.issuer is "
                    + quoted(settings.issuer()));
        }
    }

    private String headerType() {
        Object type = jwt.getHeader().getType();
        return type == null ? "jwt" : type.toString().toLowerCase(Locale.ROOT).replaceFirst("^application/", "");
    }

    /** Few providers use the header of RFC 9068. A token that shows no sign of being an access token is refused. */
    private boolean isAccessToken() {
        if (!headerType().equals("jwt")) {
            return headerType().equals(ACCESS_TYPE);
        }
        Object declared = declaredType();
        if (declared != null) {
            return Stream.of("bearer", "access").anyMatch(declared.toString()::equalsIgnoreCase);
        }
        // The audience of an ID token always includes the client that it was issued to.
        boolean isForAnother = claims.getClaim("azp") instanceof String party
                && !claims.getAudience().contains(party);
        return !hasAny(CLAIMS_OF_LOGINS)
                && claims.getClaim("at_hash") == null
                && (isForAnother || hasAny(CLAIMS_OF_ACCESS_TOKENS));
    }

    /** Keycloak and Amazon Cognito declare the type in a claim. */
    private @Nullable Object declaredType() {
        return claims.getClaim("typ") != null ? claims.getClaim("typ") : claims.getClaim("token_use");
    }

    /** Whether nothing tells the token's type. A renewed ID token of the console may have no nonce, but it always names that client. */
    private boolean isUntyped() {
        String console = settings.consoleClientId();
        return headerType().equals("jwt")
                && declaredType() == null
                && !hasAny(CLAIMS_OF_LOGINS)
                && !claims.getAudience().contains(console)
                && !console.equals(claims.getClaim("azp"));
    }

    private void checkAudience() {
        if (!Collections.disjoint(claims.getAudience(), settings.audiences())) {
            return;
        }
        Object client = claims.getAudience().isEmpty() ? claims.getClaim("client_id") : null;
        boolean isListed = client != null && settings.audiences().contains(client);
        if (!isListed || !settings.dialect().allowsClientIdAsAudience()) {
            throw invalid("the token's audience is " + audience()
                    + (client == null ? "" : " and its client_id is " + quoted(client))
                    + ", but oidc.audience is " + quoted(String.join(",", settings.audiences()))
                    + (isListed ? ": let the provider add an audience, or set oidc.allow.client.id.as.audience" : ""));
        }
    }

    private boolean hasAny(List<String> names) {
        return names.stream().anyMatch(name -> claims.getClaim(name) != null);
    }

    private String audience() {
        return quoted(claims.getAudience().isEmpty() ? null : String.join(",", claims.getAudience()));
    }

    @SuppressWarnings("JavaUtilDate") // Nimbus returns it.
    private VerifiedToken identity(long nowMillis) {
        Date expiry = claims.getExpirationTime();
        Date start = claims.getNotBeforeTime();
        String now = ", and the node's time is " + Instant.ofEpochMilli(nowMillis);
        if (expiry == null) {
            throw invalid("the token has no expiry (the claim exp)");
        }
        if (nowMillis >= expiry.getTime()) {
            throw refusal(Kind.EXPIRED, "the token expired at " + expiry.toInstant() + now + ": get a new one");
        }
        if (start != null && start.getTime() > nowMillis + CLOCK_SKEW.toMillis()) {
            throw invalid("the token is not valid before " + start.toInstant() + now + ": check the clocks");
        }
        String subject = subject();
        return new VerifiedToken(
                ClientPrincipal.USER + settings.principalPrefix() + subject,
                subject,
                groups(),
                expiry.getTime(),
                displayName(subject),
                omitsGroups());
    }

    /** A user may choose the name, so it keeps no character that could end its quotation or control a terminal. */
    private String displayName(String subject) {
        if (!(firstClaim(settings.dialect().nameClaim()) instanceof String name) || name.equals(subject)) {
            return "";
        }
        int length = Math.min(name.codePointCount(0, name.length()), DISPLAY_NAME_CHARS_MAX);
        return name.substring(0, name.offsetByCodePoints(0, length))
                .replaceAll("[\\p{C}\\p{Zl}\\p{Zp}\"]", "?")
                .strip();
    }

    /**
     * A distributed or aggregated claim is listed in {@code _claim_names} (OpenID Connect Core, section 5.6.2). Entra ID lists {@code groups}
     * there, or sends {@code hasgroups}, even if it would have sent the groups in another claim.
     */
    private boolean omitsGroups() {
        String name = settings.groupsClaim();
        if (name.isEmpty()) {
            return false;
        }
        if (claim(name) == null && settings.dialect().requiresGroups() == GroupsRequirement.UNDER_DENIALS) {
            return true;
        }
        Map<?, ?> elsewhere = claims.getClaim("_claim_names") instanceof Map<?, ?> names ? names : Map.of();
        boolean hasOverage = elsewhere.containsKey("groups")
                || "true".equalsIgnoreCase(String.valueOf(claims.getClaim("hasgroups")));
        return (hasOverage && (name.equals("groups") || groups().isEmpty()))
                || elsewhere.keySet().stream().anyMatch(listed -> (name + ".").startsWith(listed + "."));
    }

    private String subject() {
        Object value = firstClaim(settings.subjectClaim());
        int charsMax = NAME_CHARS_MAX - settings.principalPrefix().length();
        if (!(value instanceof String subject)
                || subject.isEmpty()
                || subject.length() > charsMax
                || !subject.equals(subject.strip())
                || subject.codePoints().anyMatch(Character::isISOControl)) {
            throw invalid(
                    "the token's claim " + settings.subjectClaim() + " is " + quoted(value) + ", but must be 1 to "
                            + charsMax + " printable characters without surrounding spaces: check oidc.subject.claim");
        }
        String principal = ClientPrincipal.USER + settings.principalPrefix() + subject;
        if (List.of(ClientPrincipal.OWNER, ClientPrincipal.ANONYMOUS, ClientPrincipal.USER + AclEntry.ANY)
                .contains(principal)) {
            throw invalid("the token's subject " + quoted(subject) + " is a reserved name");
        }
        // In MQTT's ACLs, %u stands for the CN in a name, and would drop the prefix.
        if (!settings.principalPrefix().isEmpty() && (subject.contains(",CN=") || subject.contains("+CN="))) {
            throw invalid("the token's subject " + quoted(subject)
                    + " could pass for a certificate's: check oidc.subject.claim");
        }
        return subject;
    }

    /** A claim of another form is refused, because a client without its groups would escape their denials. */
    private Set<String> groups() {
        Object value = settings.groupsClaim().isEmpty() ? null : claim(settings.groupsClaim());
        if (value == null && settings.dialect().requiresGroups() == GroupsRequirement.ALWAYS) {
            throw invalid("the token lacks the claim " + settings.groupsClaim()
                    + ", which oidc.require.groups.claim demands: request the scope that adds it, or let the provider"
                    + " always send it");
        }
        if (value == null) {
            return Set.of();
        }
        List<?> groups = value instanceof List<?> list ? list : List.of(value);
        if (!groups.stream().allMatch(String.class::isInstance)) {
            throw invalid("the token's claim " + settings.groupsClaim()
                    + " is neither a string nor a list of strings: check oidc.groups.claim");
        }
        return groups.stream().map(String.class::cast).collect(Collectors.toUnmodifiableSet());
    }

    private @Nullable Object firstClaim(String paths) {
        for (String path : paths.split(",", -1)) {
            Object value = path.isBlank() ? null : claim(path.strip());
            if (value != null) {
                return value;
            }
        }
        return null;
    }

    private @Nullable Object claim(String path) {
        return find(claims.getClaims(), path);
    }

    /** A name may contain dots itself, as URLs and client ids do. */
    private static @Nullable Object find(Map<?, ?> object, String path) {
        Object found = object.get(path);
        for (int dot = path.indexOf('.'); found == null && dot > 0; dot = path.indexOf('.', dot + 1)) {
            if (object.get(path.substring(0, dot)) instanceof Map<?, ?> nested) {
                found = find(nested, path.substring(dot + 1));
            }
        }
        return found;
    }

    OidcException invalid(String why) {
        return refusal(Kind.INVALID, why);
    }

    OidcException refusal(Kind kind, String why) {
        return new OidcException(
                kind,
                why,
                firstClaim(settings.subjectClaim()) instanceof String name ? settings.principalPrefix() + name : "");
    }
}
