// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import java.util.Optional;
import java.util.SortedMap;
import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The users, ACLs, quotas and revoked certificates of the cluster. <i>Immutable.</i>
 *
 * @param secret used to answer authentication attempts of unknown users; empty until a mode is set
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

    /** Returns whether the principal is exempt from ACLs: the owner of a data directory, the cluster itself, or a super user. */
    public boolean isSuper(String principal) {
        return principal.equals(ClientPrincipal.OWNER)
                || principal.equals(ClientPrincipal.CLUSTER)
                || (principal.startsWith(ClientPrincipal.USER)
                        && user(principal.substring(ClientPrincipal.USER.length()))
                                .filter(UserImage::isSuper)
                                .isPresent());
    }

    /** Returns whether the mode has ever been set. */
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
