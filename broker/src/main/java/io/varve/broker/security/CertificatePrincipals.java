// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import java.util.Optional;
import java.util.function.Function;

/**
 * Maps the subject of a client's certificate to its name. <i>Immutable.</i>
 *
 * @param rules returns the name of a subject in RFC 2253 form; empty if no rule applies
 * @param tokenPrefix the beginning of the names of tokens; empty if the operator lets them share names with other clients
 */
public record CertificatePrincipals(Function<String, Optional<String>> rules, String tokenPrefix) {

    /** Every certificate is known by its subject. */
    public static final CertificatePrincipals SUBJECTS = new CertificatePrincipals(Optional::of, "");

    /** Returns the principal; empty if no rule applies, or if the name is one that no certificate may have. */
    public Optional<String> principal(String subject) {
        return rules.apply(subject)
                .filter(name -> name.equals(subject) || !isReserved(name))
                .map(name -> ClientPrincipal.USER + name);
    }

    private boolean isReserved(String name) {
        return name.isEmpty()
                || name.equals(AclEntry.ANY)
                || ClientPrincipal.OWNER.equals(ClientPrincipal.USER + name)
                || ClientPrincipal.ANONYMOUS.equals(ClientPrincipal.USER + name)
                || (!tokenPrefix.isEmpty() && name.startsWith(tokenPrefix));
    }
}
