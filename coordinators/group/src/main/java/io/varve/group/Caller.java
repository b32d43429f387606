// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import java.net.InetAddress;
import java.util.function.Predicate;

/**
 * Who asks. *Thread-safe.*
 *
 * @param principal as rules name them
 * @param mayRead whether they may read a topic, as of now
 */
public record Caller(String clientId, InetAddress host, String principal, Predicate<String> mayRead) {

    /** The node itself. */
    public static final Caller NODE = new Caller("varve", InetAddress.getLoopbackAddress(), "", topic -> true);
}
