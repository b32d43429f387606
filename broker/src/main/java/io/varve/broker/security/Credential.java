// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.UserImage;
import io.varve.transport.Revocations;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A principal, and the password or certificate that authenticated it. <i>Immutable.</i>
 *
 * @param user the user at the time of the password check; null without one
 * @param chain the client's certificates; empty without any
 */
record Credential(String principal, @Nullable UserImage user, List<X509Certificate> chain) {

    /** A credential that cannot be revoked. */
    static Credential of(String principal) {
        return new Credential(principal, null, List.of());
    }

    static Credential of(UserImage user) {
        return new Credential(ClientPrincipal.USER + user.name(), user, List.of());
    }

    static Credential of(List<X509Certificate> chain) {
        return new Credential(
                ClientPrincipal.USER + chain.get(0).getSubjectX500Principal().getName(), null, chain);
    }

    boolean isForGood() {
        return user == null && chain.isEmpty();
    }

    /** Returns why the credential is no longer valid; empty if it is. */
    String whyVoid(SecurityImage image, long nowMillis) {
        if (user != null && image.user(user.name()).map(UserImage::index).orElse(-1L) != user.index()) {
            return "the user " + user.name() + " was changed or deleted";
        }
        for (X509Certificate certificate : chain) {
            String serial = Revocations.serial(certificate);
            Instant end = certificate.getNotAfter().toInstant();
            if (image.revoked().contains(serial)) {
                return "the certificate " + serial + " of " + principal + " is revoked";
            }
            if (nowMillis > end.toEpochMilli()) {
                return "the certificate of " + principal + " expired on " + end;
            }
        }
        return "";
    }
}
