// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import java.util.Optional;
import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * All users and rules. *Immutable.*
 *
 * @param secret for logins under names that nobody has; empty until a mode is set
 * @param users by name
 * @param quotas by principal
 * @param revoked serial numbers of certificates
 */
public record SecurityImage(
        AccessMode mode,
        SecretBytes secret,
        PSortedMap<String, UserImage> users,
        PSortedSet<AclEntry> rules,
        PSortedMap<String, Quota> quotas,
        PSortedSet<String> revoked) {

    public static final SecurityImage EMPTY = new SecurityImage(
            AccessMode.OFF, SecretBytes.NONE, TreePMap.empty(), TreePSet.empty(), TreePMap.empty(), TreePSet.empty());

    public Optional<UserImage> user(String name) {
        return Optional.ofNullable(users.get(name));
    }

    /** Of those for whom rules do not count: whoever reads a node's disk anyway, and users who were made so. */
    public boolean isSuper(String principal) {
        return principal.equals(ClientPrincipal.OWNER)
                || principal.equals(ClientPrincipal.CLUSTER)
                || (principal.startsWith(ClientPrincipal.USER)
                        && user(principal.substring(ClientPrincipal.USER.length()))
                                .filter(UserImage::isSuper)
                                .isPresent());
    }

    /** Whether anybody has ever set the mode. */
    public boolean isDecided() {
        return !secret.isEmpty();
    }

    public SecurityImage with(AccessMode nextMode, SecretBytes nextSecret) {
        return new SecurityImage(nextMode, nextSecret, users, rules, quotas, revoked);
    }

    public SecurityImage with(String principal, Quota quota) {
        var next = quota.equals(Quota.NONE) ? quotas.minus(principal) : quotas.plus(principal, quota);
        return new SecurityImage(mode, secret, users, rules, next, revoked);
    }

    public SecurityImage plusRevoked(String serial) {
        return new SecurityImage(mode, secret, users, rules, quotas, revoked.plus(serial));
    }

    public SecurityImage plus(UserImage user) {
        return new SecurityImage(mode, secret, users.plus(user.name(), user), rules, quotas, revoked);
    }

    public SecurityImage minusUser(String name) {
        return new SecurityImage(mode, secret, users.minus(name), rules, quotas, revoked);
    }

    public SecurityImage plus(AclEntry rule) {
        return new SecurityImage(mode, secret, users, rules.plus(rule), quotas, revoked);
    }

    public SecurityImage minus(AclEntry rule) {
        return new SecurityImage(mode, secret, users, rules.minus(rule), quotas, revoked);
    }
}
