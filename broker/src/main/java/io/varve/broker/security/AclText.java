// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.metadata.access.AclEntry;
import io.varve.proto.AclWords;
import io.varve.proto.v1.AccessRule;

/** Operations and resources as people read and type them. */
public final class AclText {

    private static final int LONGEST_NAME = 255;

    private AclText() {}

    /** Truncates a name that an unauthenticated client may have sent. */
    static String shortened(String name) {
        return name.length() > LONGEST_NAME ? name.substring(0, LONGEST_NAME) + "..." : name;
    }

    /** Converts an ACL to the message that {@link AclWords} writes. */
    public static AccessRule message(AclEntry acl) {
        return AccessRule.newBuilder()
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setResource(acl.resource())
                .setName(acl.name())
                .setIsPrefix(acl.isPrefix())
                .setOperation(acl.operation())
                .setAllows(acl.allows())
                .build();
    }

    static String of(AclEntry rule) {
        return "%s %s %s %s:%s%s from %s"
                .formatted(
                        rule.allows() ? "allow" : "deny",
                        rule.principal(),
                        AclWords.of(rule.operation()),
                        AclWords.of(rule.resource()),
                        rule.name(),
                        rule.isPrefix() ? "*" : "",
                        rule.host());
    }
}
