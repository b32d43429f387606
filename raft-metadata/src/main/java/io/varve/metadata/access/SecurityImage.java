// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import java.util.Optional;
import java.util.SortedMap;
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
 * @param roles the entity configs of the {@link Roles}. They are repeated here because cached permissions last until this image changes.
 */
public record SecurityImage(
        AccessMode mode,
        SecretBytes secret,
        PSortedMap<String, UserImage> users,
        PSortedSet<AclEntry> rules,
        PSortedMap<String, Quota> quotas,
        PSortedSet<String> revoked,
        SortedMap<String, SortedMap<String, String>> roles) {

    public static final SecurityImage EMPTY = new SecurityImage(
            AccessMode.OFF,
            SecretBytes.NONE,
            TreePMap.empty(),
            TreePSet.empty(),
            TreePMap.empty(),
            TreePSet.empty(),
            TreePMap.empty());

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
        return new SecurityImage(nextMode, nextSecret, users, rules, quotas, revoked, roles);
    }

    public SecurityImage with(String principal, Quota quota) {
        var next = quota.equals(Quota.NONE) ? quotas.minus(principal) : quotas.plus(principal, quota);
        return new SecurityImage(mode, secret, users, rules, next, revoked, roles);
    }

    public SecurityImage withRoles(SortedMap<String, SortedMap<String, String>> nextRoles) {
        return new SecurityImage(mode, secret, users, rules, quotas, revoked, nextRoles);
    }

    public SecurityImage plusRevoked(String serial) {
        return new SecurityImage(mode, secret, users, rules, quotas, revoked.plus(serial), roles);
    }

    public SecurityImage plus(UserImage user) {
        return new SecurityImage(mode, secret, users.plus(user.name(), user), rules, quotas, revoked, roles);
    }

    public SecurityImage minusUser(String name) {
        return new SecurityImage(mode, secret, users.minus(name), rules, quotas, revoked, roles);
    }

    public SecurityImage plus(AclEntry rule) {
        return new SecurityImage(mode, secret, users, rules.plus(rule), quotas, revoked, roles);
    }

    public SecurityImage minus(AclEntry rule) {
        return new SecurityImage(mode, secret, users, rules.minus(rule), quotas, revoked, roles);
    }
}
