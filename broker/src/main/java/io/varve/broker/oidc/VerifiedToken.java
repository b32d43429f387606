// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a valid token proves. <i>Immutable.</i>
 *
 * @param principal {@code User:}, the configured prefix and the subject
 * @param subject the value of the configured subject claim
 * @param groups iterated in alphabetical order
 * @param expiresMillis since 1970; the token is valid before this time
 * @param displayName short and safe to print, or empty; its user may have chosen it, so it must decide nothing
 * @param omitsGroups whether the provider may have left groups out, because the token says so or lacks the claim
 */
public record VerifiedToken(
        String principal,
        String subject,
        Set<String> groups,
        long expiresMillis,
        String displayName,
        boolean omitsGroups) {
    public VerifiedToken {
        groups = Collections.unmodifiableSet(new LinkedHashSet<>(new TreeSet<>(groups)));
    }

    public VerifiedToken(String principal, String subject, Set<String> groups, long expiresMillis) {
        this(principal, subject, groups, expiresMillis, "", false);
    }
}
