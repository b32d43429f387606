// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.SecurityCommands;

/** Users and rules keep to S1 to S4 in every image that is committed; that all nodes have the same (S5) is I23. */
public final class AccessKept extends Invariant {

    /** Whom no super user makes one. Nobody else turns rules off, or revokes {@link #SERIAL_IN_USE}. */
    public static final String INTRUDER = "mallory";

    public static final String SERIAL_IN_USE = "beef";

    private SecurityImage before = SecurityImage.EMPTY;

    AccessKept(Evidence evidence) {
        super("I30", evidence);
    }

    @Override
    void committed(MetadataImage image) {
        SecurityImage now = image.security();
        if (now == before) {
            return;
        }
        require(
                !now.isSuper(ClientPrincipal.USER + INTRUDER)
                        && !now.revoked().contains(SERIAL_IN_USE)
                        && !(now.isDecided() && now.mode() == AccessMode.OFF),
                "S1: somebody did what is for super users",
                now);
        require(now.user(AclEntry.ANY).isEmpty(), "S2: a user has a name that nobody can have", now);
        for (UserImage was : before.users().values()) {
            String principal = ClientPrincipal.USER + was.name();
            now.user(was.name())
                    .ifPresentOrElse(
                            is -> require(
                                    is.equals(was) || is.index() > was.index(),
                                    "S3: " + was + " changed, and its index did not grow",
                                    now),
                            () -> require(
                                    now.rules().stream()
                                            .noneMatch(rule -> rule.principal().equals(principal)),
                                    "S3: rules outlive " + principal,
                                    now));
        }
        require(
                now.users().size() <= SecurityCommands.MAX_USERS && now.rules().size() <= SecurityCommands.MAX_ACLS,
                "S4: too many",
                now);
        require(
                now.revoked().containsAll(before.revoked())
                        && (!before.isDecided() || before.secret().equals(now.secret())),
                "what is for good was taken back",
                now);
        before = now;
    }

    @Override
    void rolledBack(MetadataImage survivor) {
        before = survivor.security();
    }

    private void require(boolean holds, String otherwise, SecurityImage now) {
        if (!holds) {
            fail(null, otherwise + ": " + now);
        }
    }
}
