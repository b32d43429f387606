// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.metadata.access.Asker;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.UserImage;
import io.varve.transport.Revocations;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Who somebody is, and what that rests on. <i>Immutable.</i>
 *
 * @param user as they were when their password was checked; null if none was
 * @param chain the certificates that they were believed by; empty for none
 */
record Credential(String principal, @Nullable UserImage user, List<X509Certificate> chain) {

    /** One that nothing voids. */
    static Credential of(String principal) {
        return new Credential(principal, null, List.of());
    }

    static Credential of(UserImage user) {
        return new Credential(Asker.USER + user.name(), user, List.of());
    }

    static Credential of(List<X509Certificate> chain) {
        return new Credential(
                Asker.USER + chain.get(0).getSubjectX500Principal().getName(), null, chain);
    }

    boolean isForGood() {
        return user == null && chain.isEmpty();
    }

    /** Why it counts no more; empty if it does. */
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
