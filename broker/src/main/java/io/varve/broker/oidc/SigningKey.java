// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.KeyOperation;
import com.nimbusds.jose.jwk.KeyUse;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.SignedJWT;
import java.text.ParseException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** One public key of the provider. <i>Immutable.</i> */
record SigningKey(JWK jwk, JWSVerifier verifier) {
    /** Only algorithms with a public key: with HMAC, everyone who knows that key could sign. */
    static final List<JWSAlgorithm> ALGORITHMS = List.of(
            JWSAlgorithm.RS256,
            JWSAlgorithm.RS384,
            JWSAlgorithm.RS512,
            JWSAlgorithm.PS256,
            JWSAlgorithm.PS384,
            JWSAlgorithm.PS512,
            JWSAlgorithm.ES256,
            JWSAlgorithm.ES384,
            JWSAlgorithm.ES512);

    private static final int RSA_BITS_MIN = 2048;
    private static final int KEYS_MAX = 100;

    /** Returns the usable keys of a JWK set. Providers also publish keys for encryption, and of other types. */
    static List<SigningKey> allOf(Map<String, Object> set) {
        try {
            Map<String, Object>[] keys = JSONObjectUtils.getJSONObjectArray(set, "keys");
            if (keys == null) {
                throw new ParseException("there are no keys", 0);
            }
            return Arrays.stream(keys)
                    .flatMap(key -> of(key).stream())
                    .limit(KEYS_MAX)
                    .toList();
        } catch (ParseException e) {
            throw OidcException.unavailable("the document at the provider's jwks_uri is not a JWK set");
        }
    }

    private static Optional<SigningKey> of(Map<String, Object> json) {
        try {
            JWK jwk = JWK.parse(json);
            if ((jwk.getKeyUse() != null && !KeyUse.SIGNATURE.equals(jwk.getKeyUse()))
                    || (jwk.getKeyOperations() != null
                            && !jwk.getKeyOperations().contains(KeyOperation.VERIFY))) {
                return Optional.empty();
            }
            if (jwk instanceof RSAKey rsa && rsa.size() >= RSA_BITS_MIN) {
                return Optional.of(new SigningKey(jwk, new RSASSAVerifier(rsa)));
            }
            return jwk instanceof ECKey ec ? Optional.of(new SigningKey(jwk, new ECDSAVerifier(ec))) : Optional.empty();
        } catch (ParseException | JOSEException | RuntimeException e) {
            return Optional.empty();
        }
    }

    boolean hasId(String id) {
        return id.equals(jwk.getKeyID());
    }

    boolean hasSigned(SignedJWT token) {
        JWSHeader header = token.getHeader();
        try {
            return (header.getKeyID() == null || hasId(header.getKeyID()))
                    && (jwk.getAlgorithm() == null || jwk.getAlgorithm().equals(header.getAlgorithm()))
                    && verifier.supportedJWSAlgorithms().contains(header.getAlgorithm())
                    && token.verify(verifier);
        } catch (JOSEException e) {
            return false;
        }
    }
}
