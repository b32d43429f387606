// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.metadata.access.Roles;
import io.varve.proto.AclWords;
import io.varve.proto.v1.WhoAmIResponse;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Shows the name and the groups of a token to people. One request can be denied many times, so a denial shows only a few groups. */
public final class TokenText {
    private static final int GROUPS_MAX = 8;
    private static final int GROUP_CHARS_MAX = 80;

    private TokenText() {}

    /** Returns a response with the caller's name and all of its groups. */
    public static WhoAmIResponse.Builder whoAmI(Caller caller, Roles roles) {
        Credential proof = caller.credential();
        return WhoAmIResponse.newBuilder()
                .setDisplayName(proof.displayName())
                .addAllGroups(proof.groups())
                .setGroupsNote(note(proof, roles));
    }

    /** Returns the principal, and the readable name if there is one. */
    static String named(Credential proof) {
        return proof.principal() + (proof.displayName().isEmpty() ? "" : " (\"" + proof.displayName() + "\")");
    }

    /** Returns the end of a denial's message; empty if the client has no token, or if groups cannot matter. */
    static String groupsOfDenial(Credential proof, @Nullable AccessControl control) {
        if (control == null || proof.token() == null) {
            return "";
        }
        Roles roles = control.rules().roles();
        if (proof.groups().isEmpty() && !roles.haveGroups()) {
            return "";
        }
        String note = note(proof, roles);
        return "; the token has "
                + (proof.groups().isEmpty()
                        ? "no groups"
                        : "the groups " + String.join(", ", someGroups(proof.groups())))
                + (note.isEmpty() ? "" : "; " + note);
    }

    /** Returns the first groups, safe to print, and then the number of the others if there are any. */
    static List<String> someGroups(Set<String> groups) {
        var shown = groups.stream().limit(GROUPS_MAX).map(TokenText::shortened);
        return groups.size() <= GROUPS_MAX
                ? shown.toList()
                : Stream.concat(shown, Stream.of("and " + (groups.size() - GROUPS_MAX) + " more"))
                        .toList();
    }

    /** Returns why the token may lack a role that it was meant to have; empty if nothing suggests that. */
    private static String note(Credential proof, Roles roles) {
        if (!roles.haveGroups()) {
            return "";
        }
        if (proof.omitsGroups()) {
            return "the provider has left groups out of the token, so their roles do not apply";
        }
        for (String group : proof.groups()) {
            Optional<String> member = roles.similarGroup(group);
            if (member.isPresent() && !proof.groups().contains(member.get())) {
                return "a role has the member " + AclWords.GROUP + shortened(member.get()) + ", which does not match "
                        + AclWords.GROUP + shortened(group) + ", because groups are compared exactly";
            }
        }
        return "";
    }

    private static String shortened(String group) {
        return ClientText.escaped(group, GROUP_CHARS_MAX);
    }
}
