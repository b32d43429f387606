// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the node uses of the provider's discovery document. Every URL uses HTTPS, unless it and the issuer are on loopback. <i>Immutable.</i>
 *
 * @param authorizationEndpoint null if the provider publishes none, or an insecure one
 * @param tokenEndpoint null if the provider publishes none, or an insecure one
 */
public record ProviderMetadata(
        URI keys,
        @Nullable URI authorizationEndpoint,
        @Nullable URI tokenEndpoint) {

    static URI location(String issuer) {
        return URI.create(issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
    }

    /** @throws OidcException if the document belongs to another issuer, or has no secure URL for the keys */
    static ProviderMetadata of(String issuer, Map<String, Object> document) {
        if (!issuer.equals(document.get("issuer"))) {
            throw OidcException.unavailable("the provider calls itself " + OidcException.quoted(document.get("issuer"))
                    + ", but oidc.issuer is \"" + issuer + "\": make them equal, including a final slash");
        }
        URI keys = endpoint(issuer, document.get("jwks_uri"));
        if (keys == null) {
            throw OidcException.unavailable(
                    "the provider's jwks_uri is " + OidcException.quoted(document.get("jwks_uri"))
                            + ", but keys are fetched only over https, or from loopback for an http issuer");
        }
        return new ProviderMetadata(
                keys,
                endpoint(issuer, document.get("authorization_endpoint")),
                endpoint(issuer, document.get("token_endpoint")));
    }

    /** A remote provider must not direct the node to a plaintext port of the node's own machine. */
    private static @Nullable URI endpoint(String issuer, @Nullable Object value) {
        if (!(value instanceof String text)) {
            return null;
        }
        try {
            URI url = new URI(text);
            boolean isDowngrade = OidcSettings.isHttps(URI.create(issuer)) && !OidcSettings.isHttps(url);
            return OidcSettings.isSecure(url) && !isDowngrade ? url : null;
        } catch (URISyntaxException e) {
            return null;
        }
    }
}
