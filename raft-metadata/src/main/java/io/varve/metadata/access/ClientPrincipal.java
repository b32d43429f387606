// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import java.util.Set;

/**
 * Who wants something. *Immutable.*
 *
 * @param principal as Kafka writes it
 * @param host the address that they call from, in numbers
 * @param groups the groups that the client's access token names; empty without a token
 */
public record ClientPrincipal(String principal, String host, Set<String> groups) {

    public ClientPrincipal(String principal, String host) {
        this(principal, host, Set.of());
    }

    /** Before the name of a user. */
    public static final String USER = "User:";

    /** Somebody who did not say who they are, where that is not asked. */
    public static final String ANONYMOUS = USER + "ANONYMOUS";

    /** Somebody who can read the data directory of a node. */
    public static final String OWNER = USER + "OWNER";

    /** A node, for itself. */
    public static final String CLUSTER = "Cluster";
}
