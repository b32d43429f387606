// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import java.net.InetAddress;

/** The listener that a client connected to, and the client's address. <i>Immutable.</i> */
public record Origin(String listener, InetAddress address) {
    /** The address in numbers. */
    public String host() {
        return address.getHostAddress();
    }
}
