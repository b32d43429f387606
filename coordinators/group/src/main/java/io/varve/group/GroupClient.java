// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import java.net.InetAddress;
import java.util.function.Predicate;

/**
 * The client that sent a group request. *Thread-safe.*
 *
 * @param principal the name that ACLs use
 * @param mayRead whether the client may currently read a topic
 */
public record GroupClient(String clientId, InetAddress host, String principal, Predicate<String> mayRead) {

    /** The node itself. */
    public static final GroupClient NODE =
            new GroupClient("varve", InetAddress.getLoopbackAddress(), "", topic -> true);
}
