// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.listener;

import java.net.InetAddress;

/**
 * How a listener admits clients. <i>Immutable.</i>
 *
 * @param name selects the addresses that metadata responses contain
 * @param requiresLogin whether anonymous clients are refused
 * @param takesPlainPasswords whether the operator allows passwords without TLS from other machines
 */
public record ListenerPolicy(String name, boolean tls, boolean requiresLogin, boolean takesPlainPasswords) {
    public ListenerPolicy(String name, boolean tls, boolean requiresLogin) {
        this(name, tls, requiresLogin, false);
    }

    /** Whether a password that a client sends as it is may be checked. */
    public boolean takesPasswordFrom(InetAddress client) {
        return tls || takesPlainPasswords || client.isLoopbackAddress();
    }
}
