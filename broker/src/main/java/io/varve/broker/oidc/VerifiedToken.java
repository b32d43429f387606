// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import java.util.Set;

/**
 * What a valid token proves. <i>Immutable.</i>
 *
 * @param principal {@code User:}, the configured prefix and the subject
 * @param subject the value of the configured subject claim
 * @param expiresMillis since 1970; the token is valid before this time
 */
public record VerifiedToken(String principal, String subject, Set<String> groups, long expiresMillis) {
    public VerifiedToken {
        groups = Set.copyOf(groups);
    }
}
